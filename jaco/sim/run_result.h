// The outcome and statistics of a run.

#ifndef JACO_SIM_RUN_RESULT_H_
#define JACO_SIM_RUN_RESULT_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

struct RunResult {
  std::optional<Violation> violation;
  // True if the violation is of liveness (no progress) rather than of safety.
  bool liveness = false;
  uint64_t events = 0;
  Duration simulated;
  uint64_t hash = 0;  // Hash of the whole trace.
  // A table of all nodes. Set if the run ended early, at a violation or on
  // request.
  std::string nodes;
  // Coverage counters. A run in which little happened proves little.
  uint64_t calls = 0;
  uint64_t operations = 0;
  uint64_t committed = 0;
  uint64_t leaders = 0;
  uint64_t crashes = 0;
  uint64_t installs = 0;   // Snapshots installed.
  uint64_t leases = 0;     // Times that a node was seen holding a leader lease.
  uint64_t damages = 0;    // Corruptions of files of stopped servers.
  uint64_t wipes = 0;      // Disks wiped.
  uint64_t skips = 0;      // Times that the calendar skipped a year.
  uint64_t repairs = 0;    // Logs repaired from other servers.
  uint64_t steps = 0;      // Steps of SwarmOptions::walk; see `Nemesis`.
  bool walked = false;     // The walk finished within the fault phase.
  uint64_t refusals = 0;   // Rejections of used join tokens.
  uint64_t key_calls = 0;  // Key-value calls that got a response.
  uint64_t revisions = 0;  // Revisions of the key-value store.
  uint64_t locks = 0;      // Locks acquired by clients.
  uint64_t tasks = 0;      // Processes started by agents.
  uint64_t variable_changes = 0;
  // The conditions that must hold in some run of a hunt, and whether each held
  // in this one. Names have no control characters.
  std::map<std::string, bool> goals = {};
};

}  // namespace jaco::sim

#endif  // JACO_SIM_RUN_RESULT_H_
