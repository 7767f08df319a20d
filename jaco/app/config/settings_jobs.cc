#include "jaco/app/config/settings_jobs.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "jaco/app/config/agent_values.h"
#include "jaco/app/config/setting_values.h"
#include "jaco/app/config/settings_tasks.h"
#include "jaco/base/host_port.h"
#include "jaco/base/log_level.h"

namespace jaco::cmd {
namespace {

constexpr size_t kAgentServersMax = 64;
constexpr size_t kDomainBytesMax = 128;
constexpr size_t kLabelBytesMax = 63;
constexpr uint16_t kDnsPort = 8600;
constexpr size_t kNodeMetaBytesMax = 8 << 10;
constexpr absl::Duration kHeartbeatTimeMin = absl::Milliseconds(100);
constexpr absl::Duration kHeartbeatTimeMax = absl::Hours(1);

template <Duration Config::*kField>
absl::Status SetHeartbeatTime(const std::string& value, Config* config) {
  absl::Duration time;
  if (!absl::ParseDuration(value, &time) || time < kHeartbeatTimeMin ||
      time > kHeartbeatTimeMax) {
    return InvalidValue(
        absl::StrCat(QuotedValue(value),
                     " is not a duration from 100ms to 1h, such as 10s"));
  }
  config->*kField = Nanoseconds(absl::ToInt64Nanoseconds(time));
  return absl::OkStatus();
}

absl::Status AddNodeMeta(const std::string& value, Config* config) {
  const size_t sign = value.find('=');
  std::string key;
  if (sign == std::string::npos ||
      !ParseNodeName(value.substr(0, sign), &key).ok()) {
    return InvalidValue(
        absl::StrCat(QuotedValue(value), " is not KEY=VALUE, such as rack=r1"));
  }
  if (!IsPlainText(value)) {
    return InvalidValue(absl::StrCat(QuotedValue(value), " is not plain text"));
  }
  if (!config->agent.meta.emplace(key, value.substr(sign + 1)).second) {
    return InvalidValue(absl::StrCat(QuotedValue(key), " is repeated"));
  }
  size_t bytes = 0;
  for (const auto& [name, text] : config->agent.meta) {
    // Allow for the encoding overhead of each pair.
    bytes += name.size() + text.size() + 8;
  }
  if (bytes <= kNodeMetaBytesMax) return absl::OkStatus();
  return InvalidValue(absl::StrCat("at most ", kNodeMetaBytesMax, " bytes"));
}

absl::Status AddAgentServer(const std::string& value, Config* config) {
  auto address = ApiAddress(value);
  if (!address.ok()) return InvalidValue(address.status().message());
  if (config->agent.servers.size() >= kAgentServersMax) {
    return InvalidValue(
        absl::StrCat("at most ", kAgentServersMax, " addresses"));
  }
  config->agent.servers.push_back(*std::move(address));
  return absl::OkStatus();
}

absl::Status AddInsecureRegistry(const std::string& value, Config* config) {
  const bool is_fit = std::all_of(value.begin(), value.end(), [](char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == ':';
  });
  if (value.empty() || !is_fit) {
    return InvalidValue(absl::StrCat(
        QuotedValue(value), " is not HOST[:PORT], such as registry.lan:5000"));
  }
  config->agent.insecure_registries.push_back(absl::AsciiStrToLower(value));
  return absl::OkStatus();
}

absl::Status AddDnsListener(const std::string& value, Config* config) {
  std::string address;
  absl::Status status = ParseListenAddress(value, kDnsPort, &address);
  if (status.ok()) config->dns.listeners.push_back(std::move(address));
  return status;
}

absl::Status SetDnsDomain(const std::string& value, Config* config) {
  const absl::string_view domain =
      absl::StripSuffix(absl::StripPrefix(value, "."), ".");
  for (const absl::string_view label : absl::StrSplit(domain, '.')) {
    if (label.empty() || label.size() > kLabelBytesMax ||
        domain.size() > kDomainBytesMax ||
        !std::all_of(label.begin(), label.end(), [](char c) {
          return absl::ascii_isalnum(c) || c == '-';
        })) {
      return InvalidValue(absl::StrCat(
          QuotedValue(value),
          " is not a domain such as jaco or dc1.internal: use at most ",
          kDomainBytesMax, " letters, digits, dashes and dots"));
    }
  }
  config->dns.domain = absl::AsciiStrToLower(domain);
  return absl::OkStatus();
}

constexpr Setting kJobSettings[] = {
    {.key = "agent",
     .parse = SetAgentBool<&AgentConfig::enabled>,
     .variable = "JACO_AGENT",
     .fallback = "`true`",
     .help = "Whether to run an [agent](agent.md), which runs the tasks of "
             "jobs on this node"},
    {.key = "agent_dir",
     .parse = SetAgentPath<&AgentConfig::directory>,
     .path = true,
     .fallback = "`agent` in `data_dir`; under jaco-agent.service, the unit's "
                 "state directory",
     .example = "/srv/jaco-agent",
     .help = "Directory where the agent keeps the files and logs of its tasks"},
    {.key = "datacenter",
     .parse = SetAgentName<&AgentConfig::datacenter>,
     .fallback = "`dc1`",
     .help = "Datacenter of this node, as named in jobs"},
    {.key = "node_class",
     .parse = SetAgentName<&AgentConfig::node_class>,
     .example = "storage",
     .help = "Class of this node, available as `${node.class}` in constraints"},
    {.key = "node_meta",
     .parse = AddNodeMeta,
     .list = true,
     .example = "[rack=r1, disk=ssd]",
     .help = "Metadata of this node, as a list of `KEY=VALUE`. Each value is "
             "available as `${meta.KEY}` in constraints"},
    {.key = "agent_raw_exec",
     .parse = SetAgentBool<&AgentConfig::raw_exec>,
     .fallback = "`true`",
     .help = "Whether to enable the `raw_exec` driver, which runs commands "
             "directly on the host. If disabled, the node runs only isolated "
             "tasks"},
    {.key = "agent_exec",
     .parse = SetAgentBool<&AgentConfig::exec>,
     .fallback = "`true`",
     .help =
         "Whether to enable the `exec`, `docker` and `podman` drivers, which "
         "run tasks in a [sandbox](drivers.md#the-exec-sandbox), if the host "
         "supports it"},
    {.key = "agent_cpu_hard_limit",
     .parse = SetAgentBool<&AgentConfig::cpu_hard_limit>,
     .fallback = "`false`",
     .help = "Whether an isolated task is limited to its `cpu` even when CPUs "
             "are idle"},
    {.key = "agent_image_dir",
     .parse = SetAgentPath<&AgentConfig::image_dir>,
     .path = true,
     .fallback = "`images` in the agent's directory",
     .example = "/srv/images",
     .help = "Directory with the archives and layouts that jobs may use as "
             "their [image](drivers.md#images)"},
    {.key = "agent_image_cache_mb",
     .parse = SetCapacity<&AgentConfig::image_cache_mb>,
     .fallback = "`10240`",
     .help = "Disk space in `agent_dir` for caching pulled images, in MiB"},
    {.key = "agent_insecure_registries",
     .parse = AddInsecureRegistry,
     .list = true,
     .example = "[registry.lan:5000]",
     .help = "List of registries that may use plain HTTP or an unverified "
             "certificate, each as `HOST[:PORT]` spelled as in image names"},
    {.key = "agent_registry_auth_file",
     .parse = SetAgentPath<&AgentConfig::registry_auth_file>,
     .path = true,
     .example = "/etc/jaco/registries.json",
     .help = "File with credentials for registries, from `skopeo login "
             "--authfile`. Every job may use them"},
    {.key = "agent_task_user",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseText(value, &config->agent.task_user);
         },
     .fallback = "`nobody`",
     .help = "Default user for `raw_exec` tasks if the agent runs as root"},
    {.key = "agent_cpu_mhz",
     .parse = SetCapacity<&AgentConfig::cpu_mhz>,
     .fallback = "the total of all cores",
     .example = "8000",
     .help = "CPU capacity that this node offers to tasks, in MHz"},
    {.key = "agent_memory_mb",
     .parse = SetCapacity<&AgentConfig::memory_mb>,
     .fallback = "all of the host's memory",
     .example = "4096",
     .help = "Memory that this node offers to tasks, in MiB"},
    {.key = "agent_disk_mb",
     .parse = SetCapacity<&AgentConfig::disk_mb>,
     .fallback = "the size of the disk",
     .example = "20000",
     .help =
         "Disk space in `agent_dir` that this node offers to tasks, in MiB"},
    {.key = "agent_reserved_cpu_mhz",
     .parse = SetCapacity<&AgentConfig::reserved_cpu_mhz>,
     .example = "500",
     .help = "Part of the node's CPU capacity that is kept from tasks, in MHz"},
    {.key = "agent_reserved_memory_mb",
     .parse = SetCapacity<&AgentConfig::reserved_memory_mb>,
     .example = "512",
     .help = "Part of the node's memory that is kept from tasks, in MiB"},
    {.key = "agent_reserved_disk_mb",
     .parse = SetCapacity<&AgentConfig::reserved_disk_mb>,
     .example = "1024",
     .help = "Part of the node's disk space that is kept from tasks, in MiB"},
    {.key = "agent_servers",
     .parse = AddAgentServer,
     .list = true,
     .fallback = "the server on this host",
     .example = "[10.0.0.5, 10.0.0.6]",
     .help = "List of up to 64 server API addresses for a [node without a "
             "server](agent.md#add-a-node-without-a-server), each as "
             "`HOST[:PORT]`"},
    {.key = "agent_token",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseText(value, &config->agent.token);
         },
     .variable = "JACO_AGENT_TOKEN",
     .help = "Token with which a node without a server joins, from `jaco token "
             "issue --agent`. Prefer `agent_token_file`"},
    {.key = "agent_token_file",
     .parse = SetAgentPath<&AgentConfig::token_file>,
     .path = true,
     .example = "/etc/jaco/agent_token",
     .help = "File that holds the `agent_token`"},
    {.key = "agent_ca_file",
     .parse = SetAgentPath<&AgentConfig::ca_file>,
     .path = true,
     .example = "/etc/jaco/ca.crt",
     .help = "File with the cluster's CA certificate, with which a node "
             "without a server verifies the servers"},
    {.key = "heartbeat_ttl",
     .parse = SetHeartbeatTime<&Config::heartbeat_ttl>,
     .fallback = "`10s`",
     .help = "Time within which the leader expects a heartbeat from each "
             "agent, `100ms` to `1h`. Use the same value on all servers"},
    {.key = "heartbeat_grace",
     .parse = SetHeartbeatTime<&Config::heartbeat_grace>,
     .fallback = "`10s`",
     .help = "Additional time after `heartbeat_ttl` before a node that has "
             "missed heartbeats is marked down and its tasks are rescheduled"},
    {.key = "dns_listen",
     .parse = AddDnsListener,
     .list = true,
     .example = "[127.0.0.1:8600]",
     .help = "List of addresses on which to serve "
             "[DNS](../jobs/services.md#resolve-services-with-dns) for service "
             "discovery, each as `ADDRESS[:PORT]`. The default port is 8600"},
    {.key = "dns_domain",
     .parse = SetDnsDomain,
     .fallback = "`jaco`",
     .help = "DNS domain of service names, as in `web.service.jaco`"},
};

