// Simulates small_raft. Clients append values to the log, and Raft's safety
// properties are checked after every event.

#ifndef EXAMPLES_SMALL_RAFT_TRIAL_H_
#define EXAMPLES_SMALL_RAFT_TRIAL_H_

#include <memory>

#include "jaco/sim/subject.h"
#include "small_raft.h"

namespace small_raft {

std::unique_ptr<jaco::sim::Subject> Simulate(const Mistakes& mistakes);

}  // namespace small_raft

#endif  // EXAMPLES_SMALL_RAFT_TRIAL_H_
