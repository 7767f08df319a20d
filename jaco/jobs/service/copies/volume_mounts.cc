#include "jaco/jobs/service/copies/volume_mounts.h"

#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/state/replicas.h"
#include "jaco/jobs/state/sticky_disk.h"

namespace jaco::jobs {
namespace {

bool WritesToVolume(const Mount& mount) {
  return mount.kind() == Mount::KIND_VOLUME && !mount.read_only() &&
         !mount.source().empty();
}

bool IsInsideVolume(const Task& task, const Mount& mount) {
  return absl::c_any_of(task.container().mounts(), [&](const Mount& outer) {
    return WritesToVolume(outer) &&
           mount.target().starts_with(
               absl::StrCat(absl::StripSuffix(outer.target(), "/"), "/"));
  });
}

void AddOuterMounts(const JobTables& tables, const Allocation& user,
                    const Volume& volume,
                    google::protobuf::RepeatedPtrField<OuterMount>& mounts) {
  std::set<std::string> sources;
  for (const VolumeBinding& binding : user.volumes()) {
    if (binding.id() == volume.id()) sources.insert(binding.mount_source());
  }
  for (const Task& task : tables.GroupOf(user).tasks()) {
    for (const Mount& mount : task.container().mounts()) {
      if (!WritesToVolume(mount) || !sources.contains(mount.source()) ||
          IsInsideVolume(task, mount))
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

// Returns the finished allocations on a node whose containers can start again.
std::vector<const Allocation*> StoppedReplicas(const JobTables& tables,
                                               const std::string& name_space,
                                               const std::string& host_id) {
  std::vector<const Allocation*> stopped;
  for (const auto& [id, record] : tables.jobs()) {
    const JobVersion* current =
        NamespaceOf(id) == name_space ? tables.FindCurrent(id) : nullptr;
    if (current == nullptr || !HasDurableGroup(current->job())) continue;
    for (const Allocation* one : tables.AllocationsOf(id)) {
      if (IsFinished(*one) && one->host_id() == host_id &&
          LeadsToData(tables, *current, *one) &&
          HasSameContainers(tables.VersionOf(*one).job(), current->job(),
                            one->group()))
        stopped.push_back(one);
    }
  }
  return stopped;
}

}  // namespace

google::protobuf::RepeatedPtrField<OuterMount> OuterMountsOf(
    const JobTables& tables, const VolumeOperation& operation) {
  google::protobuf::RepeatedPtrField<OuterMount> mounts;
  const auto stopped =
      StoppedReplicas(tables, operation.name_space(),
                      CopiesFromPeer(operation.kind()) ? operation.peer_id()
                                                       : operation.host_id());
  for (const VolumeOperation::Item& item : operation.items()) {
    const Volume& source = *tables.FindVolume(item.source_id());
    for (const Allocation* one : tables.UsersOf(source))
      AddOuterMounts(tables, *one, source, mounts);
    for (const Allocation* one : stopped)
      AddOuterMounts(tables, *one, source, mounts);
  }
  return mounts;
}

}  // namespace jaco::jobs
