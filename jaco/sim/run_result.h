// The verdict on a run, and what it has seen.

#ifndef JACO_SIM_RUN_RESULT_H_
#define JACO_SIM_RUN_RESULT_H_

#include <cstdint>
#include <optional>
#include <string>

#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

struct RunResult {
  std::optional<Violation> violation;
  // The violation is of liveness: nothing wrong was done, but something right
  // was not.
  bool liveness = false;
  uint64_t events = 0;
  Duration simulated;
  uint64_t hash = 0;  // of the whole trace
  // A table of all nodes, where a run ends early: at a violation, or because
  // that was asked for.
  std::string nodes;
  // Counts of things seen: a run that has seen little proves little.
  uint64_t calls = 0;
  uint64_t operations = 0;
  uint64_t committed = 0;
  uint64_t leaders = 0;
  uint64_t crashes = 0;
  uint64_t installs = 0;   // of snapshots
  uint64_t leases = 0;     // how often a node was seen to hold one
  uint64_t damages = 0;    // to the files of servers that were down
  uint64_t wipes = 0;      // of their whole disks
  uint64_t skips = 0;      // of a year
  uint64_t repairs = 0;    // of logs, from other servers
  uint64_t steps = 0;      // of a walk: see Nemesis
  bool walked = false;     // to the end, in the time for faults
  uint64_t refusals = 0;   // of join tokens that were spent
  uint64_t key_calls = 0;  // that were answered
  uint64_t revisions = 0;  // of the keys
  uint64_t locks = 0;      // that clients got
  uint64_t tasks = 0;      // processes that agents started
  uint64_t variable_changes = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_RUN_RESULT_H_
