#include "jaco/jobs/health/job_health.h"

#include <algorithm>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/time.h"
#include "jaco/jobs/health/allocation_health.h"
#include "jaco/jobs/health/group_data.h"
#include "jaco/jobs/health/group_replicas.h"
#include "jaco/jobs/health/job_problem.h"
#include "jaco/jobs/health/network_health.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/state/catalog.h"

namespace jaco::jobs {
namespace {

using Severity = Problem::Severity;

constexpr int64_t kStuckAfterMs = 900'000;
constexpr int64_t kRunStuckAfterMs = 3'600'000;
constexpr size_t kNamedServicesMax = 32;
constexpr uint32_t kCachedAllocationsMin = 100;

// Returns why replicas of the group wait for a node, or an empty string.
std::string WhyUnplaced(const JobIndex& job, const Group& group) {
  for (const auto& [key, evaluation] : job.open) {
    for (const Unplaced& one : evaluation->unplaced()) {
      if (one.group() != group.name()) continue;
      if (!one.exhausted().empty())
        return "resources are exhausted: " + one.exhausted(0).name();
      if (!one.constraints().empty())
        return "nodes are ruled out by " + one.constraints(0).name();
      return one.hosts() == 0 ? "no node is ready and eligible"
                              : "no node is in its datacenters and node pool";
    }
  }
  return "";
}

// Assesses a job that is neither stopped nor a parent.
class JobAssessor {
 public:
  JobAssessor(const JobTables& tables, const JobVersion& version,
              int64_t now_ms, std::vector<ReplicaHealth>* replicas)
      : tables_(tables),
        version_(version),
        key_(version.job().id()),
        is_batch_(IsBatch(version.job().type())),
        is_stack_(IsStackJob(version.job())),
        now_ms_(now_ms),
        replicas_(replicas) {}

  JobHealth Run() && {
    // Groups may share a service, so count all of them first.
    std::vector<GroupTally> tallies;
    tallies.reserve(version_.job().groups_size());
    for (const Group& group : version_.job().groups())
      tallies.push_back(CountGroup(group));
    for (const GroupTally& tally : tallies) ReportGroup(tally);
    if (!tables_.index().mesh.faulty.empty()) ReportNetwork(tallies);
    if (const Deployment* deployment = tables_.FindDeployment(version_))
      ReportDeployment(*deployment);
    if (result_.total.healthy < result_.total.desired) {
      result_.health = Health::kStarting;
    } else if (complete_ == result_.total.desired) {
      result_.health = complete_ == 0 ? Health::kStopped : Health::kComplete;
    }
    Conclude(result_);
    return std::move(result_);
  }

 private:
  struct GroupTally {
    std::string name;
    HealthCount count;
    uint32_t placed = 0;
    uint32_t canaries = 0;
    uint32_t failing = 0;      // Includes canaries.
    bool has_healthy = false;  // Includes canaries.
    bool crash_loops = false;
    std::vector<ReplicaHealth> examples;
    std::string unstable_node;  // Has a replica that is often interrupted.
    std::string why_unplaced;
    GroupData data;
    // The services that lack an instance because it fails or has no node.
    std::set<std::string> impaired;
  };

  GroupTally CountGroup(const Group& group) {
    GroupTally tally;
    tally.name = group.name();
    const auto replicas = ReplicasOf(tables_, version_, group);
    for (const Allocation* one : replicas) CountReplica(*one, tally);
    tally.count.desired = std::max(group.count(), tally.placed);
    tally.why_unplaced = WhyUnplaced(tables_.IndexOfJob(key_), group);
    tally.data = AssessGroupData(tables_, version_.job(), group, replicas,
                                 !tally.why_unplaced.empty(), now_ms_);
    if (!tally.data.blocked.empty()) tally.why_unplaced = tally.data.blocked;
    const uint32_t missing = tally.count.desired - tally.placed;
    for (const Service& service : group.services()) {
      if (missing == 0 || IsOneShotHook(group, service.task()) ||
          absl::StrContains(service.name(), "${"))
        continue;
      result_.services[service.name()].desired += missing;
      if (!tally.why_unplaced.empty()) tally.impaired.insert(service.name());
    }
    result_.groups[group.name()] = tally.count;
    result_.total.healthy += tally.count.healthy;
    result_.total.desired += tally.count.desired;
    return tally;
  }

