#include "jaco/compose/cli/services/container_list.h"

#include <cstdint>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/compose/cli/replica_selection.h"
#include "jaco/compose/cli/services/service_jobs.h"
#include "jaco/compose/cli/services/service_watch.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/service_labels.h"

namespace jaco::compose::cli {
namespace {

ListedContainer ContainerOfService(const cmd::Json& job,
                                   const std::string& service) {
  ListedContainer one;
  one.service = service;
  one.name = absl::StrCat(job["ID"].Text(), "-", service);
  for (const cmd::Json& task : ServiceTasksOf(job)) {
    if (task["Name"].Text() != service) continue;
    const cmd::Json config = task["Config"];
    one.image = config["image"].Text();
    std::vector<std::string> words = {cmd::Joined(config["entrypoint"], " "),
                                      config["command"].Text(),
                                      cmd::Joined(config["args"], " ")};
    std::erase(words, "");
    one.command = absl::StrJoin(words, " ");
  }
  return one;
}

// Fills in what the allocation says about the task of `one.service`.
void DescribeContainer(const cmd::Json& allocation, ListedContainer& one) {
  const cmd::Json task = allocation["TaskStates"][one.service];
  const std::optional<int> code = ExitCodeOfTask(task);
  const absl::Time now = absl::Now();
  const auto set = [&one](const char* state, std::string status) {
    one.state = state;
    one.status = std::move(status);
  };
  one.id = allocation["ID"].Text();
  one.node = allocation["NodeName"].Text();
  one.created = cmd::TimeOf(allocation["CreateTime"]);
  if (allocation["NodeDown"].IsTrue() ||
      allocation["ClientStatus"].Text() == "lost")
    return set("unknown", "Its node is down");
  if (task["State"].Text() == "running") {
    return set("running",
               "Up " + cmd::Roughly(now - cmd::TimeOf(task["StartedAt"])));
  }
  const bool has_ended =
      jobs::cli::HasEnded(allocation) || task["State"].Text() == "dead";
  if (!has_ended && !code) return set("created", "Created");
  one.exit_code = code.value_or(task["Failed"].IsTrue() ? 128 : 0);
  if (!has_ended)
    return set("restarting", absl::StrCat("Restarting (", *code, ")"));
  set("exited",
      absl::StrCat(jobs::cli::IsWanted(allocation) ? "Exited (" : "Stopped (",
                   one.exit_code, ") ", cmd::Ago(task["FinishedAt"], now)));
}

// Returns true if `start` would bring back the allocation of a stopped group.
bool IsStoppedReplica(const jobs::Group& group, const cmd::Json& allocation) {
  const std::string name = allocation["Name"].Text();
  const size_t open = name.rfind('[') + 1;
  uint32_t slot = 0;
  return !jobs::cli::IsCanary(allocation) &&
         absl::SimpleAtoi(name.substr(open, name.size() - open - 1), &slot) &&
         slot < jobs::CountBeforeStop(group).value_or(0);
}

class ContainerLister {
 public:
  ContainerLister(jobs::cli::JobClient& client, const DeployedStack& stack,
                  bool with_old_runs)
      : client_(client), stack_(stack), with_old_runs_(with_old_runs) {}

  std::optional<std::vector<ListedContainer>> Run() && {
    if (!AddRuns()) return std::nullopt;
    if (!stack_.exists()) return std::move(list_);
    const auto view = ViewStack(client_, stack_.name());
    if (!view) return std::nullopt;
    view_ = *view;
    for (const jobs::Group& group : stack_.job().groups()) {
      for (const jobs::Task& task : group.tasks()) AddService(group, task);
    }
    return std::move(list_);
  }

 private:
  bool AddRuns() {
    const auto entries = ListServiceJobs(client_, stack_.name(), {});
    if (!entries) return false;
    std::map<std::string, std::string> latest;  // Finished run, by schedule.
    for (const cmd::Json& entry : *entries) {
      if (entry["Status"].Text() == "dead")
        latest[entry["ParentID"].Text()] = entry["ID"].Text();
    }
    for (const cmd::Json& entry : *entries) {
      const std::string id = entry["ID"].Text();
      const std::string service = entry["Meta"][kServiceMeta].Text();
      if (entry["Status"].Text() == "dead" &&
          (!entry["Meta"][kRemovedMeta].IsNull() ||
           (!with_old_runs_ && latest[entry["ParentID"].Text()] != id)))
        continue;
      const auto job = client_.GetIfAny(jobs::cli::PathOf("job", id));
      const auto all =
          job ? client_.GetIfAny(jobs::cli::PathOf("job", id, "/allocations"))
              : std::nullopt;
      if (!all) return false;
      if (entry["Periodic"].IsTrue()) {
        schedules_[service] = *job;
      } else if (!all->Items().empty() || entry["Status"].Text() != "dead") {
        AddRun(entry, *job, *all);
      }
    }
    return true;
  }

