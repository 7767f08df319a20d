#include "jaco/jobs/cli/output/command_problems.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_deployment.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs::cli {
namespace {

bool IsFailure(const cmd::Json& event) {
  const std::string type = event["Type"].Text();
  if (type == "Template" || type == "Task hook failed") {
    return event["FailsTask"].IsTrue();
  }
  // The task that failed has the cause.
  if (type == "Sibling Task Failed") return false;
  return type == "Terminated" || absl::StrContains(type, "Fail");
}

// Describes the latest event that explains why the task is not running,
// followed by what happens next.
std::string StoryOf(const cmd::Json& task) {
  std::string cause, sequel;
  for (const cmd::Json& event : task["Events"].Items()) {
    const std::string type = event["Type"].Text();
    const std::string message = event["DisplayMessage"].Text();
    if (IsFailure(event)) {
      cause = absl::StrCat(type == "Terminated"         ? "ended"
                           : type == "Task hook failed" ? "failed"
                                                        : "did not start",
                           ": ", message);
    }
    if (type == "Restart Signaled") cause.clear();
    const bool waits = type == "Template" && !IsFailure(event);
    sequel =
        waits || absl::EndsWith(type, "Restarting") ? " (" + message + ")" : "";
  }
  if (cause.empty()) return task["Failed"].IsTrue() ? "has failed" : "";
  return cause + sequel;
}

// Says what happens next to a failed or lost allocation that has not been
// replaced.
std::string SequelOf(const JobStatusView& view, absl::Time now) {
  absl::Time next = absl::InfiniteFuture();
  for (const cmd::Json& evaluation : view.evaluations.Items()) {
    const std::string status = evaluation["Status"].Text();
    const absl::Time due = cmd::TimeOf(evaluation["WaitUntil"]);
    if (status == "pending") next = std::min(next, due);
  }
  if (!UnplacedOf(view.evaluations).IsNull()) {
    return "Its replacement is waiting for capacity.";
  }
  if (next == absl::InfiniteFuture()) {
    return "The job's reschedule policy does not replace it.";
  }
  return absl::StrCat("The next reschedule is due in ",
                      cmd::Roughly(next - now), ".");
}

// Returns the allocation's current template error, or an empty string.
std::string WhyTemplatesLag(const cmd::Json& allocation) {
  for (const auto& [name, task] : allocation["TaskStates"].Members()) {
    std::string message;
    for (const cmd::Json& event : task["Events"].Items()) {
      if (event["Type"].Text() != "Template") continue;
      message = event["DisplayMessage"].Text();
    }
    if (absl::StartsWith(message, "Missing") ||
        absl::StartsWith(message, "Template failed")) {
      return absl::StrCat("task \"", name, "\": ", message);
    }
  }
  return "";
}

std::string ProblemOf(const cmd::Json& allocation, const cmd::Json& all,
                      const std::string& sequel, const JobTerms& terms) {
  const std::string status = allocation["ClientStatus"].Text();
  const std::string which = terms.NameReplica(allocation);
  const std::string why = WhyItFails(allocation);
  if (status == "lost") return cmd::Line(which, " was lost with its node.");
  if (const cmd::Json by = allocation["PreemptedByAllocation"];
      !by.Text().empty()) {
    return cmd::Line(which, " was preempted by allocation ", cmd::ShortId(by),
                     ".");
  }
  if (!IsWanted(allocation)) return "";
  if (status == "failed") {
    return cmd::Line(which, " has failed", why.empty() ? "" : ": ", why) +
           cmd::Line("  ", sequel);
  }
  if (!why.empty()) return cmd::Line(which, ": ", why);
  if (status == "pending")
    return cmd::Line(which, " ", WhyItWaits(allocation, all));
  const std::string lag =
      HasEnded(allocation) ? "" : WhyTemplatesLag(allocation);
  return lag.empty() ? "" : cmd::Line(which, ": ", lag);
}

bool Fails(const cmd::Json& allocation) {
  return allocation["ClientStatus"].Text() == "failed" ||
         (!HasEnded(allocation) && !WhyItFails(allocation).empty());
}

bool IsCurrent(const cmd::Json& job, const cmd::Json& allocation) {
  return allocation["JobVersion"].Number() >= job["Version"].Number();
}

bool HasDeployments(const cmd::Json& job) {
  return !IsBatch(job) &&
         std::ranges::any_of(
             job["TaskGroups"].Items(), [](const cmd::Json& group) {
               return group["Update"]["HealthyDeadline"].Nanoseconds() > 0;
             });
}

std::string RolloutOf(const JobStatusView& view) {
  if (IsActive(view.deployment))
    return DescribeDeploymentStatus(view.deployment, JobTerms(view.job));
  if (!HasFailedDeployment(view)) return UpdateOf(view.job, view.allocations);
  if (IsComposed(view.job)) {
    return DescribeDeploymentStatus(view.deployment, JobTerms(view.job)) +
           NextAfterComposeFailure(view.job, view.deployment);
  }
  return DescribeDeploymentStatus(view.deployment) +
         cmd::Line(
             "Next: `jaco job run` with a corrected file, or `jaco job revert ",
             view.job["ID"].Text(), " VERSION`");
}

// Counts, for each group, the slots that have failed on the current version and
// have not been healthy since.
std::map<std::string, int64_t> SetbacksOf(const cmd::Json& job,
                                          const cmd::Json& allocations) {
  std::set<std::string> failed;
  for (const cmd::Json& one : allocations.Items()) {
    if (IsCurrent(job, one) && Fails(one)) failed.insert(PlacementKeyOf(one));
  }
  std::map<std::string, int64_t> setbacks;
  for (const cmd::Json& one : NewestOfEachName(allocations)) {
    setbacks[one["TaskGroup"].Text()] +=
        failed.contains(PlacementKeyOf(one)) && (Fails(one) || !IsHealthy(one));
  }
  return setbacks;
}

}  // namespace

