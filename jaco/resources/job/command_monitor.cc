#include "jaco/resources/job/command_monitor.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/resources/job/command_rollout.h"
#include "jaco/resources/job/command_trouble.h"
#include "jaco/resources/job/command_words.h"

namespace jaco::cmd {
namespace {

// The limits of the waits, from the 10 s that a command waits for a leader.
absl::Duration EvaluationWait(const CliWorld& w) { return 6 * w.retry_for; }
absl::Duration FirstHostWait(const CliWorld& w) { return w.retry_for / 2; }
absl::Duration StartWait(const CliWorld& w) { return w.retry_for; }
// A task that fails at once has been reported by then.
absl::Duration SecondLook(const CliWorld& w) { return w.follow_every / 2; }

// The evaluation, once it is through.
std::optional<Json> AwaitEvaluation(JobClient& client, const std::string& id) {
  for (Pace pace(client.world());; pace.Pause()) {
    const auto evaluation = client.Get(PathOf("evaluation", id));
    if (!evaluation) return std::nullopt;
    if ((*evaluation)["Status"].Text() != "pending") return evaluation;
    if (pace.waited() < EvaluationWait(client.world())) continue;
    client.Fail(ErrorCode::kTimeout,
                absl::StrCat("evaluation ", id.substr(0, 8),
                             " is still pending; the servers go on with it, "
                             "and `jaco job status` shows the outcome"));
    return std::nullopt;
  }
}

bool AnyIsDue(const Json& evaluations) {
  return std::ranges::any_of(evaluations.Items(), [](const Json& evaluation) {
    return evaluation["Status"].Text() == "pending" &&
           TimeOf(evaluation["WaitUntil"]) == absl::InfinitePast();
  });
}

// The agent of a new cluster takes a moment to register.
std::optional<Json> AwaitFirstHost(JobClient& client, const std::string& job_id,
                                   Json unplaced) {
  const auto hosts = client.Hosts();
  if (!hosts) return std::nullopt;
  const bool awaited = hosts->Items().empty();
  for (Pace pace(client.world());
       LacksHosts(unplaced) && pace.waited() < FirstHostWait(client.world());
       pace.Pause()) {
    const auto all = client.Get(PathOf("job", job_id, "/evaluations"));
    if (!all) return std::nullopt;
    if (AnyIsDue(*all)) continue;
    unplaced = UnplacedOf(*all);
    // A host that has just come takes a moment to unblock the evaluation.
    if (!awaited && pace.waited() > SecondLook(client.world())) break;
  }
  return unplaced;
}

// A task that never started has written nothing.
bool HasLogOfFailure(const Json& allocation) {
  for (const auto& [name, task] : allocation["TaskStates"].Members()) {
    if (!task["Failed"].IsTrue() && task["State"].Text() != "pending") continue;
    for (const Json& event : task["Events"].Items()) {
      if (event["Type"].Text() == "Terminated") return true;
    }
  }
  return false;
}

std::string NextAfterFailure(const std::string& job_id, bool has_log) {
  return has_log
             ? Line("Next: `jaco job logs ", job_id,
                    " --stderr` and `jaco job status ", job_id, "` say more")
             : Line("Next: `jaco job status ", job_id, "` says more");
}

std::string PreemptionOf(const Json& allocation) {
  const auto victims =
      static_cast<int64_t>(allocation["PreemptedAllocations"].Items().size());
  if (victims == 0 || !IsWanted(allocation)) return "";
  return ", which preempts " + Counted(victims, "allocation");
}

// Says what has become of the allocations of a job since a change.
class Starts {
 public:
  Starts(JobClient* client, Json job, const Json& before, Concern concern)
      : client_(client),
        job_(std::move(job)),
        outcome_follows_(concern == Concern::kOutcome && IsBatch(job_)) {
    for (const Json& one : before.Items()) before_[one["ID"].Text()] = one;
  }

  // False after an error.
  bool Look() {
    const auto all = client_->Get(PathOf("job", id(), "/allocations"));
    if (all) all_ = *all;
    return all.has_value();
  }

  void TellPlaces() {
    std::vector<std::string> old_ones, new_ones;
    for (const Json& one : InOrder(all_)) {
      const absl::string_view change = ChangeOf(one);
      if (change.empty()) continue;
      const bool placed = change == "Placed";
      (placed ? new_ones : old_ones)
          .push_back(Line(change, placed && IsCanary(one) ? " canary " : " ",
                          Whereabouts(one), PreemptionOf(one)));
      if (placed) told_[one["ID"].Text()] = "";
      changed_ = true;
    }
    client_->Say(FirstLines(old_ones) + FirstLines(new_ones));
  }

