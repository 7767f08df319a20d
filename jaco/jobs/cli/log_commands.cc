#include "jaco/jobs/cli/log_commands.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/jobs/cli/log_flags.h"
#include "jaco/jobs/cli/output/command_log.h"
#include "jaco/jobs/cli/output/command_parent.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {
namespace {

struct LogOptions {
  std::string id;  // The ID of the job or allocation.
  std::string task;
  LogFlags flags;
  TaskLog::Options log;
  bool both_streams = false;
};

void PauseBetweenReads(const cmd::CliWorld& world) {
  absl::SleepFor(world.follow_every / 2);
}

// Returns the task names of one group, or of all groups if `group` is empty.
std::set<std::string> TasksOf(const cmd::Json& job, const std::string& group) {
  std::set<std::string> names;
  for (const cmd::Json& one : job["TaskGroups"].Items()) {
    if (!group.empty() && one["Name"].Text() != group) continue;
    for (const cmd::Json& task : one["Tasks"].Items()) {
      names.insert(task["Name"].Text());
    }
  }
  return names;
}

int FailForTask(JobClient& client, const std::string& task,
                const std::set<std::string>& tasks) {
  const std::string all = cmd::ShowBytes(absl::StrJoin(tasks, ", "));
  if (task.empty()) {
    return client.Fail(ErrorCode::kValidationFailed,
                       "name one of the tasks: " + all);
  }
  return client.Fail(
      ErrorCode::kNotFound,
      absl::StrCat("there is no task \"", task, "\"; the tasks are: ", all));
}

// Returns true if the error may be temporary.
bool IsRetryable(const cmd::CliSession::Outcome& outcome) {
  return outcome.unreachable || HasCode(outcome, ErrorCode::kPeerUnreachable) ||
         HasCode(outcome, ErrorCode::kTimeout) ||
         HasCode(outcome, ErrorCode::kRateLimited);
}

// Reads the task's state before its log, so that the final read gets the
// complete log.
int PrintAllocationLog(JobClient& client, const LogOptions& options) {
  auto one = client.FindAllocation(options.id);
  if (!one) return 1;
  const auto tasks = TasksOf((*one)["Job"], (*one)["TaskGroup"].Text());
  const std::string task =
      options.task.empty() && tasks.size() == 1 ? *tasks.begin() : options.task;
  if (!tasks.contains(task)) return FailForTask(client, task, tasks);
  if (options.flags.follow) cmd::EndWellWhenInterrupted();
  const std::string id = (*one)["ID"].Text();
  TaskLog log(id, task, options.log);
  for (bool told = false; one; one = client.Get(PathOf("allocation", id))) {
    const cmd::Json state = (*one)["TaskStates"][task];
    const bool last = !options.flags.follow || HasEnded(*one) ||
                      state["State"].Text() == "dead";
    // The agent may not know the allocation yet.
    const bool unborn = state.IsNull() && !HasEnded(*one);
    const auto outcome =
        unborn ? cmd::CliSession::Outcome() : log.Print(client);
    if (outcome.error && (last || !IsRetryable(outcome))) {
      return client.Fail(*outcome.error);
    }
    if (last || !client.world().out->good()) return 0;
    if (outcome.error && !told) {
      client.session().Tell(cmd::Line(outcome.error->message, ", retrying"));
    }
    told = outcome.error.has_value();
    PauseBetweenReads(client.world());
  }
  return 1;
}

// Returns the allocations that should run or are still running. If none should
// run, returns the newest of each name.
std::vector<cmd::Json> CurrentOf(const cmd::Json& allocations) {
  std::vector<cmd::Json> newest = NewestOfEachName(allocations);
  std::set<std::string> wanted;
  for (const cmd::Json& one : newest) {
    if (IsWanted(one)) wanted.insert(one["ID"].Text());
  }
  std::vector<cmd::Json> current = InOrder(allocations);
  std::erase_if(current, [&](const cmd::Json& one) {
    return HasEnded(one) && !wanted.contains(one["ID"].Text());
  });
  return wanted.empty() ? newest : current;
}

std::string LabelOfTaskLog(const cmd::Json& allocation,
                           const std::string& task) {
  const bool is_alone = allocation["TaskStates"].Members().size() == 1;
  return absl::StrCat("[", allocation["Name"].Text(),
                      is_alone ? "" : "/" + task, "@",
                      allocation["NodeName"].Text(), "] ");
}

int RunJobLogs(JobClient& client, const LogOptions& options) {
  auto view = client.Take(LogViewOf(options.flags, absl::Now()));
  const auto job = view ? client.FindJob(options.id) : std::nullopt;
  if (!job) return 1;
  if (!options.both_streams)
    view->filter.only = options.log.is_stderr ? "stderr" : "stdout";
  // Scripts may rely on the order that the command had before it knew times.
  view->by_allocation = !options.both_streams && !view->timestamps &&
                        !view->filter.since && !view->filter.until;
  return PrintJobLogs(client, *job, options.task, *view);
}

}  // namespace