  void CountReplica(const Allocation& one, GroupTally& tally) {
    const AllocationHealth state = AssessAllocation(tables_, one, now_ms_);
    const bool is_complete = state.health == Health::kComplete;
    const bool works = is_complete || state.health == Health::kHealthy;
    const bool fails = state.health == Health::kFailing;
    if (IsServiceCanary(one)) {
      ++tally.canaries;
    } else {
      ++tally.placed;
      tally.count.healthy += works ? 1 : 0;
      complete_ += is_complete ? 1 : 0;
    }
    tally.has_healthy |= works;
    tally.crash_loops |= state.crash_loops;
    if (state.is_often_interrupted)
      tally.unstable_node = Describe(one, state).node;
    if (fails && ++tally.failing <= Problem::kReplicasMax)
      tally.examples.push_back(Describe(one, state));
    if (replicas_ != nullptr) replicas_->push_back(Describe(one, state));
    if (!is_complete) CountInstances(one, fails, tally);
    has_rejected_replica_ |= one.verdict() == VERDICT_UNHEALTHY &&
                             one.version_index() == version_.index();
  }

  void CountInstances(const Allocation& one, bool fails, GroupTally& tally) {
    const Group& group = tables_.GroupOf(one);
    for (int i = 0; i < group.services_size(); ++i) {
      if (IsOneShotHook(group, group.services(i).task())) continue;
      const std::string& name = ServiceNameOf(one, group, i);
      HealthCount& count = result_.services[name];
      ++count.desired;
      count.healthy +=
          !one.node_down() && IsHealthyInstance(one, group, i) ? 1 : 0;
      if (fails && !IsServiceCanary(one)) tally.impaired.insert(name);
    }
  }

  ReplicaHealth Describe(const Allocation& one,
                         const AllocationHealth& state) const {
    const Host* const host = tables_.FindHost(one.host_id());
    const std::string& node =
        host == nullptr ? one.host_id() : host->facts().name();
    return {one.id(), NameReplica(one, node), node, state.health, state.task,
            state.why};
  }

  std::string NameReplica(const Allocation& one,
                          const std::string& node) const {
    if (!is_stack_) return NameOf(one);
    return absl::StrCat(JobIdOf(key_), "-", one.group(), "-",
                        one.host_seat() != 0 ? node : absl::StrCat(one.slot()));
  }

  std::string NameGroup(const GroupTally& group) const {
    return absl::StrCat(is_stack_ ? "service " : "group ", group.name);
  }

  Problem& Report(Severity severity, const std::string& code,
                  const std::string& what) {
    return result_.problems.emplace_back(
        ProblemOfJob(version_.job(), severity, code, what));
  }

  // Returns true if a service of the group is down.
  bool ReportServices(const GroupTally& group) {
    std::vector<std::string> down;
    for (const std::string& name : group.impaired) {
      if (result_.services[name].healthy == 0 &&
          down.size() < kNamedServicesMax)
        down.push_back(name);
    }
    if (down.empty()) return false;
    Report(Severity::kBroken, "service_down",
           absl::StrCat("no instance of service ", absl::StrJoin(down, " or "),
                        " is healthy"))
        .replicas = group.examples;
    return true;
  }

  // Groups may share a volume.
  void ReportOnce(Severity severity, const std::string& code,
                  const std::string& what) {
    if (!what.empty() && reported_.insert(what).second)
      Report(severity, code, what);
  }

  void ReportGroup(const GroupTally& group) {
    ReportOnce(Severity::kBroken, "volume_missing", group.data.missing);
    ReportOnce(Severity::kWarning, "volume_found", group.data.rival);
    const bool is_service_down = !is_batch_ && ReportServices(group);
    const Severity severity =
        is_batch_ || group.has_healthy ? Severity::kWarning : Severity::kBroken;
    // job_blocked would give the same advice.
    if (group.data.blocked.empty())
      ReportOnce(severity, "node_wait", group.data.node_wait);
    if (!group.why_unplaced.empty()) {
      Report(group.placed > group.failing ? Severity::kWarning : severity,
             "job_blocked",
             absl::StrCat("replicas of ", NameGroup(group),
                          " cannot be placed, because ", group.why_unplaced));
    } else if (group.placed < group.count.desired && IsSettled()) {
      Report(Severity::kWarning, "job_blocked",
             absl::StrCat(NameGroup(group), " has only ", group.placed, " of ",
                          group.count.desired, " replicas",
                          tables_.index().waiting.contains(key_)
                              ? absl::StrCat(", because it waits for other ",
                                             is_stack_ ? "services" : "groups")
                              : ", and no more are being placed"));
    }
    if (!group.unstable_node.empty() && !group.crash_loops) {
      Report(Severity::kWarning, "crash_loop",
             absl::StrCat(NameGroup(group), " runs, but keeps restarting on ",
                          group.unstable_node,
                          ", which has rebooted or killed its supervisor"));
    }
    if (group.failing == 0 || (is_service_down && !group.crash_loops)) return;
    const bool gave_up =
        is_batch_ && tables_.StatusOf(key_) == JobStatus::kDead;
    const auto [code, verb] = gave_up ? std::pair("run_failed", " has failed")
                              : group.crash_loops
                                  ? std::pair("crash_loop", " keeps crashing")
                                  : std::pair("job_failing", " is failing");
    Report(severity, code,
           absl::StrCat(NameGroup(group), verb, " in ", group.failing, " of ",
                        group.count.desired + group.canaries, " replicas"))
        .replicas = group.examples;
  }