  // Whether all new allocations run or have ended.
  bool TellStarts() {
    bool all_known = true;
    for (const Json& one : InOrder(all_)) {
      const auto told = told_.find(one["ID"].Text());
      if (told == told_.end() || failing_.contains(told->first)) continue;
      const std::string news = NewsOf(one);
      all_known = all_known && !news.empty();
      if (news.empty() || std::exchange(told->second, news) == news) continue;
      if (IsLeftToOutcome(one)) continue;
      if (told_.size() <= kLinesShown ||
          (failing_.contains(told->first) && failing_.size() <= kLinesShown)) {
        client_->Say(Line(Whereabouts(one), news));
      }
    }
    return all_known;
  }

  // Counts the failures that the change has not caused, too.
  void TellOtherFailures(bool silently) {
    std::vector<std::string> lines;
    for (const Json& one : FailingOf(job_, all_)) {
      if (failing_.contains(one["ID"].Text()) || IsLeftToOutcome(one)) continue;
      lines.push_back(Line(Whereabouts(one), NewsOf(one)));
    }
    if (!silently) client_->Say(FirstLines(lines));
  }

  bool AnyRuns() const {
    return std::ranges::any_of(
        told_, [](const auto& told) { return told.second == kRuns; });
  }
  bool changed() const { return changed_; }
  bool failed() const { return !failing_.empty(); }

  // The last word.
  void TellRest() {
    int64_t running = 0;
    std::vector<std::string> waiting;
    for (const Json& one : InOrder(all_)) {
      if (!IsWanted(one) || HasEnded(one)) continue;
      running += one["ClientStatus"].Text() == "running";
      const auto told = told_.find(one["ID"].Text());
      if (told == told_.end() || !told->second.empty()) continue;
      const Json all = waiting.size() < kLinesShown ? all_ : Json();
      waiting.push_back(Line(Whereabouts(one), " ", WhyItWaits(one, all)));
    }
    std::string text = FirstLines(waiting);
    if (told_.size() > kLinesShown) text += Line("Running: ", running);
    if (changed_) text += UpdateOf(job_, all_);
    if (failed() && !outcome_follows_) text += NextAfterFailure(id(), has_log_);
    client_->Say(text);
  }

  // The job is as it was, and all of it has a place.
  void TellUnchanged(const JobPicture& picture) {
    all_ = picture.allocations;
    const bool ended =
        !all_.Items().empty() && std::ranges::all_of(all_.Items(), HasEnded);
    const bool told_later = std::ranges::any_of(
        FailingOf(job_, all_),
        [this](const Json& one) { return IsLeftToOutcome(one); });
    client_->Say(Line("No allocation changes.") +
                 (told_later ? "" : TroublesOf(picture, absl::Now())));
    if (all_.Items().empty() && IsOnEveryHost(job_)) {
      client_->Say(
          Line("No node that takes work meets the job's datacenters and "
               "constraints."));
    }
    if (ended && IsBatch(job_)) {
      client_->Say(Line("The job has run already. After `jaco job stop ", id(),
                        "` it can run again."));
    }
  }

 private:
  static constexpr absl::string_view kRuns = " is running";

  std::string id() const { return job_["ID"].Text(); }

  bool IsLeftToOutcome(const Json& one) const {
    return outcome_follows_ && one["ClientStatus"].Text() == "failed";
  }

  absl::string_view ChangeOf(const Json& now) const {
    const auto before = before_.find(now["ID"].Text());
    if (before == before_.end()) return "Placed";
    const Json& then = before->second;
    if (!IsWanted(then) || HasEnded(then)) return "";
    if (!IsWanted(now)) return "Stopping";
    const bool updated =
        now["JobVersion"].Number() != then["JobVersion"].Number();
    return updated ? "Updated in place" : "";
  }

