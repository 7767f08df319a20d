// One run of a system. The servers start, and the faults begin when every
// client is ready. After the faults, every client must finish.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_SYSTEM_RUN_H_
#define JACO_JACO_CMD_SIM_SYSTEM_SYSTEM_RUN_H_

#include <cstdint>
#include <string>
#include <vector>

#include "jaco/cmd/sim/system/call_log.h"
#include "jaco/cmd/sim/system/system_file.h"
#include "jaco/sim/observer.h"
#include "jaco/sim/run_result.h"
#include "jaco/sim/scenario.h"

namespace jaco::sim {

// The custom option that extends network faults to the clients' links.
inline constexpr char kClientFaultsOption[] = "client_faults";

struct SystemRunOptions {
  Observer* observer = nullptr;
  uint64_t last_event = ~uint64_t{0};
  CallLog* calls = nullptr;
  // If set, a run that ends early writes a core file of each process here.
  std::string core_directory = {};
  bool wants_history = false;
};

struct SystemRunResult {
  RunResult result;
  std::string history;             // In EDN.
  std::vector<std::string> notes;  // How to open the core files.
};

// Requires a TracerSession.
SystemRunResult RunSystem(const SystemDescription& system,
                          const Scenario& scenario,
                          const SystemRunOptions& options);

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_SYSTEM_RUN_H_
