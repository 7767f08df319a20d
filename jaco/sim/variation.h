// Mutation of scenarios, for guided searches.

#ifndef JACO_SIM_VARIATION_H_
#define JACO_SIM_VARIATION_H_

#include "jaco/base/prng.h"
#include "jaco/sim/scenario.h"

namespace jaco::sim {

// Returns `parent` with a few random changes. The seed may change, and faults
// may be moved, repeated, removed or aimed at other nodes. Faults may also be
// copied from `other` if the parent has faults of their kind.
Scenario Vary(const Scenario& parent, const Scenario& other, Prng& prng);

}  // namespace jaco::sim

#endif  // JACO_SIM_VARIATION_H_
