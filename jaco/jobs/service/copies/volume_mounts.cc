#include "jaco/jobs/service/copies/volume_mounts.h"

#include <set>
#include <string>

#include "absl/algorithm/container.h"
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

bool HasLogInVolume(const Task& task, const Mount& mount) {
  return absl::c_any_of(task.container().mounts(), [&](const Mount& outer) {
    return WritesToVolume(outer) &&
           (outer.target() == mount.target() + "-wal" ||
            mount.target().starts_with(
                absl::StrCat(absl::StripSuffix(outer.target(), "/"), "/")));
  });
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
      if (!WritesToVolume(mount) || !sources.contains(mount.source()) ||
          HasLogInVolume(task, mount))
        continue;
      OuterMount& added = *mounts.Add();
      added.set_directory(DirectoryOf(volume));
      added.set_subpath(mount.subpath());
      added.set_allocation_id(user.id());
      added.set_task(task.name());
      added.set_target(mount.target());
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
