#include "jaco/compose/cli/stack_logs.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/compose/cli/project_command.h"
#include "jaco/compose/cli/replica_selection.h"
#include "jaco/compose/cli/services/deployed_stack.h"
#include "jaco/compose/cli/services/scheduled_runs.h"
#include "jaco/compose/cli/stack_namespace.h"
#include "jaco/compose/cli/task_target.h"
#include "jaco/jobs/cli/log_commands.h"
#include "jaco/jobs/cli/log_flags.h"
#include "jaco/jobs/cli/output/command_problems.h"

namespace jaco::compose::cli {
namespace {

// Returns the allocations of the replicas. Of a stopped service, these are the
// last ones that it had.
std::vector<cmd::Json> LoggedReplicasOf(const cmd::Json& job,
                                        const cmd::Json& allocations) {
  std::vector<cmd::Json> replicas = ReplicasOf(job, allocations, {});
  std::set<std::string> active;
  for (const cmd::Json& one : replicas) active.insert(one["TaskGroup"].Text());
  for (const cmd::Json& one : jobs::cli::NewestOfEachName(allocations)) {
    const std::string group = one["TaskGroup"].Text();
    if (!active.contains(group) && !jobs::cli::GroupOf(job, group).IsNull())
      replicas.push_back(one);
  }
  return replicas;
}

// Returns a JSON array with the items of `array`, followed by `more`.
cmd::Json WithItems(const cmd::Json& array,
                    const std::vector<cmd::Json>& more) {
  if (more.empty()) return array;
  std::vector<std::string> items;
  for (const cmd::Json& one : array.Items()) items.push_back(one.Serialize());
  for (const cmd::Json& one : more) items.push_back(one.Serialize());
  return cmd::Json::Parse(absl::StrCat("[", absl::StrJoin(items, ","), "]"))
      .value_or(array);
}

// Adds the allocations in which the replicas' containers ran before a stop.
bool AddEarlierRuns(jobs::cli::JobClient& client,
                    const std::vector<cmd::Json>& replicas,
                    const cmd::Json& allocations,
                    jobs::cli::LogFollower& logs) {
  const auto place_of = [](const cmd::Json& one) {
    return std::pair(one["Name"].Text(), one["NodeID"].Text());
  };
  std::map<std::pair<std::string, std::string>, int> counts;
  for (const cmd::Json& one : allocations.Items()) ++counts[place_of(one)];
  for (const cmd::Json& one : replicas) {
    if (counts[place_of(one)] < 2) continue;
    const auto whole =
        client.GetIfAny(jobs::cli::PathOf("allocation", one["ID"].Text()));
    if (!whole) return false;
    for (const cmd::Json& id : (*whole)["EarlierRuns"].Items())
      logs.AddOptional(id.Text());
  }
  return true;
}

// Selects logs and gives them their prefixes.
struct StackLogLabels {
  // Returns Compose's name for a replica, which counts from 1, or nullopt if it
  // is not selected.
  std::optional<std::string> NameOf(const cmd::Json& one,
                                    const std::string& service) const {
    if ((!services.empty() && !services.contains(service)) ||
        (index != 0 && index != ComposeReplicaNumber(job, one).value_or(1)))
      return std::nullopt;
    return ComposeReplicaName(job, service, one);
  }

  void FitTo(const std::vector<cmd::Json>& replicas) {
    for (const cmd::Json& one : replicas) {
      for (const std::string& service : ReplicaSelection().ServicesIn(job, one))
        width = std::max(width, NameOf(one, service).value_or("").size());
    }
  }

  std::optional<std::string> LabelOf(const cmd::Json& one,
                                     const std::string& service) const {
    auto name = NameOf(one, service);
    if (!name) return std::nullopt;
    if (!as_compose) {
      return absl::StrCat("[", ReplicaName(job, service, one), "@",
                          one["NodeName"].Text(), "] ");
    }
    name->resize(std::max(width, name->size()), ' ');
    return *name + "  | ";
  }

