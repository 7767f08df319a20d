// The checks that `jaco doctor` runs on the local host. None of them changes
// anything.

#ifndef JACO_CMD_REPAIR_DOCTOR_HOST_H_
#define JACO_CMD_REPAIR_DOCTOR_HOST_H_

#include <string>
#include <vector>

#include "jaco/app/config/config.h"
#include "jaco/ops/overview/overview.h"

namespace jaco::cmd {

struct Findings {
  std::vector<server::Problem> problems;
  std::vector<server::Problem> checklist;  // See doctor_checklist.h.
  std::vector<std::string> good;  // One line for each check that passed.
};

// A member and the address at which its peers connect to it.
struct PeerEndpoint {
  std::string name;
  std::string address;
};

// These three checks apply to a host with a server, whether or not the server
// is running.
void DiagnoseConfiguredFiles(const Config& config, Findings* findings);
void DiagnoseDisk(const Config& config, Findings* findings);
void DiagnoseClock(Findings* findings);

// Checks that the agent, and the server at `socket`, run with the settings that
// their files have now. `socket` is empty if no server responds.
void DiagnoseRunningSettings(const Config& config, const std::string& socket,
                             Findings* findings);

// Checks the data directory and the ports of a server that does not respond.
// Returns the other members that the server knows of.
std::vector<PeerEndpoint> DiagnoseStoppedServer(const Config& config,
                                                Findings* findings);

// Checks that each peer accepts a TCP connection within two seconds. Sends no
// data.
void DiagnoseConnectivity(const std::vector<PeerEndpoint>& peers,
                          Findings* findings);

}  // namespace jaco::cmd

#endif  // JACO_CMD_REPAIR_DOCTOR_HOST_H_
