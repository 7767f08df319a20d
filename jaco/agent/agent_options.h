#ifndef JACO_AGENT_AGENT_OPTIONS_H_
#define JACO_AGENT_AGENT_OPTIONS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "jaco/base/logger.h"
#include "jaco/env/clock.h"
#include "jaco/env/disk.h"
#include "jaco/env/entropy.h"
#include "jaco/env/event_loop.h"
#include "jaco/env/processes.h"
#include "jaco/jobs/rows.pb.h"

namespace jaco::agent {

class Servers;

struct AgentOptions {
  // The place of the agent's own files. It exists, the caller has locked it,
  // and tasks cannot read it.
  std::string directory;
  jobs::HostFacts facts;
  // The agent is that of a server on this host, which it asks first.
  bool of_server = false;
  // Further servers, as host:port; it learns the others from any of them.
  std::vector<std::string> servers;
  std::string token;        // secret; lets it join through those
  std::string authorities;  // PEM, for those, until it has learned others
  // Variables that every task gets, as NAME=VALUE.
  std::vector<std::string> task_env;
  // The files of so many allocations that have ended are kept, the newest.
  size_t ended_kept = 50;
};

// All are borrowed and outlive the agent. It uses the disk's lane kApply.
struct AgentOutside {
  env::Clock* clock = nullptr;
  env::EventLoop* loop = nullptr;
  env::Disk* disk = nullptr;
  env::Entropy* entropy = nullptr;
  Logger* logger = nullptr;
  env::Processes* processes = nullptr;
  Servers* servers = nullptr;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_AGENT_OPTIONS_H_
