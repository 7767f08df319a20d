// Checks what servers do to tokens and variables without being asked: purges,
// re-encryption, the expiry of locks and the removal of encryption keys.

#ifndef JACO_SIM_CLUSTER_API_ROW_RULES_H_
#define JACO_SIM_CLUSTER_API_ROW_RULES_H_

#include <cstdint>
#include <string>

#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {

// Describes a wrong change of the entry at the index of `state`, or returns an
// empty string. `unix_ms` is the time of that entry.
std::string WrongRowChange(const StateAt& state, int64_t unix_ms);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_ROW_RULES_H_
