#include "jaco/jobs/cli/restart_command.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/types/span.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/time_argument.h"
#include "jaco/jobs/cli/alloc_commands.h"
#include "jaco/jobs/cli/output/command_deployment.h"
#include "jaco/jobs/cli/output/command_health.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs::cli {
namespace {

struct RestartOptions {
  std::string job;
  std::vector<std::string> groups;
  std::vector<std::string> tasks;
  std::string batch_size = "1";
  std::string batch_wait = "0s";
  std::string batch_timeout = "5m";
  bool all_tasks = false;
  bool reschedule = false;
  bool no_shutdown_delay = false;
  // Scripts for Nomad pass these two to turn off its questions.
  std::string on_error;
  bool yes = false;
};

struct RestartPace {
  size_t BatchSizeFor(size_t total) const {
    return is_percentage ? (total * size + 99) / 100 : size;
  }

  uint32_t size = 0;
  bool is_percentage = false;
  absl::Duration wait;
  absl::Duration timeout;
};

template <typename... Parts>
absl::Status InvalidRestart(const Parts&... parts) {
  return MakeError(ErrorCode::kValidationFailed, absl::StrCat(parts...));
}

absl::Status ReadBatchTime(absl::string_view flag, const std::string& text,
                           absl::Duration& time) {
  if (absl::ParseDuration(cmd::TimeForServer(text), &time) &&
      time >= absl::ZeroDuration())
    return absl::OkStatus();
  return InvalidRestart(flag, " must be a duration such as 30s, not \"", text,
                        "\"");
}

absl::StatusOr<RestartPace> CheckRestartOptions(const RestartOptions& options) {
  if (!options.tasks.empty() && (options.all_tasks || options.reschedule))
    return InvalidRestart("--task excludes --all-tasks and --reschedule");
  if (options.no_shutdown_delay && !options.reschedule)
    return InvalidRestart("--no-shutdown-delay needs --reschedule");
  RestartPace pace;
  absl::string_view size = options.batch_size;
  pace.is_percentage = absl::ConsumeSuffix(&size, "%");
  if (!absl::SimpleAtoi(size, &pace.size) || pace.size == 0) {
    return InvalidRestart(
        "--batch-size must be a positive number or percentage, not \"",
        options.batch_size, "\"");
  }
  absl::Status status =
      ReadBatchTime("--batch-wait", options.batch_wait, pace.wait);
  status.Update(
      ReadBatchTime("--batch-timeout", options.batch_timeout, pace.timeout));
  if (!status.ok()) return status;
  return pace;
}

bool IsSelectedBy(const std::vector<std::string>& names,
                  const std::string& name) {
  return names.empty() || absl::c_linear_search(names, name);
}

// Returns why the options do not fit the job, or an empty string.
std::string WhyNotRestartable(const cmd::Json& job,
                              const RestartOptions& options) {
  if (options.reschedule && job["Type"].Text() == "sysbatch")
    return "a sysbatch job cannot be rescheduled";
  for (const std::string& name : options.groups) {
    if (GroupOf(job, name).IsNull())
      return absl::StrCat("the job has no group \"", name, "\"");
  }
  std::set<std::string> unknown(options.tasks.begin(), options.tasks.end());
  for (const cmd::Json& group : job["TaskGroups"].Items()) {
    if (!IsSelectedBy(options.groups, group["Name"].Text())) continue;
    for (const cmd::Json& task : group["Tasks"].Items())
      unknown.erase(task["Name"].Text());
  }
  if (unknown.empty()) return "";
  return absl::StrCat("no selected group has a task \"", *unknown.begin(),
                      "\"");
}

// Restarts a job's allocations in batches. Methods that return false have
// printed an error.
class BatchedRestart {
 public:
  BatchedRestart(JobClient& client, cmd::Json job,
                 const RestartOptions& options, const RestartPace& pace)
      : client_(client),
        job_(std::move(job)),
        job_id_(job_["ID"].Text()),
        options_(options),
        pace_(pace) {}