  void AddRun(const cmd::Json& entry, const cmd::Json& job,
              const cmd::Json& allocations) {
    ListedContainer& one = list_.emplace_back(
        ContainerOfService(job, entry["Meta"][kServiceMeta].Text()));
    one.name = entry["ID"].Text();
    one.state = "created";
    one.status = "Waiting for a node";
    for (const cmd::Json& newest : jobs::cli::NewestOfEachName(allocations))
      DescribeContainer(newest, one);
    // The IDs of a schedule's runs sort by time.
    if (!entry["ParentID"].Text().empty() && one.state == "exited")
      last_runs_[one.service] = one.status;
  }

  void AddService(const jobs::Group& group, const jobs::Task& task) {
    const size_t before = list_.size();
    for (const cmd::Json& one :
         jobs::cli::NewestOfEachName(view_.allocations)) {
      const bool is_gone = jobs::cli::HasEnded(one) &&
                           (!jobs::cli::IsWanted(one) || group.count() == 0);
      if (one["TaskGroup"].Text() == group.name() &&
          (!is_gone || IsStoppedReplica(group, one)))
        AddReplica(group, task.name(), one);
    }
    // `jaco job stop` leaves the schedules of a stack active.
    const bool is_stopped =
        (jobs::IsStopped(group) || view_.job["Stop"].IsTrue()) &&
        !schedules_.contains(group.name());
    if (list_.size() > before ||
        (group.count() == 0 && !is_stopped && !jobs::IsScheduled(group)))
      return;
    ListedContainer& one =
        list_.emplace_back(ContainerOfService(view_.job, task.name()));
    const cmd::Json awaited = view_.job["WaitingGroups"][group.name()];
    one.state = is_stopped                 ? "exited"
                : jobs::IsScheduled(group) ? "scheduled"
                                           : "created";
    one.status = is_stopped                 ? "Stopped"
                 : jobs::IsScheduled(group) ? DescribeSchedule(group.name())
                 : awaited.IsNull()         ? "Waiting for a node"
                                    : "Waiting for " + cmd::Joined(awaited);
  }

  std::string DescribeSchedule(const std::string& service) {
    const cmd::Json& schedule = schedules_[service];
    if (schedule.IsNull() || schedule["Stop"].IsTrue())
      return "Not scheduled; run `jaco compose up`";
    const std::string next = cmd::Moment(schedule["NextLaunch"]);
    return absl::StrCat(
        next.empty() ? "No next run" : "Next run ", next,
        last_runs_.contains(service) ? "; last: " + last_runs_[service] : "");
  }

  void AddReplica(const jobs::Group& group, const std::string& service,
                  const cmd::Json& allocation) {
    ListedContainer& one = list_.emplace_back(
        ContainerOfService(RevisionOfReplica(allocation), service));
    one.name = ComposeReplicaName(view_.job, service, allocation);
    DescribeContainer(allocation, one);
    if (one.state != "running") return;
    if (service == group.name())
      one.ports.assign(group.ingress_ports().begin(),
                       group.ingress_ports().end());
    if (!jobs::cli::IsWanted(allocation)) {
      one.status += " (stopping)";
      return;
    }
    const std::string health =
        view_.health.OfAllocation(allocation)["health"].Text();
    if (!health.empty() &&
        absl::c_any_of(group.services(), [](const jobs::Service& registration) {
          return !registration.checks().empty();
        })) {
      one.health = health == "failing" ? "unhealthy" : health;
      absl::StrAppend(&one.status, health == "starting" ? " (health: " : " (",
                      one.health, ")");
    }
    if (jobs::cli::IsCanary(allocation)) one.status += " (canary)";
  }

  cmd::Json RevisionOfReplica(const cmd::Json& allocation) {
    const int64_t number = allocation["JobVersion"].Number();
    if (number == view_.job["Version"].Number()) return view_.job;
    if (history_.IsNull())
      history_ = client_.GetIfAllowed(
          jobs::cli::PathOf("job", stack_.name(), "/versions"));
    for (const cmd::Json& version : history_["Versions"].Items()) {
      if (version["Version"].Number() == number) return version;
    }
    return view_.job;
  }

  jobs::cli::JobClient& client_;
  const DeployedStack& stack_;
  const bool with_old_runs_;
  jobs::cli::JobStatusView view_;
  cmd::Json history_;
  // These two are keyed by service.
  std::map<std::string, cmd::Json> schedules_;
  std::map<std::string, std::string> last_runs_;
  std::vector<ListedContainer> list_;
};

}  // namespace

std::optional<std::vector<ListedContainer>> ListContainers(
    jobs::cli::JobClient& client, const DeployedStack& stack,
    bool with_old_runs) {
  return ContainerLister(client, stack, with_old_runs).Run();
}

}  // namespace jaco::compose::cli
