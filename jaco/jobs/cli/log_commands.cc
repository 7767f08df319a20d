#include "jaco/jobs/cli/log_commands.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/jobs/cli/output/command_log.h"
#include "jaco/jobs/cli/output/command_parent.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {
namespace {

// Limits the allocations followed at once, because each log needs one request
// per round.
constexpr size_t kLoggedAllocationsMax = 256;

struct LogOptions {
  std::string id;  // The ID of the job or allocation.
  std::string task;
  bool follow = false;
  TaskLog::Options log;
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
  if (options.follow) cmd::EndWellWhenInterrupted();
  const std::string id = (*one)["ID"].Text();
  TaskLog log(id, task, options.log);
  for (bool told = false; one; one = client.Get(PathOf("allocation", id))) {
    const cmd::Json state = (*one)["TaskStates"][task];
    const bool last =
        !options.follow || HasEnded(*one) || state["State"].Text() == "dead";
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

// Prints the logs of a job's allocations as they start and stop.
class JobLogs {
 public:
  JobLogs(JobClient* client, const LogOptions* options)
      : client_(client), options_(options) {}

  // Prints new output from all logs. `allocations` are the job's allocations.
  void Round(const cmd::Json& allocations) {
    for (const cmd::Json& one : CurrentOf(allocations)) Adopt(one);
    if (!std::exchange(begun_, true)) {
      for (const cmd::Json& one : allocations.Items()) {
        if (HasEnded(one)) seen_.insert(one["ID"].Text());
      }
    }
    for (const cmd::Json& one : InOrder(allocations)) {
      // Open the logs of finished allocations too, because an allocation may
      // have started and finished since the last round.
      Adopt(one);
      const auto logs = open_.find(one["ID"].Text());
      if (logs == open_.end()) continue;
      const bool last = !options_->follow || HasEnded(one);
      PrintAll(one, last, &logs->second);
      if (last) open_.erase(logs);
    }
  }

  bool failed() const { return failed_; }
  bool found() const { return found_; }

 private:
  using Logs = std::map<std::string, TaskLog>;  // Keyed by task name.

  void Adopt(const cmd::Json& one) {
    const std::string id = one["ID"].Text();
    const auto tasks = one["TaskStates"].Members();
    if (tasks.empty() || seen_.contains(id)) return;
    if (open_.size() == kLoggedAllocationsMax) return TellOfLimit();
    seen_.insert(id);
    TaskLog::Options options = options_->log;
    if (begun_) options.tail.reset();
    for (const auto& [task, state] : tasks) {
      if (!options_->task.empty() && task != options_->task) continue;
      const std::string label = absl::StrCat("[", one["Name"].Text(),
                                             tasks.size() > 1 ? "/" + task : "",
                                             "@", one["NodeName"].Text(), "] ");
      open_[id].try_emplace(task, id, task, options, cmd::ShowBytes(label));
      found_ = true;
    }
  }

  void TellOfLimit() {
    failed_ = true;
    if (std::exchange(told_of_limit_, true)) return;
    client_->session().Tell(
        cmd::Line("Warning: only ", kLoggedAllocationsMax,
                  " allocations are read at a time; `jaco alloc "
                  "logs ID` reads any other"));
  }

  void PrintAll(const cmd::Json& one, bool last, Logs* logs) {
    // Skip an unresponsive node, because each request to it takes seconds to
    // time out.
    Silence& silence = silences_[one["NodeID"].Text()];
    for (auto& [task, log] : *logs) {
      const bool asked = absl::Now() >= silence.until;
      cmd::CliSession::Outcome outcome;
      if (asked) outcome = log.Print(*client_);
      if (HasCode(outcome, ErrorCode::kPeerUnreachable)) {
        silence = {options_->follow ? absl::Now() + client_->world().retry_for
                                    : absl::InfiniteFuture(),
                   *outcome.error};
      }
      if (!asked) outcome.error = silence.error;
      if (last) log.Finish(*client_);
      if (outcome.error) TellOfError(one, *outcome.error, last);
    }
  }

  void TellOfError(const cmd::Json& one, const net::ApiError& error,
                   bool last) {
    failed_ = failed_ || last;
    if (!told_.insert(one["ID"].Text()).second) return;
    client_->session().Tell(cmd::Line("Warning: no log of ",
                                      AllocationLabel(one), ": ", error.message,
                                      last ? "" : ", retrying"));
  }

  struct Silence {
    absl::Time until = absl::InfinitePast();
    net::ApiError error;
  };

  JobClient* const client_;
  const LogOptions* const options_;
  std::map<std::string, Logs> open_;  // Keyed by allocation ID.
  std::set<std::string> seen_, told_;
  // Maps the ID of an unresponsive node to its error and the time to retry.
  std::map<std::string, Silence> silences_;
  bool begun_ = false;
  bool found_ = false;
  bool failed_ = false;
  bool told_of_limit_ = false;
};

int PrintJobLogs(JobClient& client, const LogOptions& options) {
  auto job = client.FindJob(options.id);
  if (!job) return 1;
  if (IsParent(*job)) {
    return client.Fail(
        ErrorCode::kValidationFailed,
        absl::StrCat(
            "only the children of this job have logs; `jaco job status ",
            (*job)["ID"].Text(), "` lists them"));
  }
  const auto tasks = TasksOf(*job, "");
  if (!options.task.empty() && !tasks.contains(options.task)) {
    return FailForTask(client, options.task, tasks);
  }
  if (options.follow) cmd::EndWellWhenInterrupted();
  const std::string id = (*job)["ID"].Text();
  JobLogs logs(&client, &options);
  for (; job; job = client.GetIfAny(PathOf("job", id))) {
    const auto all = client.GetIfAny(PathOf("job", id, "/allocations"));
    if (!all) return 1;
    logs.Round(*all);
    const bool ended =
        job->IsNull() || ((*job)["Status"].Text() == "dead" &&
                          std::ranges::all_of(all->Items(), HasEnded));
    if (!options.follow || ended || !client.world().out->good()) break;
    PauseBetweenReads(client.world());
  }
  if (job && !logs.found()) {
    client.session().Tell(cmd::Line("No task of job \"", id,
                                    "\" has started; `jaco job status ", id,
                                    "` says why."));
  }
  return !job || logs.failed() ? 1 : 0;
}

void AddLogOptions(cmd::Command command, LogOptions* options) {
  command
      .Flag("-f,--follow", &options->follow,
            "Follow the logs until the tasks have exited")
      .Flag("--stderr", &options->log.is_stderr,
            "Print standard error instead of standard output")
      .Option("-n,--tail", &options->log.tail,
              "Start with this many lines from the end of each log");
}

}  // namespace

void AddLogCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<LogOptions>();
  AddLogOptions(
      AddNamespaced(line, "job logs", "Print the logs of all tasks of a job",
                    "job logs web --follow --tail 10",
                    [options](JobClient& client) {
                      return PrintJobLogs(client, *options);
                    })
          .Required("job", &options->id, "Job ID or ID prefix")
          .Option("--task", &options->task,
                  "Print only the logs of tasks with this name"),
      options.get());
  AddLogOptions(
      AddNamespaced(line, "alloc logs",
                    "Print the log of one task, byte for byte",
                    "alloc logs 90fc1dfe --stderr",
                    [options](JobClient& client) {
                      return PrintAllocationLog(client, *options);
                    })
          .Required("id", &options->id, "Allocation ID or ID prefix")
          .Option("task", &options->task,
                  "Task name, required if the allocation has several tasks"),
      options.get());
}

}  // namespace jaco::jobs::cli
