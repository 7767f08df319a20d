#ifndef JACO_APP_CONFIG_AGENT_CONFIG_H_
#define JACO_APP_CONFIG_AGENT_CONFIG_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "jaco/base/time.h"

namespace jaco::cmd {

struct HostVolumeConfig {
  std::string path;
  bool read_only = false;

  friend bool operator==(const HostVolumeConfig&,
                         const HostVolumeConfig&) = default;
};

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
  // The part of the capacity that the node does not offer to tasks.
  int64_t reserved_cpu_mhz = 0;
  int64_t reserved_memory_mb = 0;
  int64_t reserved_disk_mb = 0;
  // Servers as host:port. If empty, the agent uses the server on this host.
  std::vector<std::string> servers;
  std::string token;       // A secret. Empty if not set.
  std::string token_file;  // A file that holds the token instead.
  std::string ca_file;

  // settings_tasks.cc describes these fields.
  std::string node_pool = "default";
  bool allow_host_paths = false;
  bool allow_privileged = false;
  bool legacy_seccomp = false;
  bool secrets_on_disk = false;
  std::map<std::string, HostVolumeConfig> host_volumes;
  int64_t transfer_port = 7002;
  Duration pause_limit = Seconds(60);
  std::string volume_dir;
  int64_t gc_disk_percent = 80;
  int64_t gc_inode_percent = 70;
  int64_t artifact_mb = 102'400;
  Duration artifact_timeout = Seconds(1800);
  std::map<std::string, std::string> host_networks;  // A CIDR or an interface.
  std::string network_interface;
  std::string bridge_subnet;
  std::string cni_path = "/usr/lib/cni:/opt/cni/bin:/usr/libexec/cni";
  std::vector<std::string> dns_servers;
  std::vector<std::string> consul_catalog;
  std::string vault_address;
  std::string vault_ca_file;
  std::string vault_auth_path = "jwt-nomad";

  // settings_mesh.cc describes these fields.
  bool mesh = true;
  int64_t mesh_port = 51'820;
  std::string mesh_endpoint;  // IP:PORT.
  int64_t mesh_mtu = 1'420;
  bool ingress = true;
  std::string ingress_address;
  int64_t ingress_http_port = 80;
  int64_t ingress_https_port = 443;
  std::vector<std::string> ingress_trusted_proxies;
  bool acme = true;
  std::string acme_ca;  // If empty, Let's Encrypt.
  std::string acme_ca_file;
  std::string acme_email;
  std::string acme_dns_provider;
  std::string acme_dns_env_file;
  std::string ingress_access_log;

  friend bool operator==(const AgentConfig&, const AgentConfig&) = default;
};

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_AGENT_CONFIG_H_
