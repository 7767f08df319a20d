#ifndef JACO_CMD_AGENT_CONFIG_H_
#define JACO_CMD_AGENT_CONFIG_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace jaco::cmd {

// The settings of the agent on this host.
struct AgentConfig {
  bool enabled = true;
  std::string directory;  // empty: agent/ in the data directory
  std::string datacenter = "dc1";
  std::string node_class;
  std::map<std::string, std::string> meta;
  bool raw_exec = true;
  std::string task_user = "nobody";
  // The next are about isolated tasks.
  bool exec = true;
  bool cpu_hard_limit = false;
  std::string image_dir;  // empty: images/ in `directory`
  int64_t image_cache_mb = 10'240;
  std::vector<std::string> insecure_registries;  // HOST[:PORT], in lower case
  std::string registry_auth_file;
  // The next three are measured where they are 0.
  int64_t cpu_mhz = 0;
  int64_t memory_mb = 0;
  int64_t disk_mb = 0;
  std::vector<std::string> servers;  // host:port; empty: that of this host
  std::string token;                 // secret; empty: there is none
  std::string token_file;            // that holds it instead
  std::string ca_file;

  friend bool operator==(const AgentConfig&, const AgentConfig&) = default;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_AGENT_CONFIG_H_
