// Runs of jaco's own clusters: seed -> options -> scenario -> world -> verdict.

#ifndef JACO_SIM_CLUSTER_RUN_SIMULATION_H_
#define JACO_SIM_CLUSTER_RUN_SIMULATION_H_

#include <cstdint>
#include <cstdio>
#include <string>

#include "jaco/sim/run_result.h"
#include "jaco/sim/subject.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {

// Runs of a scenario: faults for `options.fault_time`; then all servers heal
// but some that the rest can do without, if so drawn; then those, too. Each
// time, within `options.liveness_time`, there must be one leader that all
// follow and that stays, every call answered, a new token issued and listed,
// and the same log and state on every node.
class ClusterSubject final : public Subject {
 public:
  std::string name() const override { return "jaco clusters"; }
  bool IsCluster() const override { return true; }
  SwarmOptions DrawOptions(uint64_t seed) const override;
  void MakeWalk(uint64_t seed, SwarmOptions& options) const override;
  Scenario Draw(uint64_t seed, const SwarmOptions& options) const override;
  absl::Status Check(const Scenario& scenario) const override;
  std::string MissingOption(const SwarmOptions& options,
                            const std::string& what) const override;
  RunResult Run(const Scenario& scenario, Observer* observer,
                uint64_t last_event = kNoEvent) const override;
};

// Runs one seed of a cluster. Prints the trace to `trace` unless it is nullptr.
RunResult Run(uint64_t seed, const SwarmOptions& options, std::FILE* trace);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_RUN_SIMULATION_H_
