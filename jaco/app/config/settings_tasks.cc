#include "jaco/app/config/settings_tasks.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "jaco/app/config/agent_values.h"
#include "jaco/app/config/setting_values.h"
#include "jaco/app/config/subnet.h"
#include "jaco/base/host_port.h"
#include "jaco/base/ip_address.h"

namespace jaco::cmd {
namespace {

constexpr size_t kNamedItemsMax = 64;
constexpr size_t kItemNameBytesMax = 128;
constexpr size_t kInterfaceBytesMax = 15;

// Returns true if `text` consists of letters, digits and `signs`.
bool IsWordWith(absl::string_view signs, absl::string_view text) {
  return !text.empty() && text.size() <= kItemNameBytesMax &&
         absl::c_all_of(text, [signs](char c) {
           return absl::ascii_isalnum(c) || absl::StrContains(signs, c);
         });
}

template <typename Item>
absl::Status AddNamedItem(const std::string& name, Item item,
                          std::map<std::string, Item>* items) {
  if (items->size() >= kNamedItemsMax) {
    return InvalidValue(absl::StrCat("at most ", kNamedItemsMax, " items"));
  }
  if (items->emplace(name, std::move(item)).second) return absl::OkStatus();
  return InvalidValue(absl::StrCat(QuotedValue(name), " is repeated"));
}

absl::Status SetNodePool(const std::string& value, Config* config) {
  if (!IsWordWith("-_", value) || value == "all") {
    return NotA(value,
                "the name of a node pool: 1 to 128 letters, digits, dashes and "
                "underscores, other than \"all\"");
  }
  config->agent.node_pool = value;
  return absl::OkStatus();
}

absl::Status AddHostVolume(const std::string& value, Config* config) {
  std::pair<std::string, absl::string_view> parts =
      absl::StrSplit(value, absl::MaxSplits('=', 1));
  HostVolumeConfig volume;
  volume.read_only = absl::ConsumeSuffix(&parts.second, ":ro");
  // A group with per_alloc volumes asks for names such as data[0].
  if (!IsWordWith("-_.[]", parts.first) || parts.second.empty() ||
      absl::StrContains(parts.second, ':') || !IsPlainText(value)) {
    return NotA(value, "NAME=PATH or NAME=PATH:ro, such as data=/srv/data");
  }
  const absl::Status status =
      ParsePath(std::string(parts.second), &volume.path);
  if (!status.ok()) return status;
  return AddNamedItem(parts.first, std::move(volume),
                      &config->agent.host_volumes);
}

bool IsInterfaceName(const std::string& text) {
  return IsWordWith("-_.:", text) && text.size() <= kInterfaceBytesMax &&
         IpBytes(text).empty();
}

absl::Status SetNetworkInterface(const std::string& value, Config* config) {
  if (!IsInterfaceName(value))
    return NotA(value, "the name of a network interface, such as eth0");
  config->agent.network_interface = value;
  return absl::OkStatus();
}

absl::Status AddHostNetwork(const std::string& value, Config* config) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(value, absl::MaxSplits('=', 1));
  const auto& [name, where] = parts;
  if (!IsWordWith("-_.", name) ||
      (!IsInterfaceName(where) && !ParseSubnet(where))) {
    return NotA(value, "NAME=CIDR or NAME=INTERFACE, such as lan=10.0.0.0/24");
  }
  return AddNamedItem(name, where, &config->agent.host_networks);
}

absl::Status SetBridgeSubnet(const std::string& value, Config* config) {
  const auto subnet = ParseSubnet(value);
  if (!subnet || absl::StrContains(value, ':') || subnet->bits < 16 ||
      subnet->bits > 29) {
    return NotA(value,
                "an IPv4 subnet from /16 to /29, such as 172.26.64.0/20");
  }
  config->agent.bridge_subnet = value;
  return absl::OkStatus();
}

absl::Status AddDnsServer(const std::string& value, Config* config) {
  if (IpBytes(value).empty()) return NotA(value, "an IP address");
  config->agent.dns_servers.push_back(value);
  return absl::OkStatus();
}

absl::Status AddCatalogNamespace(const std::string& value, Config* config) {
  // The setting looks like a switch, but these words would select nothing.
  const bool is_boolean = value == "true" || value == "false";
  if (is_boolean || (value != "*" && !IsWordWith("-", value)))
    return NotA(value, "a namespace such as default, or \"*\"");
  config->agent.consul_catalog.push_back(value);
  return absl::OkStatus();
}

template <int64_t AgentConfig::*kField>
absl::Status SetPercent(const std::string& value, Config* config) {
  return ParseNumber(value, 1, 100, &(config->agent.*kField));
}

absl::Status SetTransferPort(const std::string& value, Config* config) {
  return ParseNumber(value, 1, UINT16_MAX, &config->agent.transfer_port);
}

template <Duration AgentConfig::*kField>
absl::Status SetAgentTimeout(const std::string& value, Config* config) {
  absl::Duration time;
  if (!absl::ParseDuration(value, &time) || time < absl::Seconds(1) ||
      time > absl::Hours(24)) {
    return NotA(value, "a duration from 1s to 24h, such as 30m");
  }
  config->agent.*kField = Milliseconds(absl::ToInt64Milliseconds(time));
  return absl::OkStatus();
}

absl::Status SetVaultAddress(const std::string& value, Config* config) {
  const absl::string_view address = absl::StripSuffix(value, "/");
  absl::string_view host = address;
  const bool has_scheme = absl::ConsumePrefix(&host, "https://") ||
                          absl::ConsumePrefix(&host, "http://");
  if (!has_scheme || !IsWordWith("-_.:[]", host) ||
      !CompleteHostPort(host, 443).ok()) {
    return NotA(value, "a URL such as https://vault.lan:8200");
  }
  config->agent.vault_address = std::string(address);
  return absl::OkStatus();
}

absl::Status SetVaultAuthPath(const std::string& value, Config* config) {
  if (!IsWordWith("-_/", value))
    return NotA(value, "a mount path such as jwt-nomad");
  config->agent.vault_auth_path = value;
  return absl::OkStatus();
}

constexpr Setting kTaskSettings[] = {
    {.key = "node_pool",
     .parse = SetNodePool,
     .fallback = "`default`",
     .help = "Node pool of this node. The node runs only jobs that name this "
             "pool or `all`"},
    {.key = "agent_allow_host_paths",
     .parse = SetAgentBool<&AgentConfig::allow_host_paths>,
     .fallback = "`false`",
     .help = "Whether [containers](../jobs/containers.md) may mount any path "
             "of this "
             "node. Such jobs also need a privileged token"},
    {.key = "agent_allow_privileged",
     .parse = SetAgentBool<&AgentConfig::allow_privileged>,
     .fallback = "`false`",
     .help = "Whether containers may be privileged, or use devices, extra "
             "capabilities or the node's namespaces. Such jobs also need a "
             "privileged token"},
    {.key = "agent_legacy_seccomp",
     .parse = SetAgentBool<&AgentConfig::legacy_seccomp>,
     .fallback = "`false`",
     .help = "Whether `exec` tasks get the more permissive [seccomp "
             "profile](drivers.md#system-calls) of earlier releases"},
    {.key = "agent_secrets_on_disk",
     .parse = SetAgentBool<&AgentConfig::secrets_on_disk>,
     .fallback = "`false`",
     .help = "Whether a task's `secrets/` directory is on disk, as in earlier "
             "releases, instead of in memory"},
    {.key = "agent_host_volumes",
     .parse = AddHostVolume,
     .list = true,
     .example = "[data=/srv/data, certs=/etc/ssl/certs:ro]",
     .help =
         "List of up to 64 static [host volumes](../jobs/volumes.md), each as "
         "`NAME=PATH`, or `NAME=PATH:ro` if it is read-only"},
    {.key = "agent_volume_dir",
     .parse = SetAgentPath<&AgentConfig::volume_dir>,
     .path = true,
     .fallback = "`volumes` in the agent's directory, or [beside "
                 "`data_dir`](agent.md#files)",
     .example = "/srv/jaco-volumes",
     .help = "Directory that holds dynamic and named volumes. Only root should "
             "have access to it. If you change it, move the existing volumes"},
    {.key = "agent_transfer_port",
     .parse = SetTransferPort,
     .fallback = "`7002`",
     .help = "TCP port on which other nodes copy volumes from this node, or "
             "use its backup repository"},
    {.key = "agent_pause_limit",
     .parse = SetAgentTimeout<&AgentConfig::pause_limit>,
     .fallback = "`1m`",
     .help = "Maximum time for which a backup or a standby copy of a volume "
             "pauses its tasks, `1s` to `24h`. A copy that needs longer fails"},
    {.key = "agent_gc_disk_percent",
     .parse = SetPercent<&AgentConfig::gc_disk_percent>,
     .fallback = "`80`",
     .help = "Disk usage above which the agent deletes the [files of finished "
             "allocations](agent.md#garbage-collection), 1 to 100"},
    {.key = "agent_gc_inode_percent",
     .parse = SetPercent<&AgentConfig::gc_inode_percent>,
     .fallback = "`70`",
     .help = "Inode usage above which the agent deletes the files of finished "
             "allocations, 1 to 100"},
    {.key = "agent_artifact_mb",
     .parse = SetCapacity<&AgentConfig::artifact_mb>,
     .fallback = "`102400`",
     .help = "Maximum size of one "
             "[artifact](../jobs/containers.md#download-an-artifact), in MiB. "
             "Both the "
             "download and the unpacked files count"},
    {.key = "agent_artifact_timeout",
     .parse = SetAgentTimeout<&AgentConfig::artifact_timeout>,
     .fallback = "`30m`",
     .help = "Maximum time to download and unpack one artifact, `1s` to `24h`"},
    {.key = "agent_network_interface",
     .parse = SetNetworkInterface,
     .example = "eth1",
     .help = "Network interface whose address the node uses for the ports of "
             "tasks and for the mesh. It takes precedence over `advertise`"},
    {.key = "agent_host_networks",
     .parse = AddHostNetwork,
     .list = true,
     .example = "[public=eth0, private=10.0.0.0/24]",
     .help = "List of up to 64 networks that a port can select with "
             "`host_network`, each as `NAME=INTERFACE` or `NAME=CIDR`"},
    {.key = "agent_bridge_subnet",
     .parse = SetBridgeSubnet,
     .fallback = "the first unused /20 from 172.26.64.0 on",
     .example = "172.26.64.0/20",
     .help =
         "IPv4 subnet of the [bridge network](networking.md), from /16 to /29"},
    {.key = "agent_cni_path",
     .parse = SetAgentPath<&AgentConfig::cni_path>,
     .fallback = "`/usr/lib/cni:/opt/cni/bin:/usr/libexec/cni`",
     .help = "Directories with the CNI plugins, separated by colons"},
    {.key = "agent_dns_servers",
     .parse = AddDnsServer,
     .list = true,
     .fallback = "those in /etc/resolv.conf",
     .example = "[10.0.0.2]",
     .help = "List of the IP addresses of DNS servers that resolve names other "
             "than services for tasks"},
    {.key = "agent_consul_catalog",
     .parse = AddCatalogNamespace,
     .list = true,
     .example = "[default]",
     .help = "List of the namespaces whose services the agent offers without a "
             "token through [Consul's catalog "
             "API](../jobs/services.md#programs-that-expect-consul) at "
             "127.0.0.1:8500"},
    {.key = "vault_address",
     .parse = SetVaultAddress,
     .example = "https://vault.lan:8200",
     .help = "URL of the [Vault](../jobs/secrets.md) server for tasks with a "
             "`vault` "
             "block. Such tasks run only on nodes that set it"},
    {.key = "vault_ca_file",
     .parse = SetAgentPath<&AgentConfig::vault_ca_file>,
     .path = true,
     .fallback = "the host's CA certificates",
     .example = "/etc/jaco/vault-ca.crt",
     .help = "File with the CA certificates that verify Vault"},
    {.key = "vault_auth_path",
     .parse = SetVaultAuthPath,
     .fallback = "`jwt-nomad`",
     .help =
         "Mount path of the JWT auth method with which tasks log in to Vault"},
};

}  // namespace

absl::Span<const Setting> TaskSettings() { return kTaskSettings; }

std::vector<std::string> HostVolumeItems(const AgentConfig& agent) {
  std::vector<std::string> items;
  items.reserve(agent.host_volumes.size());
  for (const auto& [name, volume] : agent.host_volumes) {
    items.push_back(
        absl::StrCat(name, "=", volume.path, volume.read_only ? ":ro" : ""));
  }
  return items;
}

}  // namespace jaco::cmd