bool IsBatch(const cmd::Json& job) {
  return absl::EndsWith(job["Type"].Text(), "batch");
}

bool IsOnEveryHost(const cmd::Json& job) {
  return absl::StartsWith(job["Type"].Text(), "sys");
}

bool IsComposed(const cmd::Json& job) {
  return !job["Meta"][kComposeMeta].IsNull();
}

cmd::Json GroupOf(const cmd::Json& job, const std::string& name) {
  for (const cmd::Json& group : job["TaskGroups"].Items()) {
    if (group["Name"].Text() == name) return group;
  }
  return {};
}

bool HasEnded(const cmd::Json& allocation) {
  const std::string status = allocation["ClientStatus"].Text();
  return status != "pending" && status != "running";
}

bool IsWanted(const cmd::Json& allocation) {
  return allocation["DesiredStatus"].Text() == "run";
}

bool IsHealthy(const cmd::Json& allocation) {
  return !HasEnded(allocation) &&
         allocation["DeploymentStatus"]["Healthy"].IsTrue();
}

bool IsUnhealthy(const cmd::Json& allocation) {
  const cmd::Json verdict = allocation["DeploymentStatus"]["Healthy"];
  return !verdict.IsNull() && !verdict.IsTrue();
}

bool IsCanary(const cmd::Json& allocation) {
  return allocation["DeploymentStatus"]["Canary"].IsTrue();
}

std::string AllocationLabel(const cmd::Json& allocation) {
  const std::string host = allocation["NodeName"].Text();
  return absl::StrCat(allocation["Name"].Text(), " (",
                      cmd::ShortId(allocation["ID"]), ") on ",
                      host.empty() ? cmd::ShortId(allocation["NodeID"]) : host);
}

std::vector<cmd::Json> InOrder(const cmd::Json& allocations) {
  using Key =
      std::tuple<std::string, std::string, size_t, std::string, uint64_t>;
  std::multimap<Key, cmd::Json> sorted;
  for (const cmd::Json& one : allocations.Items()) {
    const std::string name = one["Name"].Text();
    sorted.emplace(
        Key(one["JobID"].Text(), one["TaskGroup"].Text(), name.size(), name,
            ~static_cast<uint64_t>(one["CreateIndex"].Number())),
        one);
  }
  std::vector<cmd::Json> result;
  for (auto& [key, one] : sorted) result.push_back(std::move(one));
  return result;
}

std::string PlacementKeyOf(const cmd::Json& allocation) {
  const std::string name = allocation["Name"].Text();
  if (absl::StartsWith(allocation["JobType"].Text(), "sys") ||
      allocation["EveryNode"].IsTrue() ||
      GroupOf(allocation["Job"], allocation["TaskGroup"].Text())["EveryNode"]
          .IsTrue() ||
      IsOnEveryHost(allocation["Job"])) {
    return absl::StrCat(name, "@", allocation["NodeID"].Text());
  }
  return name + (IsCanary(allocation) ? "+" : "");
}