  bool Run() {
    if (!Refresh()) return false;
    std::vector<std::string> ids;
    for (const cmd::Json& one : InOrder(allocations_)) {
      if (!SelectedTasksOf(one).empty()) ids.push_back(one["ID"].Text());
    }
    if (ids.empty()) return Fail("no selected task is running");
    const size_t size = pace_.BatchSizeFor(ids.size());
    for (size_t first = 0; first < ids.size(); first += size) {
      if (!(first == 0
                ? Await({})
                : WatchLastBatch(std::max(pace_.wait, MinHealthyTime()))))
        return false;
      if (!RunBatch(absl::MakeConstSpan(ids).subspan(first, size)))
        return false;
    }
    const absl::Duration time = MinHealthyTime();
    if (time > absl::ZeroDuration() && !WatchLastBatch(time)) return false;
    return client_.Say(cmd::Line("Restarted ", CountRestarted(), " of job \"",
                                 job_id_, "\".")) == 0;
  }

 private:
  // An allocation as it was before its restart.
  struct Target {
    cmd::Json before;
    bool was_healthy = false;
  };

  // The health is read last, so that it is not that of an earlier process.
  bool Refresh() {
    const auto all = client_.Get(PathOf("job", job_id_, "/allocations"));
    if (!all) return false;
    allocations_ = *all;
    by_id_.clear();
    for (const cmd::Json& one : all->Items()) by_id_[one["ID"].Text()] = one;
    const auto health =
        client_.Get("/v1/jobs/health?job=" + net::PercentEncode(job_id_));
    if (health) health_ = HealthReport(*health);
    return health.has_value();
  }

  static bool IsLive(const cmd::Json& one) {
    return IsWanted(one) && !HasEnded(one) && !one["NodeDown"].IsTrue();
  }

  bool IsHealthyNow(const cmd::Json& one) const {
    return health_.OfAllocation(one)["health"].Text() == "healthy";
  }

  std::vector<std::string> SelectedTasksOf(const cmd::Json& one) const {
    std::vector<std::string> names;
    if (!IsLive(one) || !IsSelectedBy(options_.groups, one["TaskGroup"].Text()))
      return names;
    for (const auto& [name, task] : one["TaskStates"].Members()) {
      if (task["State"].Text() == "running" &&
          IsSelectedBy(options_.tasks, name))
        names.push_back(name);
    }
    return names;
  }

  // Returns the allocations of the last batch that were healthy before it.
  std::vector<Target> WatchedTargets() const {
    std::vector<Target> targets;
    for (size_t i = batch_begin_; i < restarted_.size(); ++i) {
      if (restarted_[i].was_healthy) targets.push_back(restarted_[i]);
    }
    return targets;
  }

  // Returns the longest min_healthy_time of the watched allocations.
  absl::Duration MinHealthyTime() const {
    int64_t longest_ns = 0;
    for (const Target& target : WatchedTargets()) {
      const cmd::Json group = GroupOf(job_, target.before["TaskGroup"].Text());
      longest_ns =
          std::max(longest_ns, group["Update"]["MinHealthyTime"].Nanoseconds());
    }
    return absl::Nanoseconds(longest_ns);
  }

  // Returns a text that changes whenever a task of the targets starts.
  std::string StartsOf(const std::vector<Target>& targets) {
    std::string starts;
    for (const Target& target : targets) {
      const cmd::Json now = SuccessorOf(target);
      for (const std::string& name : SelectedTasksOf(target.before))
        starts += now["TaskStates"][name]["StartedAt"].Text();
    }
    return starts;
  }

