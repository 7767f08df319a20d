// Translates the keys of clients.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/app/config/nomad/nomad_translator.h"

namespace jaco::cmd {
namespace {

constexpr uint16_t kNomadServersPort = 4647;

// Parses a size such as "100GB" or "512 MiB", and rounds it up to MiB.
std::optional<int64_t> ParseMebibytes(const std::string& text) {
  constexpr std::pair<absl::string_view, int64_t> kUnits[] = {
      {"", 1},
      {"b", 1},
      {"kb", 1000},
      {"mb", 1'000'000},
      {"gb", 1'000'000'000},
      {"kib", 1 << 10},
      {"mib", 1 << 20},
      {"gib", 1 << 30}};
  const size_t end =
      std::min(text.find_first_not_of("0123456789"), text.size());
  const std::string unit = text.substr(end);
  int32_t count = 0;
  if (!absl::SimpleAtoi(text.substr(0, end), &count)) return std::nullopt;
  for (const auto& [name, bytes] : kUnits) {
    if (absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(unit), name))
      return (count * bytes + (1 << 20) - 1) >> 20;
  }
  return std::nullopt;
}

}  // namespace

void NomadTranslator::SetClient() {
  if (!is_server_) SetServersOfClient();
  for (const Entry entry : All("client.meta.*"))
    Set("node_meta", absl::StrCat(entry->found.label, "=", Text(entry)), entry);
  SetNetworks();
  SetHostVolumes();
  SetDrivers();
  SetArtifactSize();
  if (!has_vault_) return;
  const Entry address = Find("vault.address");
  Set("vault_address",
      address != nullptr ? Text(address) : "https://vault.service.consul:8200",
      address);
}

void NomadTranslator::SetServersOfClient() {
  const size_t refusals = refusals_.size();
  AddJoinAddresses("agent_servers",
                   {"client.servers", "client.server_join.retry_join"},
                   kNomadServersPort);
  const AgentConfig& agent = config_.agent;
  std::vector<std::string> needs;
  if (agent.servers.empty() && refusals_.size() == refusals) {
    needs.emplace_back(
        "the client names no server, and jaco does not ask Consul: set "
        "client.servers");
  }
  if (agent.ca_file.empty() ||
      (agent.token.empty() && agent.token_file.empty() &&
       !options_.has_token)) {
    needs.emplace_back(
        "a client needs a token and the cluster's CA certificate. On a server, "
        "run `jaco token issue --name clients --agent` and copy node/ca.crt "
        "from its data directory. Then set agent_token_file and agent_ca_file "
        "in a jacod.yaml in the configuration directory, or in a second "
        "--config file");
  }
  const Entry enabled = Find("client.enabled");
  for (const std::string& need : needs)
    refusals_.push_back(absl::StrCat(enabled->Source(), ": ", need));
}

void NomadTranslator::SetNetworks() {
  constexpr absl::string_view kSetting = "agent_network_interface";
  const auto outward =
      std::ranges::find_if(interfaces_, &HostInterface::has_default_route);
  if (const Entry entry = Find("client.network_interface")) {
    const std::string name = Render(entry, Text(entry), "eth0");
    if (options_.host != nullptr &&
        !given_before_.contains(std::string(kSetting)) &&
        std::ranges::count(interfaces_, name, &HostInterface::name) == 0) {
      Refuse(entry, "this host has no such interface with an address");
    }
    Set(kSetting, name, entry);
  } else if (outward != interfaces_.end()) {
    Set(kSetting, outward->name, nullptr);
  }
  std::map<std::string, Entry> networks;
  for (const char* key :
       {"client.host_network.*.interface", "client.host_network.*.cidr"}) {
    for (const Entry entry : All(key)) {
      if (!AreOff(entry->values)) networks[entry->found.label] = entry;
    }
  }
  for (const auto& [name, entry] : networks) {
    Set("agent_host_networks",
        absl::StrCat(name, "=", Render(entry, Text(entry), "eth0")), entry);
  }
}

void NomadTranslator::SetHostVolumes() {
  std::map<std::string, Entry> modes;
  for (const Entry entry : All("client.host_volume.*.read_only"))
    modes[entry->found.label] = entry;
  for (const Entry entry : All("client.host_volume.*.path")) {
    const std::string& name = entry->found.label;
    Set("agent_host_volumes",
        absl::StrCat(name, "=", Text(entry), IsOn(modes[name]) ? ":ro" : ""),
        entry);
    modes.erase(name);
  }
  for (const auto& [name, entry] : modes)
    Refuse(entry, "the host volume has no path");
}

bool NomadTranslator::AllowsDriver(absl::string_view driver, Entry* list) {
  for (const absl::string_view kind :
       {"allowlist", "whitelist", "denylist", "blacklist"}) {
    const Entry entry = Find(absl::StrCat("client.options.driver.", kind));
    if (entry == nullptr) continue;
    const std::vector<std::string> names =
        absl::StrSplit(Text(entry), absl::ByAnyChar(", "));
    const bool allows = kind == "allowlist" || kind == "whitelist";
    if ((std::ranges::count(names, driver) > 0) == allows) continue;
    *list = entry;
    return false;
  }
  return true;
}

void NomadTranslator::SetDrivers() {
  const auto option = [this](absl::string_view key, absl::string_view older) {
    const Entry entry = Find(absl::StrCat("plugin.", key));
    return entry != nullptr ? entry
                            : Find(absl::StrCat("client.options.", older));
  };
  const auto set = [this](absl::string_view setting, bool is_on) {
    Set(setting, is_on ? "true" : "false", nullptr);
  };
  Entry list = nullptr;
  set("agent_raw_exec",
      IsOn(option("raw_exec.config.enabled", "driver.raw_exec.enable")) &&
          AllowsDriver("raw_exec", &list));
  const bool has_exec = AllowsDriver("exec", &list);
  if (has_exec != AllowsDriver("docker", &list) &&
      !given_before_.contains("agent_exec")) {
    Refuse(list,
           "jaco enables `exec`, `docker` and `podman` together: allow or deny "
           "both `exec` and `docker`, or set `agent_exec` in jacod.yaml");
  }
  set("agent_exec", has_exec);
  set("agent_allow_privileged", IsOn(option("docker.config.allow_privileged",
                                            "docker.privileged.enabled")));
  set("agent_allow_host_paths",
      IsOn(option("docker.config.volumes.enabled", "docker.volumes.enabled")));
  if (const Entry entry =
          option("docker.config.auth.config", "docker.auth.config"))
    Set("agent_registry_auth_file", Text(entry), entry);
}

void NomadTranslator::SetArtifactSize() {
  std::map<int64_t, Entry> sizes;
  for (const char* key : {"client.artifact.http_max_size",
                          "client.artifact.decompression_size_limit"}) {
    const Entry entry = Find(key);
    if (entry == nullptr) continue;
    const std::optional<int64_t> size = ParseMebibytes(Text(entry));
    if (!size) Refuse(entry, "must be a size such as 100GB");
    if (size.value_or(0) > 0) sizes[*size] = entry;
  }
  if (sizes.empty()) return;
  Set("agent_artifact_mb", absl::StrCat(sizes.begin()->first),
      sizes.begin()->second);
}

}  // namespace jaco::cmd
