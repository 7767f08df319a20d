#include "jaco/jobs/cli/output/command_monitor.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_health.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/cli/output/command_rollout.h"

namespace jaco::jobs::cli {
namespace {

// These timeouts are multiples of the time that a command waits for a leader,
// which is normally 10 seconds.
absl::Duration EvaluationWait(const cmd::CliWorld& w) {
  return 6 * w.retry_for;
}
absl::Duration FirstHostWait(const cmd::CliWorld& w) { return w.retry_for / 2; }
absl::Duration StartWait(const cmd::CliWorld& w) { return w.retry_for; }
// Returns a pause long enough for the agent to report a task that fails
// immediately.
absl::Duration SecondLook(const cmd::CliWorld& w) { return w.follow_every / 2; }

// Waits until the evaluation is no longer pending and returns it.
std::optional<cmd::Json> AwaitEvaluation(JobClient& client,
                                         const std::string& id) {
  for (PollBackoff pace(client.world());; pace.Pause()) {
    const auto evaluation = client.Get(PathOf("evaluation", id));
    if (!evaluation) return std::nullopt;
    if ((*evaluation)["Status"].Text() != "pending") return evaluation;
    if (pace.waited() < EvaluationWait(client.world())) continue;
    client.Fail(
        ErrorCode::kTimeout,
        absl::StrCat("evaluation ", id.substr(0, 8),
                     " is still pending; the servers will keep processing it, "
                     "and `jaco job status` shows the outcome"));
    return std::nullopt;
  }
}

bool AnyIsDue(const cmd::Json& evaluations) {
  return std::ranges::any_of(
      evaluations.Items(), [](const cmd::Json& evaluation) {
        return evaluation["Status"].Text() == "pending" &&
               cmd::TimeOf(evaluation["WaitUntil"]) == absl::InfinitePast();
      });
}

// Waits briefly for a node, because the first agent of a new cluster takes a
// moment to register. Returns what is still unplaced.
std::optional<cmd::Json> AwaitFirstHost(JobClient& client,
                                        const std::string& job_id,
                                        cmd::Json unplaced) {
  const auto hosts = HostsIfAllowed(client);
  if (!hosts) return std::nullopt;
  const bool awaited = hosts->Items().empty();
  for (PollBackoff pace(client.world());
       LacksHosts(unplaced) && pace.waited() < FirstHostWait(client.world());
       pace.Pause()) {
    const auto all = client.Get(PathOf("job", job_id, "/evaluations"));
    if (!all) return std::nullopt;
    if (AnyIsDue(*all)) continue;
    unplaced = UnplacedOf(*all);
    // Even if a node already exists, it may have just registered. Give it a
    // moment to unblock the evaluation.
    if (!awaited && pace.waited() > SecondLook(client.world())) break;
  }
  return unplaced;
}

// Returns true if a failing task has run at least once. A task that never
// started has no log.
bool HasLogOfFailure(const cmd::Json& allocation) {
  for (const auto& [name, task] : allocation["TaskStates"].Members()) {
    if (!task["Failed"].IsTrue() && task["State"].Text() != "pending") continue;
    for (const cmd::Json& event : task["Events"].Items()) {
      if (event["Type"].Text() == "Terminated") return true;
    }
  }
  return false;
}

std::string NextAfterFailure(const cmd::Json& job, bool has_log) {
  if (IsComposed(job)) return NextAfterComposeFailure(job);
  const std::string job_id = job["ID"].Text();
  return has_log
             ? cmd::Line("Next: `jaco job logs ", job_id,
                         " --stderr` and `jaco job status ", job_id,
                         "` show details")
             : cmd::Line("Next: `jaco job status ", job_id, "` shows details");
}

std::string PreemptionOf(const cmd::Json& allocation) {
  const auto victims =
      static_cast<int64_t>(allocation["PreemptedAllocations"].Items().size());
  if (victims == 0 || !IsWanted(allocation)) return "";
  return ", which preempts " + cmd::Counted(victims, "allocation");
}

// Prints what has happened to a job's allocations since a change.
class Starts {
 public:
  Starts(JobClient* client, cmd::Json job, const cmd::Json& before,
         WaitScope concern)
      : client_(client),
        job_(std::move(job)),
        terms_(job_),
        outcome_follows_(concern == WaitScope::kOutcome && IsBatch(job_)) {
    for (const cmd::Json& one : before.Items()) before_[one["ID"].Text()] = one;
  }

  // Fetches the job's allocations. Returns false after printing an error.
  bool Look() {
    const auto all = client_->Get(PathOf("job", id(), "/allocations"));
    if (all) all_ = *all;
    return all.has_value();
  }

