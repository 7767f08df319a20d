// A system to simulate. The command-line tools run scenarios through this
// interface.

#ifndef JACO_SIM_SUBJECT_H_
#define JACO_SIM_SUBJECT_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "jaco/sim/custom_options.h"
#include "jaco/sim/observer.h"
#include "jaco/sim/run_result.h"
#include "jaco/sim/scenario.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {

class Subject {
 public:
  virtual ~Subject() = default;

  // Returns a name such as "jaco clusters".
  virtual std::string name() const = 0;
  // Returns true if the servers are jaco's own. Some options apply only to
  // those.
  virtual bool IsCluster() const { return false; }

  // Returns the options that this subject adds to those of the simulator.
  virtual absl::Span<const CustomOption> custom_options() const { return {}; }

  // Returns the names of the simulator's options and faults that have an
  // effect. An empty list stands for all of them.
  virtual std::vector<std::string> supported_options() const { return {}; }

  // Returns the names of the nodes, if they have any. Nodes beyond the servers
  // run clients.
  virtual std::vector<std::string> node_names() const { return {}; }
  int CountNodes(const SwarmOptions& options) const {
    return std::max(options.servers + options.spares,
                    static_cast<int>(node_names().size()));
  }
  // Returns true if a run takes seconds. The shrinker then tries fewer
  // variants.
  virtual bool HasSlowRuns() const { return false; }

  // Returns the options generated from `seed`.
  virtual SwarmOptions DrawOptions(uint64_t seed) const = 0;
  // Changes the options so that the cluster grows and then shrinks; see
  // SwarmOptions::walk.
  virtual void MakeWalk(uint64_t /*seed*/, SwarmOptions& /*options*/) const {}
  // Returns the scenario generated from `seed` with these options.
  virtual Scenario Draw(uint64_t seed, const SwarmOptions& options) const = 0;

  // Returns kInvalidArgument if the scenario uses a feature that this subject
  // does not support.
  virtual absl::Status Check(const Scenario& scenario) const = 0;

  // Returns the option that operations named `what` need, if `options` lacks
  // it. Otherwise returns an empty string.
  virtual std::string MissingOption(const SwarmOptions& /*options*/,
                                    const std::string& /*what*/) const {
    return "";
  }

  // `Run` runs a scenario that passed `Check` until its end, its first
  // violation or event number `last_event`. The result depends only on the
  // scenario. `observer` may be nullptr.
  static constexpr uint64_t kNoEvent = ~uint64_t{0};
  virtual RunResult Run(const Scenario& scenario, Observer* observer,
                        uint64_t last_event = kNoEvent) const = 0;
  // Like `Run`, for the many variants of a search. It may omit the checks that
  // the subject is deterministic.
  virtual RunResult RunVariant(const Scenario& scenario,
                               uint64_t last_event) const {
    return Run(scenario, /*observer=*/nullptr, last_event);
  }
};

}  // namespace jaco::sim

#endif  // JACO_SIM_SUBJECT_H_