  // Waits until the last batch has been healthy for `time`. A task counts as
  // healthy between its first crashes, so each start also resets the time.
  bool WatchLastBatch(absl::Duration time) {
    const std::vector<Target> targets = WatchedTargets();
    const auto is_unhealthy = [this](const Target& target) {
      const cmd::Json now = SuccessorOf(target);
      return !now.IsNull() && IsLive(now) && !IsHealthyNow(now);
    };
    std::string starts = StartsOf(targets);
    const absl::Time begun = last_unhealthy_ = absl::Now();
    for (PollBackoff backoff(client_.world());; backoff.Pause()) {
      const absl::Time asked = absl::Now();
      if (!Await({})) return false;
      const std::string earlier = std::exchange(starts, StartsOf(targets));
      if (starts != earlier || absl::c_any_of(targets, is_unhealthy)) {
        last_unhealthy_ = absl::Now();
      } else if (asked - last_unhealthy_ >= time) {
        return true;
      }
      if (last_unhealthy_ - begun > pace_.timeout) {
        return Fail(absl::StrCat(
            "the restarted tasks do not keep running and stay healthy for ",
            absl::FormatDuration(time)));
      }
    }
  }

  bool RunBatch(absl::Span<const std::string> ids) {
    batch_begin_ = restarted_.size();
    const auto deployment = client_.Get(PathOf("job", job_id_, "/deployment"));
    if (!deployment) return false;
    if (IsActive(*deployment))
      return Fail("the job has a deployment in progress");
    std::vector<Target> targets;
    for (const std::string& id : ids) {
      const cmd::Json& one = by_id_[id];
      if (SelectedTasksOf(one).empty()) {
        client_.Say(cmd::Line("Skipping ",
                              one.IsNull() ? id : AllocationLabel(one),
                              ", which is not running"));
        continue;
      }
      if (!Request(one)) return false;
      targets.push_back({one, IsHealthyNow(one)});
    }
    return Await(std::move(targets));
  }

  bool Request(const cmd::Json& one) {
    const std::string id = one["ID"].Text();
    client_.Say(cmd::Line(options_.reschedule ? "Replacing " : "Restarting ",
                          AllocationLabel(one)));
    if (options_.reschedule) {
      const char* const stop =
          options_.no_shutdown_delay ? "/stop?no_shutdown_delay=true" : "/stop";
      return client_.Put(PathOf("allocation", id, stop), "").has_value();
    }
    const auto restart = [&](const std::string& task) {
      return client_
          .PutOnce(PathOf("client/allocation", id, "/restart"),
                   RestartRequestBody(task, options_.all_tasks))
          .has_value();
    };
    return options_.tasks.empty()
               ? restart("")
               : absl::c_all_of(SelectedTasksOf(one), restart);
  }

  // Waits until the targets are back and no earlier one is failing, since a
  // task may crash some time after its start.
  bool Await(std::vector<Target> targets) {
    for (PollBackoff backoff(client_.world()); Refresh(); backoff.Pause()) {
      const auto back = absl::c_stable_partition(
          targets, [this](const Target& one) { return !IsBack(one); });
      restarted_.insert(restarted_.end(), back, targets.end());
      targets.erase(back, targets.end());
      const cmd::Json failing = FindNewlyFailing();
      if (targets.empty() && failing.IsNull()) return true;
      last_unhealthy_ = absl::Now();
      if (!failing.IsNull() && !IsLive(failing))
        return Fail(AllocationLabel(failing) + " is no longer running");
      for (const Target& target : targets) {
        const cmd::Json now = SuccessorOf(target);
        if (!now.IsNull() && !IsLive(now))
          return Fail(AllocationLabel(now) + " is no longer running");
      }
      if (backoff.waited() > pace_.timeout) {
        return Fail(absl::StrCat(
            AllocationLabel(targets.empty() ? failing : targets.front().before),
            " has not recovered within the --batch-timeout of ",
            options_.batch_timeout));
      }
    }
    return false;
  }

  // Returns the restarted allocation or its replacement, or a null value.
  cmd::Json SuccessorOf(const Target& target) {
    const cmd::Json& same = by_id_[target.before["ID"].Text()];
    return options_.reschedule ? by_id_[same["NextAllocation"].Text()] : same;
  }

  // Returns true if a replica of a service has exited with 0 by itself.
  bool HasQuit(const cmd::Json& one) const {
    return !job_["Type"].Text().ends_with("batch") && IsWanted(one) &&
           one["ClientStatus"].Text() == "complete";
  }

