#ifndef JACO_APP_CONFIG_AGENT_CONFIG_H_
#define JACO_APP_CONFIG_AGENT_CONFIG_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace jaco::cmd {

// The settings of the agent on this host.
struct AgentConfig {
  bool enabled = true;
  std::string directory;  // If empty, agent/ in the data directory.
  std::string datacenter = "dc1";
  std::string node_class;
  std::map<std::string, std::string> meta;
  bool raw_exec = true;
  std::string task_user = "nobody";
  // The following settings apply to isolated tasks.
  bool exec = true;
  bool cpu_hard_limit = false;
  std::string image_dir;  // If empty, images/ in `directory`.
  int64_t image_cache_mb = 10'240;
  std::vector<std::string> insecure_registries;  // HOST[:PORT], in lower case
  std::string registry_auth_file;
  // The capacity of the node. A value of 0 means that the agent measures it.
  int64_t cpu_mhz = 0;
  int64_t memory_mb = 0;
  int64_t disk_mb = 0;
  // Servers as host:port. If empty, the agent uses the server on this host.
  std::vector<std::string> servers;
  std::string token;       // A secret. Empty if not set.
  std::string token_file;  // A file that holds the token instead.
  std::string ca_file;

  friend bool operator==(const AgentConfig&, const AgentConfig&) = default;
};

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_AGENT_CONFIG_H_
