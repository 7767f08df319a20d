// The entry point of a simulator program built with jaco_sim_test
// (tools/sim.bzl).

#ifndef JACO_SIM_MAKE_SUBJECT_H_
#define JACO_SIM_MAKE_SUBJECT_H_

#include <memory>

#include "jaco/sim/subject.h"

namespace jaco::sim {

// Returns the system to simulate. Each program must define this function.
std::unique_ptr<Subject> MakeSubject();

}  // namespace jaco::sim

#endif  // JACO_SIM_MAKE_SUBJECT_H_
