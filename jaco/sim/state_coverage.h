// Collects the abstract protocol states that a run reaches. An abstract state
// describes how the servers relate to each other, ignoring their identities and
// absolute log positions.

#ifndef JACO_SIM_STATE_COVERAGE_H_
#define JACO_SIM_STATE_COVERAGE_H_

#include <cstdint>
#include <map>
#include <set>

#include "jaco/sim/env/event.h"
#include "jaco/sim/observer.h"

namespace jaco::sim {

class StateCoverage final : public Observer {
 public:
  // The maximum number of states for one run. Further states are dropped.
  static constexpr size_t kStatesMax = 100'000;

  bool WantsLines() const override { return false; }
  void OnLine(const TraceLine& /*line*/) override {}
  void OnStanding(NodeNumber node, const Standing& now) override;

  // Returns the fingerprints of the states, which are comparable across runs.
  const std::set<uint64_t>& states() const { return states_; }

 private:
  uint64_t Fingerprint() const;

  std::map<NodeNumber, Standing> nodes_;
  std::set<uint64_t> states_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_STATE_COVERAGE_H_
