#include "jaco/jobs/cli/output/command_rollout.h"

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_deployment.h"
#include "jaco/jobs/cli/output/command_health.h"
#include "jaco/jobs/cli/output/command_problems.h"

namespace jaco::jobs::cli {
namespace {

// Limits the allocations examined, because each needs a request for its checks.
constexpr size_t kExaminedMax = 5;

// How long to wait before reporting failing checks. It is normal for checks to
// fail briefly while a task starts.
absl::Duration CheckGracePeriod(const cmd::CliWorld& w) {
  return 5 * w.follow_every;
}

// Returns the version that the job reverted to. Nomad's API only has this
// number in the description.
std::optional<int64_t> RevertedTo(const cmd::Json& deployment) {
  const std::string description = deployment["StatusDescription"].Text();
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(description, " - rolling back to job version ");
  int64_t version = 0;
  if (!absl::SimpleAtoi(parts.second, &version)) return std::nullopt;
  return version;
}

// Prints the progress of one deployment without repeating messages.
class Rollout {
 public:
  Rollout(JobClient* client, std::string id)
      : client_(client), id_(std::move(id)) {}

  // Valid once Follow has returned a deployment.
  const JobTerms& terms() const { return terms_; }

  // Returns the deployment once it has finished or needs an operator, or
  // nullopt after an error.
  std::optional<cmd::Json> Follow() {
    absl::Time next_look = absl::Now();
    for (PollBackoff pace(client_->world());; pace.Pause()) {
      const auto deployment = client_->Get(PathOf("deployment", id_));
      if (!deployment) return std::nullopt;
      if (deployment_.IsNull()) {
        terms_ = JobTerms(client_->GetIfAllowed(
            PathOf("job", (*deployment)["JobID"].Text())));
      }
      deployment_ = *deployment;
      const bool over = !IsActive(deployment_) || AwaitsOperator(deployment_) ||
                        deployment_["Status"].Text() == "blocked";
      if (!over)
        TellOnce("stand", DescribeDeploymentStatus(deployment_, terms_));
      TellProgress();
      if (over) return Conclude() ? deployment : std::nullopt;
      if (absl::Now() < next_look) continue;
      if (!Examine() || !TellHoldUps()) return std::nullopt;
      next_look = absl::Now() + client_->world().follow_every;
    }
  }

 private:
  struct AllocationProblem {
    std::string line;
    bool is_certain = false;  // True if the problem is more than a slow start.
  };

  bool TellOnce(const std::string& about, const std::string& text) {
    if (std::exchange(told_[about], text) == text) return false;
    client_->Say(text);
    return true;
  }

  void TellProgress() {
    for (const auto& [name, group] : deployment_["TaskGroups"].Members()) {
      if (TellOnce("group " + name, ProgressOf(name, group, terms_))) {
        progressed_ = absl::Now();
      }
    }
  }

  // Returns what is wrong with an allocation, or an empty string if it only
  // needs more time.
  std::optional<std::string> Diagnose(const cmd::Json& one) {
    const std::string why = WhyItFails(one);
    if (!why.empty()) return why;
    const auto checks = client_->GetIfAny(
        PathOf("client/allocation", one["ID"].Text(), "/checks"));
    if (!checks) return std::nullopt;
    const std::string failing = WhyChecksFail(*checks);
    return failing.empty() ? WhyItIsDelayed(one) : failing;
  }

  // Records the problems of unhealthy allocations. This must happen while they
  // run, because a revert stops them. Returns false after printing an error.
  bool Examine() {
    const auto all = client_->Get(PathOf("deployment/allocations", id_));
    if (!all) return false;
    std::map<std::string, AllocationProblem> found;
    size_t examined = 0;
    for (const cmd::Json& one : NewestOfEachName(*all)) {
      // A dependency that has become healthy may still fail to complete.
      if (one["DeploymentStatus"]["Healthy"].IsTrue() &&
          WhyItFails(one).empty())
        continue;
      if (++examined > kExaminedMax) break;
      const auto why = Diagnose(one);
      if (!why) return false;
      const std::string placement = PlacementKeyOf(one);
      const bool certain = IsUnhealthy(one) || !WhyItFails(one).empty();
      if (!why->empty()) {
        found[placement] = {cmd::Line(terms_.NameReplica(one), ": ", *why),
                            certain};
      } else if (ailments_.contains(placement) &&
                 (certain || one["ClientStatus"].Text() != "running" ||
                  !IsActive(deployment_))) {
        found[placement] = ailments_[placement];
      } else if (certain) {
        found[placement] = {cmd::Line(terms_.NameReplica(one), " is unhealthy"),
                            true};
      }
    }
    ailments_ = std::move(found);
    return true;
  }