  cmd::Json job;
  std::set<std::string> services = {};  // Empty selects all services.
  uint64_t index = 0;                   // 0 selects all replicas.
  bool as_compose = true;
  size_t width = 0;
};

int FollowStackLogs(jobs::cli::JobClient& client, StackLogLabels labels,
                    const jobs::cli::LogView& view,
                    const std::function<bool(const cmd::Json&)>& should_stop) {
  const std::string id = labels.job["ID"].Text();
  jobs::cli::LogFollower logs(
      &client, view, [&labels](const cmd::Json& one, const std::string& task) {
        return labels.LabelOf(one, task);
      });
  ScheduledRuns schedules(&client, labels.job);
  // `up` shows only the new run, and --tail would count in each run.
  bool lacks_earlier = !should_stop && !view.filter.tail;
  for (;; absl::SleepFor(client.world().follow_every / 2)) {
    const auto all =
        client.GetIfAny(jobs::cli::PathOf("job", id, "/allocations"));
    const auto runs = all ? schedules.Allocations() : std::nullopt;
    if (!runs) return 1;
    bool is_last = should_stop && should_stop(*all);
    if (view.follow && std::ranges::all_of(all->Items(), jobs::cli::HasEnded)) {
      const auto job = client.GetIfAny(jobs::cli::PathOf("job", id));
      if (!job) return 1;
      is_last = is_last || job->IsNull();
    }
    std::vector<cmd::Json> replicas = LoggedReplicasOf(labels.job, *all);
    if (std::exchange(lacks_earlier, false) &&
        !AddEarlierRuns(client, replicas, *all, logs))
      return 1;
    for (const cmd::Json& run : *runs) {
      if (labels.services.empty() && jobs::cli::HasEnded(run))
        logs.AddOptional(run["ID"].Text());
      replicas.push_back(run);
    }
    labels.FitTo(replicas);
    if (!logs.Round(replicas, WithItems(*all, *runs), is_last)) break;
  }
  if (!logs.found()) {
    client.session().Tell(
        cmd::Line("No replica has started; `jaco status ", id, "` says why."));
  }
  return logs.failed() ? 1 : 0;
}

struct LogsArguments {
  std::string target;
  std::vector<std::string> services;
  uint64_t index = 0;
  jobs::cli::LogFlags flags;
};

int RunLogs(jobs::cli::JobClient& client, const LogsArguments& arguments) {
  const auto view = client.Take(LogViewOf(arguments.flags, absl::Now()));
  const auto target =
      view ? FindTaskTarget(client, arguments.target, /*prefers_service=*/false)
           : std::nullopt;
  if (!target) return 1;
  if (!jobs::cli::IsComposed(target->job))
    return jobs::cli::PrintJobLogs(client, target->job, target->task, *view);
  if (view->follow) cmd::EndWellWhenInterrupted();
  StackLogLabels labels = {.job = target->job, .as_compose = false};
  if (!target->task.empty()) labels.services = {target->task};
  return FollowStackLogs(client, std::move(labels), *view, nullptr);
}

int RunProjectLogs(jobs::cli::JobClient& client, const ComposeFiles& files,
                   const LogsArguments& arguments) {
  const auto view = client.Take(LogViewOf(arguments.flags, absl::Now()));
  const auto stack = view ? DeployedStack::Find(client, files) : std::nullopt;
  if (!stack || !stack->Select(files, arguments.services)) return 1;
  if (arguments.index != 0 && arguments.services.size() != 1) {
    return client.Fail(ErrorCode::kValidationFailed,
                       "--index requires exactly one service");
  }
  // Scripts print the logs while they clean up after a failed `up`.
  if (!stack->exists()) {
    return client.session().Tell(
        cmd::Line("The project \"", stack->name(), "\" is not deployed."));
  }
  StackLogLabels labels = {
      .job = stack->json(),
      .services = {arguments.services.begin(), arguments.services.end()},
      .index = arguments.index};
  if (view->follow) cmd::EndWellWhenInterrupted();
  return FollowStackLogs(client, std::move(labels), *view, nullptr);
}

}  // namespace

int PrintStackLogs(jobs::cli::JobClient& client,
                   const StackLogOptions& options) {
  const auto job = FindComposed(client, options.stack);
  if (!job) return 1;
  return FollowStackLogs(
      client, {.job = *job, .services = options.services},
      {.filter = {.tail = options.tail, .since = options.since},
       .follow = options.follow,
       .timestamps = options.timestamps,
       .prefix = options.prefix,
       .color = options.color},
      options.should_stop);
}

void AddStackLogCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<LogsArguments>();
  jobs::cli::WithLogFlags(
      AddStackCommand(line, "logs", "Print the logs of a stack or a job",
                      "logs shop/web --follow --since 10m",
                      jobs::cli::WithOptions(options, RunLogs),
                      StackIn(&options->target)),
      &options->flags,
      "Follow the logs until the stack is deleted or the job has finished")
      .Option(
          "service", &options->target,
          "STACK, STACK/SERVICE, JOB, JOB/TASK, or a SERVICE of the project "
          "in the working directory (default: that project)");
  jobs::cli::WithLogFlags(
      AddProjectCommand(line, "logs", "Print the logs of the services",
                        "compose logs --follow --since 10m web",
                        InProject(options, RunProjectLogs)),
      &options->flags, "Follow the logs until the stack is deleted")
      .Option("--index", &options->index, "Replica number, counted from 1")
      .Words("services", &options->services, "Service names (default: all)");
}

}  // namespace jaco::compose::cli