// Returns `text` as a quoted YAML string. Quotes inside it are hex-escaped.
std::string YamlText(absl::string_view text) {
  std::string quoted = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\' || absl::ascii_iscntrl(c)) {
      absl::StrAppend(&quoted, "\\x", absl::Hex(c, absl::kZeroPad2));
    } else {
      quoted += c;
    }
  }
  return quoted + "\"";
}

std::string YamlList(std::vector<std::string> items) {
  for (std::string& item : items) item = YamlText(item);
  return absl::StrCat("[", absl::StrJoin(items, ", "), "]");
}

std::vector<std::string> PairItems(
    const std::map<std::string, std::string>& pairs) {
  std::vector<std::string> items;
  items.reserve(pairs.size());
  for (const auto& [key, value] : pairs) {
    items.push_back(absl::StrCat(key, "=", value));
  }
  return items;
}

std::string AgentListsText(const AgentConfig& agent) {
  const std::pair<absl::string_view, std::vector<std::string>> lists[] = {
      {"node_meta", PairItems(agent.meta)},
      {"agent_servers", agent.servers},
      {"agent_insecure_registries", agent.insecure_registries},
      {"agent_host_volumes", HostVolumeItems(agent)},
      {"agent_host_networks", PairItems(agent.host_networks)},
      {"agent_consul_catalog", agent.consul_catalog},
      {"ingress_trusted_proxies", agent.ingress_trusted_proxies},
      {"agent_dns_servers", agent.dns_servers}};
  std::string text;
  for (const auto& [key, items] : lists) {
    absl::StrAppend(&text, key, ": ", YamlList(items), "\n");
  }
  return text;
}

}  // namespace