  // Returns an allocation that was healthy before its restart and now fails or
  // has quit, or a null value.
  cmd::Json FindNewlyFailing() {
    for (const Target& target : restarted_) {
      cmd::Json now = SuccessorOf(target);
      if (target.was_healthy &&
          (now["ClientStatus"].Text() == "failed" || HasQuit(now) ||
           health_.OfAllocation(now)["health"].Text() == "failing"))
        return now;
    }
    return cmd::Json();
  }

  bool IsBack(const Target& target) {
    const cmd::Json now = SuccessorOf(target);
    if (IsWanted(now) && now["ClientStatus"].Text() == "complete") return true;
    if (now.IsNull() || !IsLive(now) ||
        (target.was_healthy && !IsHealthyNow(now)))
      return false;
    if (options_.reschedule) return now["ClientStatus"].Text() == "running";
    return absl::c_all_of(
        SelectedTasksOf(target.before), [&](const std::string& name) {
          const cmd::Json task = now["TaskStates"][name];
          return task["State"].Text() != "pending" &&
                 !task["Failed"].IsTrue() &&
                 task["StartedAt"].Text() !=
                     target.before["TaskStates"][name]["StartedAt"].Text();
        });
  }

  std::string CountRestarted() const {
    return cmd::Counted(static_cast<int64_t>(restarted_.size()), "allocation");
  }

  bool Fail(absl::string_view why) {
    client_.Fail(
        ErrorCode::kConflict,
        absl::StrCat(why, ", so the restart ends after ", CountRestarted(),
                     "; see `jaco job status ", job_id_, "`"));
    return false;
  }

  JobClient& client_;
  const cmd::Json job_;
  const std::string job_id_;
  const RestartOptions& options_;
  const RestartPace pace_;
  cmd::Json allocations_;
  std::map<std::string, cmd::Json> by_id_;
  HealthReport health_;
  std::vector<Target> restarted_;
  size_t batch_begin_ = 0;  // The index of the last batch in `restarted_`.
  // When a restarted allocation was last seen to start or to be unhealthy.
  absl::Time last_unhealthy_;
};

int RestartJob(JobClient& client, const RestartOptions& options) {
  const auto pace = client.Take(CheckRestartOptions(options));
  if (!pace) return 1;
  const auto job = client.FindJob(options.job, /*by_prefix=*/false);
  if (!job) return 1;
  if (const std::string why = WhyNotRestartable(*job, options); !why.empty())
    return client.Fail(ErrorCode::kValidationFailed, why);
  BatchedRestart restart(client, *job, options, *pace);
  return restart.Run() ? 0 : 1;
}

}  // namespace

void AddRestartCommand(cmd::CommandLine& line) {
  const auto options = std::make_shared<RestartOptions>();
  AddNamespaced(line, "job restart",
                "Restart or reschedule the allocations of a job in batches",
                "job restart web --batch-size 25%",
                WithOptions(options, RestartJob))
      .Required("job", &options->job, "Job ID")
      .Each("--group", &options->groups, "Restart only this group (repeatable)")
      .Each("--task", &options->tasks, "Restart only this task (repeatable)")
      .Flag("--all-tasks", &options->all_tasks,
            "Also repeat the completed prestart and poststart tasks")
      .Option("--batch-size", &options->batch_size,
              "Number or percentage of allocations per batch (default: 1)")
      .Option("--batch-wait", &options->batch_wait,
              "Time to watch each batch but the last, if longer than "
              "min_healthy_time")
      .Option("--batch-timeout", &options->batch_timeout,
              "Time for a batch to run and be healthy again (default: 5m)")
      .Flag("--reschedule", &options->reschedule,
            "Replace the allocations instead of restarting them in place")
      .Flag("--no-shutdown-delay", &options->no_shutdown_delay,
            "Skip shutdown_delay; needs --reschedule")
      .Choice("--on-error", &options->on_error, {"fail"},
              "Stop at the first error, as the command always does")
      .Flag("-y,--yes", &options->yes,
            "Ask no questions, which is the default");
}

}  // namespace jaco::jobs::cli