int PrintJobLogs(JobClient& client, const cmd::Json& job,
                 const std::string& task, const LogView& view) {
  const std::string id = job["ID"].Text();
  if (IsParent(job)) {
    return client.Fail(
        ErrorCode::kValidationFailed,
        absl::StrCat(
            "only the children of this job have logs; `jaco job status ", id,
            "` lists them"));
  }
  const auto tasks = TasksOf(job, "");
  if (!task.empty() && !tasks.contains(task))
    return FailForTask(client, task, tasks);
  if (view.follow) cmd::EndWellWhenInterrupted();
  LogFollower logs(&client, view,
                   [&task](const cmd::Json& one, const std::string& name) {
                     return task.empty() || name == task
                                ? std::optional(LabelOfTaskLog(one, name))
                                : std::nullopt;
                   });
  for (std::optional state = job;; state = client.GetIfAny(PathOf("job", id))) {
    const auto all = state ? client.GetIfAny(PathOf("job", id, "/allocations"))
                           : std::nullopt;
    if (!all) return 1;
    const bool ended =
        state->IsNull() || ((*state)["Status"].Text() == "dead" &&
                            std::ranges::all_of(all->Items(), HasEnded));
    if (!logs.Round(CurrentOf(*all), *all, ended)) break;
    PauseBetweenReads(client.world());
  }
  if (!logs.found()) {
    client.session().Tell(cmd::Line("No task of job \"", id,
                                    "\" has started; `jaco job status ", id,
                                    "` says why."));
  }
  return logs.failed() ? 1 : 0;
}

void AddLogCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<LogOptions>();
  const char* const follow_help = "Follow the logs until the tasks have exited";
  const char* const stderr_help =
      "Print standard error instead of standard output";
  WithLogFlags(
      AddNamespaced(line, "job logs", "Print the logs of all tasks of a job",
                    "job logs web --follow --tail 10",
                    WithOptions(options, RunJobLogs)),
      &options->flags, follow_help)
      .Required("job", &options->id, "Job ID or ID prefix")
      .Option("--task", &options->task,
              "Print only the logs of tasks with this name")
      .Flag("--stderr", &options->log.is_stderr, stderr_help)
      .Flag("--both", &options->both_streams,
            "Print standard output and standard error, in the order of time");
  AddNamespaced(line, "alloc logs", "Print the log of one task, byte for byte",
                "alloc logs 90fc1dfe --stderr",
                WithOptions(options, PrintAllocationLog))
      .Required("id", &options->id, "Allocation ID or ID prefix")
      .Option("task", &options->task,
              "Task name, required if the allocation has several tasks")
      .Flag("-f,--follow", &options->flags.follow, follow_help)
      .Flag("--stderr", &options->log.is_stderr, stderr_help)
      .Option("-n,--tail", &options->log.tail,
              "Start with this many lines from the end of each log");
}

}  // namespace jaco::jobs::cli