  void ReportNetwork(const std::vector<GroupTally>& groups) {
    std::set<std::string> healthy;
    for (const GroupTally& group : groups) {
      if (group.has_healthy) healthy.insert(group.name);
    }
    for (const Problem& one :
         NetworkProblemsOfJob(tables_, version_.job(), healthy))
      Report(one.severity, one.code, one.what);
  }

  // Returns true if missing replicas are unlikely to come by themselves, and no
  // deployment accounts for them.
  bool IsSettled() const {
    const Deployment* const deployment = tables_.FindDeployment(version_);
    if (deployment != nullptr &&
        deployment->status() != DEPLOYMENT_STATUS_SUCCESSFUL)
      return false;
    if (tables_.index().waiting.contains(key_))
      return !is_batch_ && now_ms_ - version_.submit_unix_ms() >= kStuckAfterMs;
    return tables_.IndexOfJob(key_).open.empty();
  }

  // Returns an empty string if the active deployment makes progress.
  std::string WhyStuck(const Deployment& deployment) const {
    if (deployment.regional().is_stuck()) return deployment.regional().note();
    if (deployment.status() == DEPLOYMENT_STATUS_PENDING ||
        deployment.status() == DEPLOYMENT_STATUS_BLOCKED)
      return "";
    if (has_rejected_replica_) return "a new replica did not become healthy";
    bool awaits_promotion = false;
    for (const GroupDeployment& group : deployment.groups()) {
      const Duration deadline =
          Nanoseconds(group.update().progress_deadline_ns());
      if (now_ms_ -
              std::max(group.progress_unix_ms(), deployment.create_unix_ms()) <
          std::max(kStuckAfterMs, deadline.milliseconds()))
        return "";
      awaits_promotion |= AwaitsPromotion(group) && !NeedsProgress(group);
    }
    if (deployment.status() == DEPLOYMENT_STATUS_PAUSED) return "it is paused";
    return awaits_promotion ? "its canaries have not been promoted"
                            : "no replica has become healthy for 15 minutes";
  }

  void ReportDeployment(const Deployment& deployment) {
    // The revisions of a stack count from 1.
    const std::string which =
        is_stack_
            ? absl::StrCat("the deployment of revision ", version_.number() + 1)
            : absl::StrCat("the deployment of version ", version_.number());
    if (deployment.status() == DEPLOYMENT_STATUS_FAILED) {
      Report(
          Severity::kWarning, "deployment_failed",
          absl::StrCat(which, " has failed: ",
                       is_stack_ ? WithRevisionNumber(deployment.description())
                                 : deployment.description()));
    } else if (deployment.has_regional() &&
               deployment.status() == DEPLOYMENT_STATUS_CANCELLED) {
      Report(Severity::kWarning, "deployment_failed",
             absl::StrCat(which, " has ended: ", deployment.description()));
    } else if (IsActive(deployment)) {
      const std::string why = WhyStuck(deployment);
      if (why.empty()) return;
      Report(Severity::kWarning, "deployment_stuck",
             absl::StrCat(which, " is stuck, because ", why));
    }
  }