absl::Span<const Setting> JobSettings() { return kJobSettings; }

std::string AgentDirectoryOf(const Config& config) {
  if (!config.agent.directory.empty()) return config.agent.directory;
  return absl::StrCat(config.data_dir, "/agent");
}

std::string VolumeDirectoryOf(const Config& config) {
  if (!config.agent.volume_dir.empty()) return config.agent.volume_dir;
  return AgentDirectoryOf(config) + "/volumes";
}

std::string AgentSettingsText(const Config& config) {
  const AgentConfig& agent = config.agent;
  const auto number = [](int64_t n) { return n == 0 ? "" : absl::StrCat(n); };
  const std::pair<absl::string_view, std::string> values[] = {
      {"node_name", config.node_name},
      {"data_dir", config.data_dir},
      {"unix_socket", config.unix_socket},
      {"listen_addr", config.listen_addr},
      // The agent would refuse a second use of the port.
      {"cluster_addr",
       config.shares_peer_port() ? "0.0.0.0:0" : config.cluster_addr},
      {"advertise", config.advertise},
      {"advertise_api", config.advertise_api},
      {"advertise_peers", config.advertise_peers},
      {"log_level", std::string(LogLevelName(config.log_level))},
      {"agent_dir", agent.directory},
      {"datacenter", agent.datacenter},
      {"node_class", agent.node_class},
      {"redundancy_zone", config.redundancy_zone},
      {"agent_raw_exec", agent.raw_exec ? "true" : "false"},
      {"agent_exec", agent.exec ? "true" : "false"},
      {"agent_cpu_hard_limit", agent.cpu_hard_limit ? "true" : "false"},
      {"agent_image_dir", agent.image_dir},
      {"agent_image_cache_mb", number(agent.image_cache_mb)},
      {"agent_registry_auth_file", agent.registry_auth_file},
      {"agent_task_user", agent.task_user},
      {"agent_cpu_mhz", number(agent.cpu_mhz)},
      {"agent_memory_mb", number(agent.memory_mb)},
      {"agent_disk_mb", number(agent.disk_mb)},
      {"agent_reserved_cpu_mhz", number(agent.reserved_cpu_mhz)},
      {"agent_reserved_memory_mb", number(agent.reserved_memory_mb)},
      {"agent_reserved_disk_mb", number(agent.reserved_disk_mb)},
      {"agent_network_interface", agent.network_interface},
      {"agent_token", agent.token},
      {"agent_token_file", agent.token_file},
      {"agent_ca_file", agent.ca_file},
      {"dns_domain", config.dns.domain},
      {"node_pool", agent.node_pool},
      {"agent_allow_host_paths", agent.allow_host_paths ? "true" : "false"},
      {"agent_allow_privileged", agent.allow_privileged ? "true" : "false"},
      {"agent_legacy_seccomp", agent.legacy_seccomp ? "true" : "false"},
      {"agent_secrets_on_disk", agent.secrets_on_disk ? "true" : "false"},
      {"agent_gc_disk_percent", number(agent.gc_disk_percent)},
      {"agent_gc_inode_percent", number(agent.gc_inode_percent)},
      {"agent_artifact_mb", number(agent.artifact_mb)},
      {"agent_artifact_timeout",
       absl::StrCat(agent.artifact_timeout.milliseconds(), "ms")},
      {"agent_volume_dir", agent.volume_dir},
      {"agent_transfer_port", number(agent.transfer_port)},
      {"agent_pause_limit",
       absl::StrCat(agent.pause_limit.milliseconds(), "ms")},
      {"agent_bridge_subnet", agent.bridge_subnet},
      {"agent_cni_path", agent.cni_path},
      {"agent_mesh", agent.mesh ? "true" : "false"},
      {"agent_mesh_port", number(agent.mesh_port)},
      {"agent_mesh_endpoint", agent.mesh_endpoint},
      {"agent_mesh_mtu", number(agent.mesh_mtu)},
      {"ingress_enabled", agent.ingress ? "true" : "false"},
      {"ingress_address", agent.ingress_address},
      {"ingress_http_port", number(agent.ingress_http_port)},
      {"ingress_https_port", number(agent.ingress_https_port)},
      {"acme_enabled", agent.acme ? "true" : "false"},
      {"acme_ca", agent.acme_ca},
      {"acme_ca_file", agent.acme_ca_file},
      {"acme_email", agent.acme_email},
      {"acme_dns_provider", agent.acme_dns_provider},
      {"acme_dns_env_file", agent.acme_dns_env_file},
      {"ingress_access_log", agent.ingress_access_log},
      {"vault_address", agent.vault_address},
      {"vault_ca_file", agent.vault_ca_file},
      {"vault_auth_path", agent.vault_auth_path}};
  std::string text;
  for (const auto& [key, value] : values) {
    if (!value.empty())
      absl::StrAppend(&text, key, ": ", YamlText(value), "\n");
  }
  return text + AgentListsText(agent);
}

}  // namespace jaco::cmd