  void TellPlaces() {
    std::vector<std::string> old_ones, new_ones;
    for (const cmd::Json& one : InOrder(all_)) {
      const absl::string_view change = ChangeOf(one);
      if (change.empty()) continue;
      const bool placed = change == "Placed";
      (placed ? new_ones : old_ones)
          .push_back(cmd::Line(change,
                               placed && IsCanary(one) ? " canary " : " ",
                               terms_.NameReplica(one), PreemptionOf(one)));
      if (placed) told_[one["ID"].Text()] = "";
      changed_ = true;
    }
    client_->Say(cmd::FirstLines(old_ones) + cmd::FirstLines(new_ones));
  }

  // Prints status changes of new allocations. Returns true once all of them are
  // running or have finished.
  bool TellStarts() {
    bool all_known = true;
    for (const cmd::Json& one : InOrder(all_)) {
      const auto told = told_.find(one["ID"].Text());
      if (told == told_.end() || failing_.contains(told->first)) continue;
      const std::string news = StatusTextOf(one);
      all_known = all_known && !news.empty();
      if (news.empty() || std::exchange(told->second, news) == news) continue;
      if (IsLeftToOutcome(one)) continue;
      if (told_.size() <= cmd::kLinesShown ||
          (failing_.contains(told->first) &&
           failing_.size() <= cmd::kLinesShown)) {
        client_->Say(cmd::Line(terms_.NameReplica(one), news));
      }
    }
    return all_known;
  }

  // Records failures that the change did not cause, and prints them unless
  // `silently` is true.
  void TellOtherFailures(bool silently) {
    std::vector<std::string> lines;
    for (const cmd::Json& one : FailingOf(job_, all_)) {
      if (failing_.contains(one["ID"].Text()) || IsLeftToOutcome(one)) continue;
      lines.push_back(cmd::Line(terms_.NameReplica(one), StatusTextOf(one)));
    }
    if (!silently) client_->Say(cmd::FirstLines(lines));
  }

  bool AnyRuns() const {
    return std::ranges::any_of(
        told_, [](const auto& told) { return told.second == kRuns; });
  }
  bool changed() const { return changed_; }
  bool failed() const { return !failing_.empty(); }

  // Prints the final summary.
  void TellRest() {
    int64_t running = 0;
    std::vector<std::string> waiting;
    for (const cmd::Json& one : InOrder(all_)) {
      if (!IsWanted(one) || HasEnded(one)) continue;
      running += one["ClientStatus"].Text() == "running";
      const auto told = told_.find(one["ID"].Text());
      if (told == told_.end() || !told->second.empty()) continue;
      const cmd::Json all =
          waiting.size() < cmd::kLinesShown ? all_ : cmd::Json();
      waiting.push_back(
          cmd::Line(terms_.NameReplica(one), " ", WhyItWaits(one, all)));
    }
    std::string text = cmd::FirstLines(waiting);
    if (told_.size() > cmd::kLinesShown)
      text += cmd::Line("Running: ", running);
    if (changed_) text += UpdateOf(job_, all_);
    if (failed() && !outcome_follows_) text += NextAfterFailure(job_, has_log_);
    client_->Say(text);
  }

  // Prints the summary for a job that is fully placed and whose allocations did
  // not change.
  void TellUnchanged(const JobStatusView& view) {
    all_ = view.allocations;
    const bool ended =
        !all_.Items().empty() && std::ranges::all_of(all_.Items(), HasEnded);
    const bool told_later = std::ranges::any_of(
        FailingOf(job_, all_),
        [this](const cmd::Json& one) { return IsLeftToOutcome(one); });
    client_->Say(cmd::Line(terms_.is_stack() ? "No replica changes."
                                             : "No allocation changes.") +
                 (told_later ? "" : DescribeProblemsOf(view, absl::Now())));
    if (all_.Items().empty() && IsOnEveryHost(job_)) {
      client_->Say(cmd::Line(
          "No eligible node meets the job's datacenters and constraints."));
    }
    if (ended && IsBatch(job_)) {
      client_->Say(cmd::Line("The job has run already. After `jaco job stop ",
                             id(), "` it can run again."));
    }
  }

 private:
  static constexpr absl::string_view kRuns = " is running";

  std::string id() const { return job_["ID"].Text(); }

  bool IsLeftToOutcome(const cmd::Json& one) const {
    return outcome_follows_ && one["ClientStatus"].Text() == "failed";
  }

  absl::string_view ChangeOf(const cmd::Json& now) const {
    const auto before = before_.find(now["ID"].Text());
    if (before == before_.end()) return "Placed";
    const cmd::Json& then = before->second;
    if (!IsWanted(then) || HasEnded(then)) return "";
    if (!IsWanted(now)) return "Stopping";
    const bool updated =
        now["JobVersion"].Number() != then["JobVersion"].Number();
    return updated ? "Updated in place" : "";
  }

