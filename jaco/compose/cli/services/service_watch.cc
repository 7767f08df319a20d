#include "jaco/compose/cli/services/service_watch.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/replica_selection.h"

namespace jaco::compose::cli {
namespace {

// A program often crashes once or twice until another one listens.
constexpr int64_t kCrashesTolerated = 2;

bool HasStartedItsTasks(const cmd::Json& replica) {
  const auto tasks = replica["TaskStates"].Members();
  return !tasks.empty() && absl::c_all_of(tasks, [](const auto& task) {
    return cmd::TimeOf(task.second["StartedAt"]) != absl::InfinitePast();
  });
}

// Returns true if the task's latest run has ended with its node or supervisor.
bool WasInterrupted(const cmd::Json& task) {
  bool result = false;
  for (const cmd::Json& event : task["Events"].Items()) {
    const std::string type = event["Type"].Text();
    if (type == "Terminated" || absl::StrContains(type, "Fail"))
      result = type == "Failed Restoring Task";
  }
  return result;
}

bool HasDueEvaluation(const cmd::Json& evaluations) {
  return absl::c_any_of(evaluations.Items(), [](const cmd::Json& one) {
    return one["Status"].Text() == "pending" &&
           cmd::TimeOf(one["WaitUntil"]) == absl::InfinitePast();
  });
}

class ServiceAssessor {
 public:
  explicit ServiceAssessor(const jobs::cli::JobStatusView& view) : view_(view) {
    for (const cmd::Json& one : jobs::cli::NewestOfEachName(view.allocations)) {
      // A global service does without a node that is down.
      if (CountsAsReplica(one) && !(one["NodeDown"].IsTrue() && IsGlobal(one)))
        replicas_[one["TaskGroup"].Text()].push_back(one);
    }
  }

  ServiceProgress Assess(const std::string& name, ServiceGoal goal) {
    const cmd::Json group = jobs::cli::GroupOf(view_.job, name);
    if (group["Count"].Number() == 0) return ServiceProgress::kReached;
    if (!jobs::cli::UnplacedOf(view_.evaluations)[name].IsNull())
      return ServiceProgress::kStuck;
    if (!view_.job["WaitingGroups"][name].IsNull())
      return Unless(WaitsInVain(name));
    int64_t missing = group["Count"].Number();
    bool reached = true, is_updating = false, fails = false;
    for (const cmd::Json& one : replicas_[name]) {
      const bool is_canary = jobs::cli::IsCanary(one);
      if (Fails(one) && (!Meets(one, goal) || is_canary))
        return ServiceProgress::kStuck;
      if (is_canary) continue;
      --missing;
      fails |= Fails(one);
      is_updating |= !IsCurrent(one) && !jobs::cli::HasEnded(one);
      reached &= Meets(one, goal);
    }
    if (reached && missing <= 0) return ServiceProgress::kReached;
    return Unless((fails && is_updating) ||
                  ((is_updating || missing > 0) &&
                   jobs::cli::HasFailedDeployment(view_)));
  }

  bool Meets(const cmd::Json& one, ServiceGoal goal) const {
    if (one["ClientStatus"].Text() == "complete") return true;
    if (!IsCurrent(one) || one["NodeDown"].IsTrue()) return false;
    switch (goal) {
      case ServiceGoal::kStarted:
        return HasStartedItsTasks(one);
      case ServiceGoal::kHealthy:
        return view_.health.jobs().empty() ? jobs::cli::IsHealthy(one)
                                           : HealthOf(one) == "healthy";
      case ServiceGoal::kCompleted:
        return false;
      case ServiceGoal::kExited:
        return jobs::cli::HasEnded(one) && HasStartedItsTasks(one);
    }
    return false;
  }

 private:
  static ServiceProgress Unless(bool is_stuck) {
    return is_stuck ? ServiceProgress::kStuck : ServiceProgress::kPending;
  }
  bool IsGlobal(const cmd::Json& one) const {
    return one["EveryNode"].IsTrue() || jobs::cli::IsOnEveryHost(view_.job);
  }
  bool IsCurrent(const cmd::Json& one) const {
    return one["JobVersion"].Number() == view_.job["Version"].Number();
  }
  std::string HealthOf(const cmd::Json& one) const {
    return view_.health.OfAllocation(one)["health"].Text();
  }

  // Returns true if waiting for the replica is unlikely to help.
  bool Fails(const cmd::Json& one) const {
    if (one["NodeDown"].IsTrue()) return true;
    if (!IsCurrent(one)) return false;
    if (one["ClientStatus"].Text() == "failed") return true;
    // The task runs, so no further restart would end the wait.
    if (HealthOf(one) == "failing" &&
        view_.health.OfAllocation(one)["why"].Text().starts_with("check "))
      return true;
    int64_t restarts = 0;
    bool is_recovering = false;
    for (const auto& [name, task] : one["TaskStates"].Members()) {
      if (WasInterrupted(task)) {
        is_recovering = true;
      } else {
        restarts += task["Restarts"].Number();
      }
    }
    return (HealthOf(one) == "failing" || jobs::cli::IsUnhealthy(one)) &&
           ((restarts == 0 && !is_recovering) || restarts > kCrashesTolerated);
  }