  // Prints what delays the deployment. Returns false after printing an error.
  bool TellHoldUps() {
    const bool stalled =
        absl::Now() - progressed_ > CheckGracePeriod(client_->world());
    bool any = false;
    for (const auto& [placement, ailment] : ailments_) {
      if (stalled || ailment.is_certain)
        any |= TellOnce(placement, ailment.line);
    }
    if (stalled || !told_.contains("waits")) {
      const auto waits = WhatItWaitsFor();
      if (!waits) return false;
      any |= TellOnce("waits", *waits) && !waits->empty();
    }
    const absl::Duration left = DeadlineOfProgress(deployment_) - absl::Now();
    const bool is_far = left > CheckGracePeriod(client_->world()) &&
                        left != absl::InfiniteDuration();
    if (any && is_far && !std::exchange(warned_, true)) {
      client_->Say(cmd::Line("Without progress the deployment fails in ",
                             cmd::Roughly(left), "; `jaco deployment fail ",
                             id_.substr(0, 8), "` fails it now."));
    }
    return true;
  }

  // Returns lines about missing capacity and pending manual
  // health decisions.
  std::optional<std::string> WhatItWaitsFor() {
    const std::string job_id = deployment_["JobID"].Text();
    const auto job = client_->Get(PathOf("job", job_id));
    if (!job) return std::nullopt;
    const auto all = client_->Get(PathOf("job", job_id, "/evaluations"));
    if (!all) return std::nullopt;
    const cmd::Json unplaced = UnplacedOf(*all);
    const auto hosts =
        unplaced.IsNull() ? cmd::Json() : HostsIfAllowed(*client_);
    if (!hosts) return std::nullopt;
    // Waiting for a dependency is normal, so it causes no deadline warning.
    TellOnce("dependencies", DescribeWaitingGroups(*job));
    std::string text = WhyUnplaced(unplaced, *job, *hosts);
    for (const cmd::Json& group : (*job)["TaskGroups"].Items()) {
      if (group["Update"]["HealthCheck"].Text() != "manual") continue;
      text +=
          cmd::Line("Group \"", group["Name"].Text(),
                    "\" uses manual health checks: `jaco deployment health ",
                    id_.substr(0, 8), " --healthy ALLOCATION`.");
    }
    return text;
  }

  // Prints the final status. Returns false after printing an error.
  bool Conclude() {
    std::string text = DescribeDeploymentStatus(deployment_, terms_);
    if (deployment_["Status"].Text() == "failed") {
      if (!Examine()) return false;
      for (const auto& [placement, ailment] : ailments_)
        text += "  " + ailment.line;
    }
    client_->Say(text);
    return true;
  }

  JobClient* const client_;
  const std::string id_;
  cmd::Json deployment_;
  JobTerms terms_;
  std::map<std::string, std::string> told_;
  std::map<std::string, AllocationProblem>
      ailments_;  // Keyed by the result of PlacementKeyOf.
  absl::Time progressed_ = absl::Now();
  bool warned_ = false;  // True once the deadline warning has been printed.
};

bool IsWell(const cmd::Json& deployment) {
  return IsActive(deployment) || deployment["Status"].Text() == "successful";
}

}  // namespace

int FollowRevert(JobClient& client, const cmd::Json& failed) {
  const std::string job_id = failed["JobID"].Text();
  const auto version = RevertedTo(failed);
  const cmd::Json job = client.GetIfAllowed(PathOf("job", job_id));
  if (!version) {
    if (IsComposed(job))
      return client.Say("Nothing was reverted.\n" +
                        NextAfterComposeFailure(job, failed));
    return client.Say(cmd::Line("Nothing was reverted. `jaco job history ",
                                job_id,
                                "` lists the versions, and `jaco job revert ",
                                job_id, " VERSION` reverts to one."));
  }
  const auto latest = client.Get(PathOf("job", job_id, "/deployment"));
  if (!latest) return 1;
  if ((*latest)["JobVersion"].Number() == failed["JobVersion"].Number() + 1) {
    const auto end = Rollout(&client, (*latest)["ID"].Text()).Follow();
    if (!end || !IsWell(*end)) return 1;
  }
  const JobTerms terms(job);
  return client.Say(cmd::Line(terms.NameJob(job_id), " was reverted to ",
                              terms.NameVersion(*version), "."));
}

int FollowDeployment(JobClient& client, const std::string& id) {
  Rollout rollout(&client, id);
  const auto end = rollout.Follow();
  if (!end) return 1;
  const std::string status = (*end)["Status"].Text();
  if (status == "successful") {
    return TellJobIsUp(client, (*end)["JobID"].Text(), rollout.terms());
  }
  if (status == "failed") FollowRevert(client, *end);
  return IsWell(*end) ? 0 : 1;
}

}  // namespace jaco::jobs::cli
