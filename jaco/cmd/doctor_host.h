// The looks of `jaco doctor` at the host that it runs on. None changes
// anything.

#ifndef JACO_CMD_DOCTOR_HOST_H_
#define JACO_CMD_DOCTOR_HOST_H_

#include <string>
#include <vector>

#include "jaco/cmd/config.h"
#include "jaco/resources/overview/overview.h"

namespace jaco::cmd {

struct Findings {
  std::vector<server::Problem> problems;
  std::vector<std::string>
      good;  // a line for each look that found nothing wrong
};

// A member as its peers dial it.
struct PeerPlace {
  std::string name;
  std::string address;
};

// These three are for a host with a server, running or not.
void LookAtNamedFiles(const Config& config, Findings* findings);
void LookAtDisk(const Config& config, Findings* findings);
void LookAtClock(Findings* findings);

// Reads the data and tries the ports of a server that does not answer. The
// result is the other members that it knows.
std::vector<PeerPlace> LookAtStoppedServer(const Config& config,
                                           Findings* findings);

// Connects to each from here, for two seconds at most, and says nothing there.
void LookAtWays(const std::vector<PeerPlace>& peers, Findings* findings);

}  // namespace jaco::cmd

#endif  // JACO_CMD_DOCTOR_HOST_H_
