#include "jaco/sim/cluster/regions/rollout_rules.h"

#include "absl/strings/str_cat.h"
#include "jaco/base/rare.h"

namespace jaco::sim {

void RolloutRules::OnSubmitted(const std::string& job,
                               std::vector<std::string> regions,
                               size_t max_parallel) {
  rollouts_[job] = {std::move(regions), max_parallel};
}

void RolloutRules::OnStage(const std::string& job, const std::string& region,
                           Stage stage) {
  const auto found = rollouts_.find(job);
  if (found == rollouts_.end()) return;
  Rollout& rollout = found->second;
  if (std::exchange(rollout.stages[region], stage) == stage ||
      stage != Stage::kRunning) {
    return;
  }
  const auto report = [&](absl::string_view why) {
    report_("rollout_order", absl::StrCat("region ", region, " starts job ",
                                          job, ", although ", why));
  };
  size_t running = 0, unfinished = 0;
  for (const std::string& other : rollout.regions) {
    const Stage its = rollout.stages[other];
    if (other == region && unfinished >= rollout.max_parallel)
      report("it is not its turn");
    if (its == Stage::kAbsent) report("region " + other + " lacks the job");
    running += its == Stage::kRunning ? 1 : 0;
    unfinished += its == Stage::kFinished ? 0 : 1;
  }
  if (running > rollout.max_parallel) report("max_parallel regions run");
  if (region != rollout.regions[0])
    JACO_RARE("regions: a rollout reaches a later region");
}

std::string RolloutRules::Unfinished() const {
  for (const auto& [job, rollout] : rollouts_) {
    size_t present = 0, finished = 0;
    for (const auto& [region, stage] : rollout.stages) {
      present += stage == Stage::kAbsent ? 0 : 1;
      finished += stage == Stage::kFinished ? 1 : 0;
    }
    if (present == rollout.regions.size() && finished < present)
      return "job " + job + " is not finished in all regions";
  }
  return "";
}

}  // namespace jaco::sim