  const JobTables& tables_;
  const JobVersion& version_;
  const std::string& key_;
  const bool is_batch_;
  const bool is_stack_;
  const int64_t now_ms_;
  std::vector<ReplicaHealth>* const replicas_;
  JobHealth result_;
  std::set<std::string> reported_;
  uint32_t complete_ = 0;
  bool has_rejected_replica_ = false;
};

// Returns true if the job has finished without being stopped.
bool HasRunToEnd(const JobTables& tables, const std::string& key) {
  return tables.StatusOf(key) == JobStatus::kDead &&
         !tables.FindCurrent(key)->stop();
}

// Returns true if a launch was skipped long after the unfinished run began.
bool BlocksSchedule(const JobTables& tables, const JobRecord& parent,
                    const std::string& run) {
  return parent.launches() && tables.StatusOf(run) != JobStatus::kDead &&
         parent.skipped_unix_ms() >=
             tables.FindCurrent(run)->submit_unix_ms() + kRunStuckAfterMs;
}

// Reports the latest finished run and one problem of each kind among the
// unfinished runs.
JobHealth AssessParent(const JobTables& tables, const JobRecord& parent,
                       int64_t now_ms) {
  JobHealth result;
  std::set<std::string> codes;
  const auto adopt = [&](const JobRecord& run) {
    for (Problem& problem : AssessJob(tables, run, now_ms).problems) {
      if (!codes.insert(problem.code).second) continue;
      if (parent.launches() && problem.code == "run_failed")
        problem.severity = Severity::kBroken;
      problem.job = std::string(JobIdOf(parent.id()));
      problem.link = JobLink(parent.id());
      result.problems.push_back(std::move(problem));
    }
  };
  const JobRecord* latest = nullptr;
  for (const std::string& key : tables.ChildrenOf(parent.id())) {
    const JobRecord& run = *tables.FindJob(key);
    if (BlocksSchedule(tables, parent, key) &&
        codes.insert("run_stuck").second) {
      result.problems.push_back(ProblemOfJob(
          tables.FindCurrent(parent.id())->job(), Severity::kWarning,
          "run_stuck",
          absl::StrCat("launches are skipped, because ", JobIdOf(key),
                       " has not finished for over an hour")));
    }
    if (run.create_index() < parent.create_index()) continue;
    if (!HasRunToEnd(tables, key)) {
      adopt(run);
    } else if (latest == nullptr ||
               run.create_index() > latest->create_index()) {
      latest = &run;
    }
  }
  if (latest != nullptr) adopt(*latest);
  Conclude(result);
  return result;
}

}  // namespace

JobHealth AssessJob(const JobTables& tables, const JobRecord& job,
                    int64_t now_unix_ms, std::vector<ReplicaHealth>* replicas) {
  const JobVersion& version = *tables.FindCurrent(job.id());
  if (version.stop()) return {.health = Health::kStopped};
  if (IsParent(version.job())) return AssessParent(tables, job, now_unix_ms);
  return JobAssessor(tables, version, now_unix_ms, replicas).Run();
}

bool IsReportedByParent(const JobTables& tables, const JobRecord& job) {
  if (job.parent_id().empty()) return false;
  // Stopping or purging a parent also dismisses its finished runs.
  if (tables.StatusOf(job.id()) == JobStatus::kDead) return true;
  const JobVersion* const parent = tables.FindCurrent(job.parent_id());
  return parent != nullptr && !parent->stop() && IsParent(parent->job()) &&
         parent->job_create_index() < job.create_index();
}

bool IsRunToKeep(const JobTables& tables, const JobRecord& job) {
  const JobRecord* const parent = tables.FindJob(job.parent_id());
  if (parent == nullptr || !parent->launches() ||
      !HasRunToEnd(tables, job.id()))
    return false;
  const std::set<std::string>& runs = tables.ChildrenOf(parent->id());
  const auto supersedes = [&](const std::string& key) {
    return tables.FindJob(key)->create_index() > job.create_index() &&
           HasRunToEnd(tables, key);
  };
  if (std::any_of(runs.rbegin(), runs.rend(), supersedes)) return false;
  return FindValue(tables.FindCurrent(job.id())->job().meta(), kStackMeta) !=
             nullptr ||
         absl::c_any_of(
             tables.AllocationsOf(job.id()), [](const Allocation* one) {
               return HasFailedOrIsLost(*one) && one->next_id().empty();
             });
}

JobHealth JobHealthCache::Assess(const JobTables& tables, const JobRecord& job,
                                 int64_t now_unix_ms) {
  const JobIndex& rows = tables.IndexOfJob(job.id());
  if (rows.unfinished < kCachedAllocationsMin ||
      !tables.index().mesh.faulty.empty() ||
      HealthDependsOnVolumes(tables.FindCurrent(job.id())->job()))
    return AssessJob(tables, job, now_unix_ms);
  const std::pair indexes(job.modify_index(), rows.changed);
  const auto known = entries_.find(job.id());
  if (known != entries_.end() && known->second.indexes == indexes)
    return known->second.health;
  JobHealth health = AssessJob(tables, job, now_unix_ms);
  const Deployment* const deployment =
      tables.FindDeployment(*tables.FindCurrent(job.id()));
  // Any other result can change through the passage of time alone.
  if (health.health == Health::kHealthy &&
      (deployment == nullptr || !IsActive(*deployment))) {
    if (entries_.size() > 2 * tables.jobs().size()) entries_.clear();
    entries_[job.id()] = {indexes, health};
  }
  return health;
}

}  // namespace jaco::jobs