  // The end of a line about the allocation; empty while it has not started.
  std::string NewsOf(const Json& one) {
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
  const Json job_;
  const bool outcome_follows_;  // even after a failure, and tells of that
  std::map<std::string, Json> before_;
  Json all_;
  bool changed_ = false;
  std::map<std::string, std::string> told_;  // of the new ones, by id
  std::set<std::string> failing_;
  bool has_log_ = false;  // of a failure
};

// False after an error.
bool AwaitStarts(JobClient& client, Starts& starts) {
  for (Pace pace(client.world());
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

// A batch job has ended; a service has healthy allocations of its version, all
// of them and no others.
bool IsThrough(const JobPicture& picture) {
  if (IsBatch(picture.job)) return picture.job["Status"].Text() == "dead";
  if (AnyIsDue(picture.evaluations)) return false;
  int64_t missing = 0;
  for (const Json& group : picture.job["TaskGroups"].Items()) {
    missing += IsOnEveryHost(picture.job) ? 0 : group["Count"].Number();
  }
  for (const Json& one : picture.allocations.Items()) {
    if (HasEnded(one)) continue;
    if (!IsWanted(one) || !IsHealthy(one) ||
        one["JobVersion"].Number() != picture.job["Version"].Number()) {
      return false;
    }
    --missing;
  }
  return missing <= 0;
}

// The exit code, once there is one. A batch job may need its restarts, and the
// room that its own allocations leave.
std::optional<int> TellOutcome(JobClient& client, const JobPicture& picture) {
  const std::string id = picture.job["ID"].Text();
  const bool batch = IsBatch(picture.job);
  std::vector<Json> failing = FailingOf(picture.job, picture.allocations);
  if (batch) std::erase_if(failing, std::not_fn(HasEnded));
  if (!failing.empty()) {
    client.Say(
        TroublesOf(picture, absl::Now()) +
        NextAfterFailure(id, std::ranges::any_of(failing, HasLogOfFailure)));
    return 1;
  }
  if (!batch && !UnplacedOf(picture.evaluations).IsNull()) {
    client.Say(TroublesOf(picture, absl::Now()));
    return kExitUnplaced;
  }
  if (!IsThrough(picture)) return std::nullopt;
  return client.Say(
      Line("Job \"", id, batch ? "\" is complete." : "\" is healthy."));
}

// False after an error.
bool TellNoRoom(JobClient& client, const Json& job, const Json& unplaced,
                const Json& before) {
  const auto hosts = client.Hosts();
  if (!hosts) return false;
  const std::string id = job["ID"].Text();
  const bool is_update =
      job["Version"].Number() > 0 &&
      std::ranges::any_of(before.Items(), [](const Json& one) {
        return IsWanted(one) && !HasEnded(one);
      });
  client.Say(
      WhyUnplaced(unplaced, job, *hosts) +
      Line("The job stays registered and is placed when there is room; ",
           is_update ? absl::StrCat("`jaco job revert ", id,
                                    " VERSION` takes the change back.")
                     : absl::StrCat("`jaco job stop ", id, "` withdraws it.")));
  return true;
}

}  // namespace

int AwaitOutcome(JobClient& client, const Json& submitted) {
  const std::string id = submitted["ID"].Text();
  for (Pace pace(client.world());; pace.Pause()) {
    const auto job = client.Get(PathOf("job", id));
    if (!job) return 1;
    if ((*job)["Stop"].IsTrue() || (*job)["JobModifyIndex"].Number() !=
                                       submitted["JobModifyIndex"].Number()) {
      return client.Fail(
          ErrorCode::kConflict,
          absl::StrCat("job \"", id,
                       "\" was changed or stopped meanwhile; `jaco job status ",
                       id, "` shows it"));
    }
    const auto picture = PictureOf(client, *job);
    if (!picture) return 1;
    if (const auto code = TellOutcome(client, *picture)) return *code;
  }
}

int FollowEvaluation(JobClient& client, const std::string& job_id,
                     const std::string& evaluation_id, const Json& before,
                     Concern concern) {
  const auto evaluation = AwaitEvaluation(client, evaluation_id);
  if (!evaluation) return 1;
  std::optional<Json> unplaced = (*evaluation)["FailedTGAllocs"];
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
  if (placed && !deployment.empty() && concern != Concern::kNewAllocations) {
    return FollowDeployment(client, deployment);
  }
  if (!AwaitStarts(client, starts)) return 1;
  const bool unchanged = placed && !starts.changed();
  if (unchanged) {
    const auto picture = PictureOf(client, *job);
    if (!picture) return 1;
    starts.TellUnchanged(*picture);
    if (concern != Concern::kNewAllocations && HasFailedDeployment(*picture))
      return 1;
  }
  if (concern != Concern::kNewAllocations) starts.TellOtherFailures(unchanged);
  starts.TellRest();
  if (!placed && !TellNoRoom(client, *job, *unplaced, before)) return 1;
  const int code = !placed ? kExitUnplaced : starts.failed() ? 1 : 0;
  const bool waits =
      concern == Concern::kOutcome && (code == 0 || IsBatch(*job));
  return waits ? AwaitOutcome(client, *job) : code;
}

int FollowStop(JobClient& client, const std::string& job_id) {
  std::optional<std::set<std::string>> awaited;
  bool told = false;
  for (Pace pace(client.world());; pace.Pause()) {
    const auto all = client.GetIfAny(PathOf("job", job_id, "/allocations"));
    if (!all) return 1;
    // Later allocations are those of somebody who has run the job again.
    std::set<std::string> left;
    std::vector<std::string> lines;
    for (const Json& one : InOrder(*all)) {
      const std::string id = one["ID"].Text();
      if (HasEnded(one) || (awaited && !awaited->contains(id))) continue;
      left.insert(id);
      lines.push_back(Line("Waiting for the end of ", Whereabouts(one)));
    }
    if (left.empty()) return 0;
    awaited = std::move(left);
    if (pace.waited() > client.world().follow_every &&
        !std::exchange(told, true)) {
      client.Say(FirstLines(lines));
    }
  }
}

}  // namespace jaco::cmd
