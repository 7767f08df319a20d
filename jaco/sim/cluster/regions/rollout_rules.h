// Checks the order in which the regions of a multiregion job deploy it.

#ifndef JACO_SIM_CLUSTER_REGIONS_ROLLOUT_RULES_H_
#define JACO_SIM_CLUSTER_REGIONS_ROLLOUT_RULES_H_

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "jaco/sim/cluster/regions/routing_rules.h"

namespace jaco::sim {

class RolloutRules {
 public:
  enum class Stage { kAbsent, kPending, kRunning, kFinished };

  explicit RolloutRules(ReportViolation report) : report_(std::move(report)) {}

  // A client submits `job`, which it does only once.
  void OnSubmitted(const std::string& job, std::vector<std::string> regions,
                   size_t max_parallel);
  // Must be called in the order of the region's log.
  void OnStage(const std::string& job, const std::string& region, Stage stage);
  // Stops checking the jobs so far. A restore can take their deployments back.
  void Forget() { rollouts_.clear(); }

  // Names a job that all its regions have, and that one of them has not
  // finished. Returns an empty string if there is none.
  std::string Unfinished() const;

 private:
  struct Rollout {
    std::vector<std::string> regions;
    size_t max_parallel = 1;
    std::map<std::string, Stage> stages = {};
  };

  ReportViolation report_;
  std::map<std::string, Rollout> rollouts_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_REGIONS_ROLLOUT_RULES_H_