  bool WaitsInVain(const std::string& name) {
    return absl::c_any_of(
        view_.job["WaitingGroups"][name].Items(), [this](const cmd::Json& one) {
          return !jobs::cli::UnplacedOf(view_.evaluations)[one.Text()]
                      .IsNull() ||
                 absl::c_any_of(replicas_[one.Text()],
                                [this](const cmd::Json& replica) {
                                  return Fails(replica);
                                }) ||
                 (seen_.insert(one.Text()).second && WaitsInVain(one.Text()));
        });
  }

  const jobs::cli::JobStatusView& view_;
  std::map<std::string, std::vector<cmd::Json>> replicas_;  // By group.
  GroupNames seen_;
};

// Prints each state of a replica once.
class ServiceNews {
 public:
  explicit ServiceNews(jobs::cli::JobClient& client) : client_(client) {}

  void Tell(const cmd::Json& job, const cmd::Json& one, const char* state) {
    for (const auto& [service, task] : one["TaskStates"].Members())
      Tell(ComposeReplicaName(job, service, one), state);
  }

  void Tell(const jobs::cli::JobStatusView& view, const ServiceGoals& goals) {
    const ServiceAssessor assessor(view);
    for (const auto& [name, goal] : goals) {
      const cmd::Json awaited = view.job["WaitingGroups"][name];
      if (!awaited.IsNull()) Tell(name, "waits for " + cmd::Joined(awaited));
    }
    for (const cmd::Json& one : jobs::cli::NewestOfEachName(view.allocations)) {
      const auto goal = goals.find(one["TaskGroup"].Text());
      if (goal == goals.end() || !CountsAsReplica(one) ||
          jobs::cli::IsCanary(one) || !assessor.Meets(one, goal->second) ||
          HasDueEvaluation(view.evaluations) ||
          !view.job["WaitingGroups"][goal->first].IsNull())
        continue;
      Tell(view.job, one,
           jobs::cli::HasEnded(one)                ? "has exited"
           : goal->second == ServiceGoal::kHealthy ? "is healthy"
                                                   : "is running");
    }
  }

 private:
  void Tell(const std::string& subject, const std::string& state) {
    const std::string line = cmd::Line(subject, " ", state);
    if (told_.insert(line).second) client_.session().Tell(line);
  }

