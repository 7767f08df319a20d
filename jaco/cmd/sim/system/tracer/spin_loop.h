// Recognizes a thread that waits for another by spinning, without system calls.
// Such a thread is interrupted after some real time, at a point that differs
// between runs. Its states repeat, however, so it can be moved on to the same
// state in every run.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_SPIN_LOOP_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_SPIN_LOOP_H_

#include <cstdint>
#include <optional>

#include "jaco/cmd/sim/system/tracer/tracee.h"

namespace jaco::sim {

struct SpinLoop {
  uint64_t state = 0;  // A hash of all registers and the top of the stack.
  int instructions = 0;
};

// Both functions step through instructions. They give up if the thread stops
// for another reason, which the caller must then handle.

// If the thread is in a short loop that changes nothing, leaves it at the state
// with the lowest hash.
std::optional<SpinLoop> FindSpinLoop(Tracee& tracee);
// Runs the loop once, and returns true if the thread is then where it was.
bool KeepsSpinning(Tracee& tracee, const SpinLoop& loop);

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_SPIN_LOOP_H_
