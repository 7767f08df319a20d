#include "jaco/jobs/state/removed_services.h"

#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/service_labels.h"

namespace jaco::jobs {
namespace {

bool StackHasService(const Job& job, const std::string& name) {
  return absl::c_any_of(job.groups(), [&name](const Group& group) {
    return FindTask(group, name) != nullptr;
  });
}

// Unlike `apply` and `up`, `down` sends no files and updates no service.
bool IsMadeByDown(const JobVersion& before, const JobVersion& version) {
  return version.submission().source().empty() &&
         absl::c_all_of(version.job().groups(), [&](const Group& group) {
           return FindGroup(before.job(), group.name()) != nullptr &&
                  !NeedsReplacing(before.job(), version.job(), group.name());
         });
}

absl::Status MayReviveService(const std::string& name) {
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat("it would bring back the removed service \"", name, "\""));
}

// Fails if the version that removed the service is no longer stored.
absl::StatusOr<bool> WasTakenDown(const JobTables& tables,
                                  const std::string& job_id,
                                  const std::string& service) {
  const auto& versions = tables.FindJob(job_id)->versions();
  const JobVersion* next = nullptr;
  for (int i = versions.size() - 1; i >= 0; --i) {
    const JobVersion& version = *tables.FindVersion(versions[i]);
    if (next != nullptr && next->number() != version.number() + 1) break;
    if (StackHasService(version.job(), service))
      return next != nullptr && IsMadeByDown(version, *next);
    next = &version;
  }
  return MayReviveService(service);
}

void RemoveStackGroups(const std::set<std::string>& names, Job& job) {
  const std::string origin = LabelOf(job.groups(0), kOriginLabel);
  for (Group& group : std::exchange(*job.mutable_groups(), {})) {
    if (names.contains(group.name())) continue;
    for (const Dependency& one :
         std::exchange(*group.mutable_dependencies(), {})) {
      if (!names.contains(one.group())) *group.add_dependencies() = one;
    }
    if (job.groups().empty()) SetLabel(kOriginLabel, origin, group);
    *job.add_groups() = std::move(group);
  }
}

}  // namespace

absl::StatusOr<bool> CarryOverRemovals(const JobTables& tables,
                                       JobVersion& stable) {
  Job& job = *stable.mutable_job();
  if (FindValue(job.meta(), kComposeMeta) == nullptr) return false;
  std::set<std::string> removed;
  for (const Group& group : job.groups()) {
    std::string last;
    int count = 0;
    for (const Task& task : group.tasks()) {
      const auto is_down = WasTakenDown(tables, job.id(), task.name());
      if (!is_down.ok()) return is_down.status();
      if (!*is_down) continue;
      last = task.name();
      ++count;
    }
    if (count == 0) continue;
    // The other services of the group, or of the stack, cannot do without it.
    if (count < group.tasks_size() ||
        std::cmp_equal(removed.size() + 1, job.groups_size()))
      return MayReviveService(last);
    removed.insert(group.name());
  }
  if (removed.empty()) return false;
  RemoveStackGroups(removed, job);
  return true;
}

}  // namespace jaco::jobs