  jobs::cli::JobClient& client_;
  std::set<std::string> told_;
};

bool AwaitsDeployment(const jobs::cli::JobStatusView& view,
                      const ServiceGoals& goals) {
  return view.deployment["Status"].Text() == "running" &&
         absl::c_all_of(view.job["TaskGroups"].Items(),
                        [&](const cmd::Json& group) {
                          const auto goal = goals.find(group["Name"].Text());
                          return goal != goals.end() &&
                                 goal->second == ServiceGoal::kHealthy;
                        });
}

// Kills the tasks of a replica that have had their stop signal for `timeout`.
void KillOverdueTasks(jobs::cli::JobClient& client, const cmd::Json& one,
                      absl::Duration timeout,
                      std::map<std::string, absl::Time>& deadlines) {
  const std::string id = one["ID"].Text();
  for (const auto& [name, task] : one["TaskStates"].Members()) {
    const std::vector<cmd::Json> events = task["Events"].Items();
    if (events.empty() || events.back()["Type"].Text() != "Killing") continue;
    if (absl::Now() <
        deadlines.try_emplace(id + name, absl::Now() + timeout).first->second)
      continue;
    // The task may exit at any time, so an error means nothing.
    client.Call({"PUT", jobs::cli::PathOf("client/allocation", id, "/signal"),
                 absl::StrCat(R"({"Signal":"SIGKILL","Task":)",
                              cmd::JsonString(name), "}")});
  }
}

}  // namespace

bool HasSucceeded(const cmd::Json& allocation) {
  return allocation["ClientStatus"].Text() == "complete" &&
         CountsAsReplica(allocation);
}

bool CountsAsReplica(const cmd::Json& allocation) {
  if (jobs::cli::IsWanted(allocation)) return true;
  const auto tasks = allocation["TaskStates"].Members();
  return allocation["ClientStatus"].Text() == "complete" && !tasks.empty() &&
         absl::c_all_of(tasks, [](const auto& task) {
           const std::vector<cmd::Json> events = task.second["Events"].Items();
           return !events.empty() &&
                  events.back()["Type"].Text() == "Terminated" &&
                  events.back()["ExitCode"].Number() == 0;
         });
}

ServiceGoals GoalsFor(const GroupNames& groups, ServiceGoal goal) {
  ServiceGoals goals;
  for (const std::string& name : groups) goals[name] = goal;
  return goals;
}

ServiceProgress AssessServices(const jobs::cli::JobStatusView& view,
                               const ServiceGoals& goals) {
  if (HasDueEvaluation(view.evaluations)) return ServiceProgress::kPending;
  ServiceAssessor assessor(view);
  ServiceProgress worst = ServiceProgress::kReached;
  for (const auto& [name, goal] : goals) {
    const ServiceProgress one = assessor.Assess(name, goal);
    if (one == ServiceProgress::kStuck) return one;
    if (one == ServiceProgress::kPending) worst = one;
  }
  return worst;
}

std::optional<jobs::cli::JobStatusView> ViewStack(jobs::cli::JobClient& client,
                                                  const std::string& stack) {
  const auto job = client.Get(jobs::cli::PathOf("job", stack));
  auto view = job ? jobs::cli::FetchJobStatusView(client, *job) : std::nullopt;
  if (view) view->health = jobs::cli::HealthReport::FetchJob(client, stack);
  return view;
}

int FailWithProblems(jobs::cli::JobClient& client,
                     const jobs::cli::JobStatusView& view, ErrorCode code,
                     absl::string_view summary) {
  client.session().Tell(jobs::cli::FormatJobProblems(
      view.health.OfJob(view.job),
      jobs::cli::FailingChecksOf(client, view).value_or("") +
          jobs::cli::DescribeProblemsOf(view, absl::Now())));
  return client.Fail(
      code, absl::StrCat(summary, "; `jaco compose logs` has their output"));
}

int AwaitServices(jobs::cli::JobClient& client, const std::string& stack,
                  const ServiceGoals& goals, absl::Duration timeout) {
  ServiceNews news(client);
  std::optional<int64_t> index;
  // A view takes several requests, so only two that agree count.
  ServiceProgress previous = ServiceProgress::kPending;
  for (jobs::cli::PollBackoff pace(client.world());; pace.Pause()) {
    const auto view = ViewStack(client, stack);
    if (!view) return 1;
    const int64_t current = view->job["JobModifyIndex"].Number();
    if (std::exchange(index, current).value_or(current) != current)
      return FailWithProblems(client, *view, ErrorCode::kConflict,
                              "the stack was changed or rolled back before its "
                              "services were ready");
    news.Tell(*view, goals);
    const ServiceProgress progress = AssessServices(*view, goals);
    const bool is_certain = std::exchange(previous, progress) == progress;
    const bool is_late = pace.waited() >= timeout;
    if (progress == ServiceProgress::kReached && is_certain &&
        (is_late || !AwaitsDeployment(*view, goals)))
      return 0;
    // The first node of a new cluster takes a moment to become ready.
    const bool may_pass = !jobs::cli::UnplacedOf(view->evaluations).IsNull() &&
                          pace.waited() < client.world().retry_for;
    if (progress == ServiceProgress::kStuck && is_certain && !may_pass)
      return FailWithProblems(client, *view, ErrorCode::kConflict,
                              "some services have failed or cannot start");
    if (is_late && progress != ServiceProgress::kReached)
      return FailWithProblems(client, *view, ErrorCode::kTimeout,
                              absl::StrCat("some services are not ready after ",
                                           absl::FormatDuration(timeout)));
  }
}

bool AwaitExits(jobs::cli::JobClient& client, const cmd::Json& job,
                const GroupNames& groups, absl::Duration timeout) {
  ServiceNews news(client);
  std::optional<std::set<std::string>> awaited;
  std::map<std::string, absl::Time> deadlines;
  for (jobs::cli::PollBackoff pace(client.world());; pace.Pause()) {
    const auto all = client.GetIfAny(
        jobs::cli::PathOf("job", job["ID"].Text(), "/allocations"));
    if (!all) return false;
    // Replicas that appear later belong to the next start.
    std::set<std::string> left;
    for (const cmd::Json& one : jobs::cli::NewestOfEachName(*all)) {
      if (groups.contains(one["TaskGroup"].Text()) &&
          one["ClientStatus"].Text() == "lost")
        news.Tell(job, one, "stops when its node returns");
    }
    for (const cmd::Json& one : jobs::cli::InOrder(*all)) {
      const std::string id = one["ID"].Text();
      if (!groups.contains(one["TaskGroup"].Text()) ||
          (awaited ? !awaited->contains(id) : jobs::cli::HasEnded(one)))
        continue;
      if (!jobs::cli::HasEnded(one)) {
        left.insert(id);
        KillOverdueTasks(client, one, timeout, deadlines);
      } else if (one["ClientStatus"].Text() != "lost") {
        news.Tell(job, one, "has stopped");
      }
    }
    if (left.empty()) return true;
    awaited = std::move(left);
  }
}

std::optional<int> ExitCodeOfTask(const cmd::Json& task) {
  std::optional<int> code;
  for (const cmd::Json& event : task["Events"].Items()) {
    if (event["Type"].Text() == "Terminated")
      code = static_cast<int>(event["ExitCode"].Number());
  }
  return code;
}

}  // namespace jaco::compose::cli
