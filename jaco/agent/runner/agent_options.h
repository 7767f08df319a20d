#ifndef JACO_AGENT_RUNNER_AGENT_OPTIONS_H_
#define JACO_AGENT_RUNNER_AGENT_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "jaco/agent/env/processes.h"
#include "jaco/base/logger.h"
#include "jaco/env/clock.h"
#include "jaco/env/disk.h"
#include "jaco/env/entropy.h"
#include "jaco/env/event_loop.h"
#include "jaco/jobs/model/rows.pb.h"

namespace jaco::agent {
class NodeImages;
class TaskIngress;
class TaskNetworks;
class TaskStorage;
class TaskVault;
class VolumeCopier;
class VolumeLabels;
}  // namespace jaco::agent

namespace jaco::inspect {
class Inspector;
}  // namespace jaco::inspect

namespace jaco::agent {

class Servers;

struct AgentOptions {
  // The directory for the agent's own files. It must exist, be locked by the
  // caller, and be unreadable for tasks.
  std::string directory;
  jobs::HostFacts facts;
  // True if the agent belongs to a server on this machine. The agent then tries
  // that server first.
  bool of_server = false;
  // Additional servers, as host:port. The agent learns the remaining servers
  // from any of them.
  std::vector<std::string> servers;
  std::string token;  // The secret token for joining through those servers.
  // The PEM CA certificates for those servers, used until the agent learns
  // others.
  std::string authorities;
  // Environment variables for every task, as NAME=VALUE.
  std::vector<std::string> task_env;
  // The number of most recently finished allocations whose files are kept.
  size_t ended_kept = 50;
  // The files of finished allocations are also deleted, oldest first, while
  // more than this share of the file system's bytes or inodes is in use.
  uint32_t gc_disk_percent = 80;
  uint32_t gc_inode_percent = 70;
  Duration image_sweep_every = Seconds(60);
  // How long an image is kept before the leader is asked whether a job names
  // it. A client fetches images before it submits their job.
  Duration image_unused_time = Seconds(3600);
};

// The agent's dependencies, all of which must outlive it. The agent submits its
// disk operations to the lanes kApply, kKeys and kKeysFlush.
struct AgentDeps {
  env::Clock* clock = nullptr;
  env::EventLoop* loop = nullptr;
  env::Disk* disk = nullptr;
  env::Entropy* entropy = nullptr;
  Logger* logger = nullptr;
  Processes* processes = nullptr;
  Servers* servers = nullptr;
  TaskNetworks* networks = nullptr;
  TaskStorage* storage = nullptr;
  TaskVault* vault = nullptr;      // Null if the node has no Vault.
  TaskIngress* ingress = nullptr;  // Null if the node serves no ingress.
  inspect::Inspector* inspector = nullptr;  // Null on a simulated node.
  // If these two are null, the agent treats volumes as below level 10.
  VolumeLabels* labels = nullptr;
  VolumeCopier* copier = nullptr;
  NodeImages* images = nullptr;  // If null, no task waits for its image.
  // Called before the agent becomes a new node because a clone has taken over
  // its identity. May be null.
  std::function<void()> displaced = {};
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_AGENT_OPTIONS_H_
