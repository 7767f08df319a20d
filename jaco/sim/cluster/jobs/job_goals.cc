#include "jaco/sim/cluster/jobs/job_goals.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/deployment_rules.h"
#include "jaco/sim/cluster/jobs/group_goal.h"
#include "jaco/sim/cluster/jobs/mesh/start_order.h"

namespace jaco::sim {
namespace {

using jobs::Allocation;

std::string UnmetOfAllocation(const jobs::JobTables& tables,
                              const Allocation& allocation) {
  const auto say = [&allocation](absl::string_view what) {
    return absl::StrCat(jobs::NameOf(allocation), " (", allocation.id(), ") ",
                        what);
  };
  if (allocation.fence_ns() > 0) return say("is fenced");
  if (jobs::IsFinished(allocation)) return "";
  if (!jobs::IsLive(allocation)) return say("has not stopped");
  if (!allocation.healthy())
    return say("has neither finished nor become healthy");
  const jobs::JobVersion* version = tables.FindCurrent(allocation.job_id());
  const jobs::Group* group =
      version == nullptr || version->stop()
          ? nullptr
          : jobs::FindGroup(version->job(), allocation.group());
  if (group != nullptr && allocation.canary()) {
    const jobs::GroupDeployment* stage =
        HeldBack(tables, *version, group->name());
    const bool is_on_trial = stage != nullptr && !stage->promoted() &&
                             allocation.version_index() == version->index() &&
                             jobs::IsActive(*tables.FindDeployment(*version));
    // A system job's canary runs until it is promoted or replaced.
    const bool remains = allocation.host_seat() != 0 &&
                         (allocation.version_index() != version->index() ||
                          (stage != nullptr && !stage->promoted()));
    if (!is_on_trial && !remains)
      return say("is a canary that is neither promoted nor stopped");
  } else if (group == nullptr || allocation.slot() >= group->count() ||
             group->every_node() != tables.GroupOf(allocation).every_node() ||
             allocation.version_index() < version->job_create_index()) {
    return say("is not wanted");
  }
  const jobs::Host& host = *tables.FindHost(allocation.host_id());
  if (host.has_drain() && host.drain().deadline_ns() != 0) {
    return say("is on a host that drains with a deadline");
  }
  if (allocation.version_index() == version->index() &&
      !Meets(version->job(), *group, host)) {
    return say("is on a host that its job rules out");
  }
  return "";
}

std::string UnmetOfJob(const jobs::JobTables& tables,
                       const jobs::JobVersion& version) {
  bool lacks_capacity = false;
  bool may_block = false;
  for (const jobs::Group& group : version.job().groups()) {
    if (version.stop() || jobs::IsParent(version.job())) break;
    const GroupGoalResult verdict = CheckGroupGoal(tables, version, group);
    if (!verdict.unmet.empty()) return verdict.unmet;
    lacks_capacity |= verdict.lacks_capacity;
    may_block |= verdict.may_block;
  }
  const std::string& id = version.job().id();
  const bool blocked = !tables.IndexOfJob(id).open.empty();
  if (blocked == lacks_capacity || (blocked && may_block)) return "";
  return absl::StrCat(id, blocked ? " is blocked without a reason"
                                  : " lacks capacity but is not blocked");
}

bool HasFailedCopy(const jobs::JobTables& tables,
                   const jobs::Deployment& deployment,
                   const std::string& group) {
  const auto all = tables.AllocationsOf(deployment.job_id());
  return std::any_of(all.begin(), all.end(), [&](const Allocation* one) {
    return one->deployment_id() == deployment.id() && one->group() == group &&
           one->status() == jobs::CLIENT_STATUS_FAILED &&
           one->stop() == jobs::STOP_REASON_NONE && one->next_id().empty();
  });
}

// Returns true if the deployment may keep running, which is the case only if it
// waits for an operator or has no deadline.
bool MayRunOn(const jobs::JobTables& tables,
              const jobs::Deployment& deployment) {
  bool needs_operator = false;
  for (const jobs::GroupDeployment& stage : deployment.groups()) {
    if (const auto* wait =
            RecordedWait(tables, deployment.job_id(), stage.name())) {
      // A dependency outside the deployment has no deadline.
      for (const std::string& name : wait->awaited())
        needs_operator |= jobs::FindGroup(deployment, name) == nullptr;
      continue;
    }
    if (jobs::NeedsProgress(stage)) {
      if (stage.update().progress_deadline_ns() != 0 || stage.unhealthy() > 0 ||
          HasFailedCopy(tables, deployment, stage.name())) {
        return false;
      }
      needs_operator = true;
    }
    needs_operator |=
        jobs::AwaitsPromotion(stage) && !stage.update().auto_promote();
  }
  return needs_operator;
}

// Returns true if the host's drain can complete. Allocations of system jobs do
// not delay it.
bool IsDrained(const jobs::JobTables& tables, const jobs::Host& host) {
  const jobs::AllocationList& unfinished =
      tables.IndexOfHost(host.id()).unfinished;
  return std::all_of(
      unfinished.begin(), unfinished.end(), [&tables](const auto& one) {
        return jobs::TypeOfGroup(tables.VersionOf(*one.second).job(),
                                 tables.GroupOf(*one.second)) ==
               jobs::JOB_TYPE_SYSTEM;
      });
}

}  // namespace

std::string UnmetGoal(const jobs::JobTables& tables) {
  for (const auto& [id, evaluation] : tables.evaluations()) {
    const bool waits = evaluation.status() == jobs::EVALUATION_STATUS_PENDING ||
                       (jobs::IsOpen(evaluation) &&
                        tables.FindJob(evaluation.job_id()) == nullptr);
    if (!waits) continue;
    return absl::StrCat("evaluation ", id, " of ", evaluation.job_id(), " (",
                        evaluation.trigger(), ") has not finished");
  }
  for (const auto& [id, allocation] : tables.allocations()) {
    std::string unmet = UnmetOfAllocation(tables, allocation);
    if (!unmet.empty()) return unmet;
  }
  for (const auto& [id, deployment] : tables.deployments()) {
    if (deployment.status() == jobs::DEPLOYMENT_STATUS_RUNNING &&
        !MayRunOn(tables, deployment)) {
      return absl::StrCat("the deployment of ", deployment.job_id(), " (", id,
                          ") does not finish");
    }
  }
  for (const auto& [id, job] : tables.jobs()) {
    std::string unmet = UnmetOfJob(tables, *tables.FindCurrent(id));
    if (!unmet.empty()) return unmet;
  }
  for (const auto& [id, host] : tables.hosts()) {
    if (host.has_drain() && IsDrained(tables, host)) {
      return absl::StrCat("the drain of ", host.facts().name(),
                          " does not finish");
    }
  }
  return "";
}

}  // namespace jaco::sim