  // Returns the rest of a status line for the allocation, or an empty string if
  // it has not started.
  std::string StatusTextOf(const cmd::Json& one) {
    const std::string status = one["ClientStatus"].Text();
    const std::string why = WhyItFails(one);
    if (!why.empty() || status == "failed" || status == "lost") {
      failing_.insert(one["ID"].Text());
      has_log_ = has_log_ || HasLogOfFailure(one);
      return why.empty() ? " is " + status : ": " + why;
    }
    if (status == "pending") return "";
    if (status == "running") return std::string(kRuns);
    return IsWanted(one) ? " is complete" : " was stopped";
  }

  JobClient* const client_;
  const cmd::Json job_;
  const JobTerms terms_;
  // True if AwaitOutcome will run afterwards even if a task fails, and will
  // report that failure.
  const bool outcome_follows_;
  std::map<std::string, cmd::Json> before_;
  cmd::Json all_;
  bool changed_ = false;
  // The last status printed for each new allocation, keyed by ID.
  std::map<std::string, std::string> told_;
  std::set<std::string> failing_;
  bool has_log_ = false;  // True if a failed task has a log.
};

// Waits a limited time for new allocations to start. Returns false after
// printing an error.
bool AwaitStarts(JobClient& client, Starts& starts) {
  for (PollBackoff pace(client.world());
       !starts.TellStarts() && pace.waited() < StartWait(client.world());) {
    pace.Pause();
    if (!starts.Look()) return false;
  }
  if (!starts.AnyRuns()) return true;
  absl::SleepFor(SecondLook(client.world()));
  if (!starts.Look()) return false;
  starts.TellStarts();
  return true;
}

// Returns the number of one-shot allocations of a service job that are done.
int64_t CountCompleted(const JobStatusView& view) {
  return std::ranges::count_if(
      NewestOfEachName(view.allocations), [&view](const cmd::Json& one) {
        return IsWanted(one) && one["ClientStatus"].Text() == "complete" &&
               GroupOf(view.job, one["TaskGroup"].Text())["MayComplete"]
                   .IsTrue();
      });
}

// Returns true if a batch job has finished, or if a service has all its
// allocations, each either completed, or healthy and on the current version.
bool IsThrough(const JobStatusView& view) {
  if (IsBatch(view.job)) return view.job["Status"].Text() == "dead";
  if (AnyIsDue(view.evaluations)) return false;
  if (!view.job["WaitingGroups"].IsNull()) return false;
  int64_t missing = -CountCompleted(view);
  for (const cmd::Json& group : view.job["TaskGroups"].Items()) {
    missing += IsOnEveryHost(view.job) || group["EveryNode"].IsTrue()
                   ? 0
                   : group["Count"].Number();
  }
  for (const cmd::Json& one : view.allocations.Items()) {
    if (HasEnded(one)) continue;
    if (!IsWanted(one) || !IsHealthy(one) ||
        one["JobVersion"].Number() != view.job["Version"].Number()) {
      return false;
    }
    if (!one["EveryNode"].IsTrue()) --missing;
  }
  return missing <= 0;
}

// Prints the outcome and returns the exit code, or nullopt if it is not known
// yet. A batch job has not failed while its tasks are restarting, or while it
// waits for capacity that its own allocations will free.
std::optional<int> TellOutcome(JobClient& client, const JobStatusView& view) {
  const std::string id = view.job["ID"].Text();
  const bool batch = IsBatch(view.job);
  std::vector<cmd::Json> failing = FailingOf(view.job, view.allocations);
  if (batch) std::erase_if(failing, std::not_fn(HasEnded));
  if (!failing.empty()) {
    client.Say(DescribeProblemsOf(view, absl::Now()) +
               NextAfterFailure(view.job,
                                std::ranges::any_of(failing, HasLogOfFailure)));
    return 1;
  }
  if (!batch && !UnplacedOf(view.evaluations).IsNull()) {
    client.Say(DescribeProblemsOf(view, absl::Now()));
    return kExitUnplaced;
  }
  if (!IsThrough(view)) return std::nullopt;
  return batch ? client.Say(cmd::Line("Job \"", id, "\" is complete."))
               : TellJobIsUp(client, id, JobTerms(view.job));
}

// Explains why allocations cannot be placed. Returns false after printing an
// error.
bool ReportNoCapacity(JobClient& client, const cmd::Json& job,
                      const cmd::Json& unplaced, const cmd::Json& before) {
  const auto hosts = HostsIfAllowed(client);
  if (!hosts) return false;
  const std::string id = job["ID"].Text();
  const bool is_update =
      job["Version"].Number() > 0 &&
      std::ranges::any_of(before.Items(), [](const cmd::Json& one) {
        return IsWanted(one) && !HasEnded(one);
      });
  const std::string undo =
      IsComposed(job) ? "jaco rollback " + id
                      : absl::StrCat("jaco job revert ", id, " VERSION");
  client.Say(
      WhyUnplaced(unplaced, job, *hosts) +
      cmd::Line(IsComposed(job) ? "The stack" : "The job",
                " stays registered and will be placed when there is "
                "capacity; ",
                is_update
                    ? absl::StrCat("`", undo, "` undoes the change.")
                    : absl::StrCat("`jaco job stop ", id, "` withdraws it.")));
  return true;
}

}  // namespace

int AwaitOutcome(JobClient& client, const cmd::Json& submitted) {
  const std::string id = submitted["ID"].Text();
  const JobTerms terms(submitted);
  for (PollBackoff pace(client.world());; pace.Pause()) {
    const auto job = client.Get(PathOf("job", id));
    if (!job) return 1;
    if ((*job)["Stop"].IsTrue() || (*job)["JobModifyIndex"].Number() !=
                                       submitted["JobModifyIndex"].Number()) {
      return client.Fail(
          ErrorCode::kConflict,
          absl::StrCat(terms.is_stack() ? "stack \"" : "job \"", id,
                       "\" was changed or stopped while waiting; ",
                       terms.StatusCommand(id), " shows it"));
    }
    const auto view = FetchJobStatusView(client, *job);
    if (!view) return 1;
    if (const auto code = TellOutcome(client, *view)) return *code;
  }
}

int FollowEvaluation(JobClient& client, const std::string& job_id,
                     const std::string& evaluation_id, const cmd::Json& before,
                     WaitScope concern) {
  const auto evaluation = AwaitEvaluation(client, evaluation_id);
  if (!evaluation) return 1;
  std::optional<cmd::Json> unplaced = (*evaluation)["FailedTGAllocs"];
  if (LacksHosts(*unplaced)) {
    unplaced = AwaitFirstHost(client, job_id, *unplaced);
  }
  const auto job = unplaced ? client.Get(PathOf("job", job_id)) : std::nullopt;
  if (!job) return 1;
  Starts starts(&client, *job, before, concern);
  if (!starts.Look()) return 1;
  starts.TellPlaces();
  const bool placed = unplaced->Members().empty();
  const std::string deployment = (*evaluation)["DeploymentID"].Text();
  if (placed && !deployment.empty() && concern != WaitScope::kNewAllocations) {
    return FollowDeployment(client, deployment);
  }
  if (!AwaitStarts(client, starts)) return 1;
  const bool unchanged = placed && !starts.changed();
  if (unchanged) {
    const auto view = FetchJobStatusView(client, *job);
    if (!view) return 1;
    starts.TellUnchanged(*view);
    if (concern != WaitScope::kNewAllocations && HasFailedDeployment(*view))
      return 1;
  }
  if (concern != WaitScope::kNewAllocations)
    starts.TellOtherFailures(unchanged);
  starts.TellRest();
  if (!placed && !ReportNoCapacity(client, *job, *unplaced, before)) return 1;
  const int code = !placed ? kExitUnplaced : starts.failed() ? 1 : 0;
  const bool waits =
      concern == WaitScope::kOutcome && (code == 0 || IsBatch(*job));
  return waits ? AwaitOutcome(client, *job) : code;
}

int FollowStop(JobClient& client, const std::string& job_id) {
  std::optional<std::set<std::string>> awaited;
  bool told = false;
  const JobTerms terms(client.GetIfAllowed(PathOf("job", job_id)));
  for (PollBackoff pace(client.world());; pace.Pause()) {
    const auto all = client.GetIfAny(PathOf("job", job_id, "/allocations"));
    if (!all) return 1;
    // Ignore allocations that appear later. They belong to a new run of the
    // job.
    std::set<std::string> left;
    std::vector<std::string> lines;
    for (const cmd::Json& one : InOrder(*all)) {
      const std::string id = one["ID"].Text();
      if (HasEnded(one) || (awaited && !awaited->contains(id))) continue;
      left.insert(id);
      lines.push_back(cmd::Line("Waiting for the tasks to exit in ",
                                terms.NameReplica(one)));
    }
    if (left.empty()) return 0;
    awaited = std::move(left);
    if (pace.waited() > client.world().follow_every &&
        !std::exchange(told, true)) {
      client.Say(cmd::FirstLines(lines));
    }
  }
}

}  // namespace jaco::jobs::cli
