#include "jaco/jobs/service/copies/volume_mounts.h"

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/sticky_disk.h"

namespace jaco::jobs {
namespace {

bool WritesToVolume(const Mount& mount) {
  return mount.kind() == Mount::KIND_VOLUME && !mount.read_only() &&
         !mount.source().empty();
}

// Returns the mount that would have the log of a database at `mount`, or null.
const Mount* MountWithLogOf(const Task& task, const Mount& mount) {
  const Mount* innermost = nullptr;
  for (const Mount& outer : task.container().mounts()) {
    if (outer.target() == mount.target() + "-wal" ||
        outer.target() == mount.target() + ".wal")
      return &outer;
    if (&outer != &mount &&
        mount.target().starts_with(
            absl::StrCat(absl::StripSuffix(outer.target(), "/"), "/")) &&
        (innermost == nullptr ||
         outer.target().size() > innermost->target().size()))
      innermost = &outer;
  }
  return innermost;
}

// Returns true if the allocation's containers run or can start again.
bool KeepsContainers(const JobTables& tables, const Allocation& one) {
  if (!IsFinished(one)) return true;
  const JobVersion* current = tables.FindCurrent(one.job_id());
  return current != nullptr && tables.GroupOf(one).durable() &&
         LeadsToData(tables, *current, one) &&
         HasSameContainers(tables.VersionOf(one).job(), current->job(),
                           one.group());
}

void AddOuterMounts(const JobTables& tables, const Allocation& user,
                    const Volume& volume,
                    google::protobuf::RepeatedPtrField<OuterMount>& mounts) {
  std::set<std::string> sources;
  for (const VolumeBinding& binding : user.volumes()) {
    if (binding.id() == volume.id()) sources.insert(binding.mount_source());
  }
  if (sources.empty() || !KeepsContainers(tables, user)) return;
  for (const Task& task : tables.GroupOf(user).tasks()) {
    for (const Mount& mount : task.container().mounts()) {
      if (!WritesToVolume(mount) || !sources.contains(mount.source())) continue;
      const Mount* outer = MountWithLogOf(task, mount);
      if (outer != nullptr && WritesToVolume(*outer)) continue;
      OuterMount& added = *mounts.Add();
      added.set_directory(DirectoryOf(volume));
      added.set_subpath(mount.subpath());
      added.set_allocation_id(user.id());
      added.set_task(task.name());
      added.set_target(mount.target());
      added.set_is_in_other_mount(outer != nullptr && !outer->read_only());
    }
  }
}

}  // namespace

google::protobuf::RepeatedPtrField<OuterMount> OuterMountsOf(
    const JobTables& tables, const VolumeOperation& operation) {
  google::protobuf::RepeatedPtrField<OuterMount> mounts;
  for (const VolumeOperation::Item& item : operation.items()) {
    const Volume& source = *tables.FindVolume(item.source_id());
    for (const auto& [serial, one] : tables.IndexOfHost(source.host_id()).all)
      AddOuterMounts(tables, *one, source, mounts);
  }
  return mounts;
}

}  // namespace jaco::jobs