std::vector<cmd::Json> NewestOfEachName(const cmd::Json& allocations) {
  std::vector<cmd::Json> newest;
  std::set<std::string> placements;
  for (const cmd::Json& one : InOrder(allocations)) {
    if (placements.insert(PlacementKeyOf(one)).second) newest.push_back(one);
  }
  return newest;
}

std::string WhyItFails(const cmd::Json& allocation) {
  for (const auto& [name, task] : allocation["TaskStates"].Members()) {
    if (!task["Failed"].IsTrue() && task["State"].Text() != "pending") continue;
    const std::string story = StoryOf(task);
    if (!story.empty()) return absl::StrCat("task \"", name, "\" ", story);
  }
  return "";
}

std::vector<cmd::Json> FailingOf(const cmd::Json& job,
                                 const cmd::Json& allocations) {
  std::vector<cmd::Json> failing = NewestOfEachName(allocations);
  std::erase_if(failing, [&](const cmd::Json& one) {
    return !IsWanted(one) || !IsCurrent(job, one) || !Fails(one);
  });
  return failing;
}

std::string WhyItIsDelayed(const cmd::Json& allocation) {
  if (std::string lag = WhyTemplatesLag(allocation); !lag.empty()) return lag;
  for (const auto& [name, task] : allocation["TaskStates"].Members()) {
    const std::vector<cmd::Json> events = task["Events"].Items();
    const cmd::Json last = events.empty() ? cmd::Json() : events.back();
    const std::string type = last["Type"].Text();
    if (type != "Alloc Unhealthy" && type != "Driver" &&
        type != "Downloading Artifacts") {
      continue;
    }
    return absl::StrCat("task \"", name, "\": ", last["DisplayMessage"].Text());
  }
  return "";
}

std::string WhyItWaits(const cmd::Json& allocation, const cmd::Json& all) {
  if (const std::string why = WhyItIsDelayed(allocation); !why.empty()) {
    return "waits for " + why;
  }
  for (const cmd::Json& other : all.Items()) {
    if (PlacementKeyOf(other) == PlacementKeyOf(allocation) &&
        other["ID"].Text() != allocation["ID"].Text() && !HasEnded(other)) {
      return absl::StrCat("waits until the previous allocation, ",
                          cmd::ShortId(other["ID"]), " on ",
                          other["NodeName"].Text(), ", has finished.");
    }
  }
  // The servers may also be waiting for the tasks of a lost allocation to stop
  // on their own.
  return absl::StartsWith(allocation["ClientDescription"].Text(), "Waiting")
             ? "waits until the previous allocation has finished."
             : "has not started yet.";
}

std::string UpdateOf(const cmd::Json& job, const cmd::Json& allocations) {
  int64_t older = 0;
  std::set<std::string> groups;
  for (const cmd::Json& one : allocations.Items()) {
    if (!IsWanted(one) || HasEnded(one) || IsCurrent(job, one)) continue;
    ++older;
    groups.insert(one["TaskGroup"].Text());
  }
  if (older == 0) return "";
  std::map<std::string, int64_t> setbacks = SetbacksOf(job, allocations);
  const bool stuck = std::ranges::any_of(groups, [&](const std::string& name) {
    const int64_t at_once =
        GroupOf(job, name)["Update"]["MaxParallel"].Number();
    return setbacks[name] >= std::max<int64_t>(at_once, 1);
  });
  if (const JobTerms terms(job); terms.is_stack()) {
    return cmd::Line(
        "Still running an earlier revision: ", terms.CountReplicas(older),
        stuck ? absl::StrCat(". The update is stuck because the new revision "
                             "fails; `jaco rollback ",
                             job["ID"].Text(), "` undoes it.")
              : ". The update continues as the new replicas become healthy.");
  }
  return cmd::Line(
      "Still running an earlier version: ", cmd::Counted(older, "allocation"),
      stuck ? ". The update is stuck because the new version fails. To roll "
              "back, submit the previous job file."
            : ". The update continues as the new allocations become healthy.");
}

std::optional<cmd::Json> HostsIfAllowed(JobClient& client) {
  const auto outcome =
      client.Repeat({"GET", "/v1/nodes?prefix=&resources=true"});
  return HasCode(outcome, ErrorCode::kPermissionDenied) ? cmd::Json()
                                                        : client.Read(outcome);
}

std::optional<JobStatusView> FetchJobStatusView(JobClient& client,
                                                const cmd::Json& job) {
  const std::string id = job["ID"].Text();
  const auto allocations = client.Get(PathOf("job", id, "/allocations"));
  if (!allocations) return std::nullopt;
  const auto evaluations = client.Get(PathOf("job", id, "/evaluations"));
  if (!evaluations) return std::nullopt;
  const auto hosts =
      UnplacedOf(*evaluations).IsNull() ? cmd::Json() : HostsIfAllowed(client);
  if (!hosts) return std::nullopt;
  const auto deployment = HasDeployments(job)
                              ? client.Get(PathOf("job", id, "/deployment"))
                              : cmd::Json();
  if (!deployment) return std::nullopt;
  return JobStatusView{job, *allocations, *evaluations, *hosts, *deployment};
}

std::set<std::string> CheckedServicesOf(const cmd::Json& job) {
  std::set<std::string> names;
  for (const cmd::Json& group : job["TaskGroups"].Items()) {
    std::vector<cmd::Json> owners = group["Tasks"].Items();
    owners.push_back(group);
    for (const cmd::Json& owner : owners) {
      for (const cmd::Json& service : owner["Services"].Items()) {
        if (!service["Checks"].Items().empty())
          names.insert(service["Name"].Text());
      }
    }
  }
  return names;
}

std::optional<std::string> FailingChecksOf(JobClient& client,
                                           const JobStatusView& view) {
  std::map<std::string, std::string> reasons;  // Keyed by allocation ID.
  for (const std::string& name : CheckedServicesOf(view.job)) {
    const auto entries = client.Get(PathOf("service", name));
    if (!entries) return std::nullopt;
    for (const cmd::Json& entry : entries->Items()) {
      const std::string why = WhyChecksFail(entry["Checks"]);
      if (!why.empty()) reasons.emplace(entry["AllocID"].Text(), why);
    }
  }
  std::vector<std::string> lines;
  for (const cmd::Json& one : InOrder(view.allocations)) {
    const auto why = reasons.find(one["ID"].Text());
    if (why != reasons.end())
      lines.push_back(
          cmd::Line(JobTerms(view.job).NameReplica(one), ": ", why->second));
  }
  return cmd::FirstLines(lines);
}

bool HasFailedDeployment(const JobStatusView& view) {
  return IsCurrent(view.job, view.deployment) &&
         view.deployment["Status"].Text() == "failed";
}

std::string NextAfterComposeFailure(const cmd::Json& job,
                                    const cmd::Json& deployment) {
  // Unlike the servers, `jaco rollback` skips an identical revision.
  const std::string why = deployment["StatusDescription"].Text();
  const bool is_refused = absl::StrContains(why, " - not rolling back ") &&
                          !why.ends_with("same specification");
  const std::string id = job["ID"].Text();
  return cmd::Line("Next: find the cause with `jaco logs ", id,
                   "`, then run `jaco apply` again",
                   job["Version"].Number() == 0 || is_refused
                       ? ""
                       : absl::StrCat(" or `jaco rollback ", id, "`"));
}

std::string DescribeProblemsOf(const JobStatusView& view, absl::Time now) {
  if (view.job["Stop"].IsTrue()) return "";
  const std::string sequel = SequelOf(view, now);
  std::vector<std::string> lines;
  for (const cmd::Json& allocation : NewestOfEachName(view.allocations)) {
    // Finding out why an allocation is pending scans all allocations, so only
    // do that for lines that are shown.
    const cmd::Json all =
        lines.size() < cmd::kLinesShown ? view.allocations : cmd::Json();
    const bool given_up =
        HasFailedDeployment(view) && IsCurrent(view.job, allocation);
    std::string problem = ProblemOf(
        allocation, all,
        given_up ? "It is not replaced, because its deployment has failed."
                 : sequel,
        JobTerms(view.job));
    if (!problem.empty()) lines.push_back(std::move(problem));
  }
  return WhyUnplaced(UnplacedOf(view.evaluations), view.job, view.hosts) +
         cmd::FirstLines(lines) + DescribeWaitingGroups(view.job) +
         RolloutOf(view);
}

}  // namespace jaco::jobs::cli
