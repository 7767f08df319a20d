// Translates the keys of every agent and those of servers.

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/app/config/nomad/address_template.h"
#include "jaco/app/config/nomad/nomad_translator.h"
#include "jaco/app/config/setting_values.h"
#include "jaco/base/host_port.h"
#include "jaco/net/api/host_names.h"
#include "jaco/server/node/advertise_address.h"

namespace jaco::cmd {
namespace {

constexpr uint16_t kNomadHttpPort = 4646;
constexpr uint16_t kNomadRpcPort = 4647;
constexpr uint16_t kNomadSerfPort = 4648;
constexpr char kNomadDefaultRegion[] = "global";

std::string Subdirectory(const std::string& path, absl::string_view name) {
  return absl::StrCat(absl::StripSuffix(path, "/"), "/", name);
}

// Returns the host of an address that may have a port or brackets.
std::string BareHost(const std::string& address) {
  const auto parsed = ParseHostPort(address);
  if (parsed.ok()) return parsed->host;
  return std::string(absl::StripSuffix(absl::StripPrefix(address, "["), "]"));
}

}  // namespace

void NomadTranslator::SetCommon() {
  // A client without a region joins that of its servers.
  if (is_server_ && config_.region.empty())
    Set("region", kNomadDefaultRegion, nullptr);
  if (const Entry entry = Find("log_level")) {
    std::string level = absl::AsciiStrToLower(Text(entry));
    if (level == "trace") level = "debug";
    if (level == "off" || level == "err") level = "error";
    Set("log_level", level, entry);
  }
  Set("agent", is_client_ ? "true" : "false", nullptr);
  SetDirectories();
}

void NomadTranslator::SetDirectories() {
  const Entry top = Find("data_dir");
  const Entry own = is_server_ ? Find("server.data_dir") : nullptr;
  for (const Entry entry : {top, own}) {
    if (entry == nullptr) continue;
    std::string path;
    const absl::Status status = ParsePath(Text(entry), &path);
    if (!status.ok()) return Refuse(entry, status.message());
  }
  if (const Entry entry = own != nullptr ? own : top) {
    Set("data_dir", Subdirectory(Text(entry), "jaco"), entry);
    WarnOfNomadState(entry, own != nullptr ? "raft" : "server/raft");
  }
  if (top == nullptr || !is_client_) return;
  // The server and the agent may run as different users.
  Set("agent_dir", Subdirectory(Text(top), "jaco-agent"), top);
  WarnOfNomadState(top, "client");
  if (const Entry entry = Find("client.host_volumes_dir"))
    Set("agent_volume_dir", Subdirectory(Text(entry), "jaco"), entry);
}

void NomadTranslator::WarnOfNomadState(Entry entry, const std::string& file) {
  const std::string path = Subdirectory(Text(entry), file);
  if (options_.host == nullptr) return;
  const auto names = options_.host->ListDirectory(path);
  if (!names.ok() || !names->has_value()) return;
  Warn(entry, absl::StrCat(path,
                           " holds Nomad's state, which jaco neither reads nor "
                           "changes: jobs, variables and dynamic volumes do "
                           "not carry over by themselves"));
}

void NomadTranslator::SetServer() {
  SetListeners();
  SetAdvertised();
  if (const Entry entry = Find("server.raft_multiplier")) {
    const int64_t factor = Number(entry, 1, 10, 1);
    Set("election_timeout_ms", absl::StrCat(1000 * factor), entry);
    Set("heartbeat_interval_ms", absl::StrCat(100 * factor), entry);
  }
  SetSecret();
  if (config_.bootstrap_expect != 1 && config_.retry_join.empty()) {
    Warn(Find("server.enabled"),
         "no other server is named, and jaco does not ask Consul: set "
         "server_join.retry_join, or run `jaco server join HOST:4648`");
  }
  if (!IsOn(Find("acl.enabled"))) {
    Warn(Find("server.enabled"),
         "unlike Nomad without ACLs, the API requires a token on the network: "
         "issue one with `jaco token issue`");
  }
}

void NomadTranslator::SetSecret() {
  const Entry encrypt = Find("server.encrypt");
  if (options_.has_key || !config_.bootstrap_key.empty() ||
      !config_.bootstrap_key_file.empty()) {
    if (encrypt != nullptr)
      treatments_[encrypt] = "no effect. Another bootstrap key is set";
    return;
  }
  if (encrypt == nullptr) {
    if (config_.bootstrap_expect <= 1 && config_.retry_join.empty()) return;
    return Refuse(
        Find("server.enabled"),
        "servers need a shared secret to form a cluster. Generate one with "
        "`openssl rand -base64 32`, and give it to all servers as "
        "server.encrypt or in $JACO_BOOTSTRAP_KEY");
  }
  const std::string key = Text(encrypt);
  const absl::Status valid = CheckBootstrapKey(key);
  if (!valid.ok()) return Refuse(encrypt, valid.message());
  // Federated Nomad regions share the key, and list each other's servers in
  // retry_join. They must not merge into one cluster.
  Set("bootstrap_key",
      config_.region == kNomadDefaultRegion ? key : key + ":" + config_.region,
      encrypt);
  if (options_.host == nullptr) return;
  const auto warning =
      options_.host->CheckPrivate("secret server.encrypt", encrypt->path);
  secret_status_ = warning.status();
  if (warning.ok() && !warning->empty()) config_.warnings.push_back(*warning);
}

void NomadTranslator::SetListeners() {
  const auto hosts_of = [this](const char* key) {
    const Entry entry = Find(key) != nullptr ? Find(key) : Find("bind_addr");
    const std::string text =
        entry == nullptr ? "0.0.0.0" : Render(entry, Text(entry));
    return std::pair(entry, text);
  };
  const auto port_of = [this](const char* key, uint16_t otherwise) {
    return static_cast<uint16_t>(Number(Find(key), 1, UINT16_MAX, otherwise));
  };
  const auto [rpc, rpc_host] = hosts_of("addresses.rpc");
  for (const char* setting : {"listen_addr", "cluster_addr"}) {
    Set(setting,
        JoinHostPort(BareHost(rpc_host), port_of("ports.rpc", kNomadRpcPort)),
        rpc);
  }
  const auto [serf, serf_host] = hosts_of("addresses.serf");
  const uint16_t serf_port = port_of("ports.serf", kNomadSerfPort);
  Set("api_listeners",
      "https://" + JoinHostPort(BareHost(serf_host), serf_port), serf);
  const auto [http, http_hosts] = hosts_of("addresses.http");
  for (const absl::string_view host :
       absl::StrSplit(http_hosts, ' ', absl::SkipEmpty())) {
    SetHttpListeners(BareHost(std::string(host)),
                     port_of("ports.http", kNomadHttpPort), http);
  }
  AddJoinAddresses(
      "retry_join",
      {"server.retry_join", "server.start_join",
       "server.server_join.retry_join", "server.server_join.start_join"},
      serf_port);
}

void NomadTranslator::SetHttpListeners(const std::string& host, uint16_t port,
                                       Entry from) {
  const auto listen = [&](const std::string& at) {
    const bool is_plain = !has_https_ && server::IsLoopbackHost(at);
    Set("api_listeners",
        (is_plain ? "http://" : "https://") + JoinHostPort(at, port), from);
  };
  if (!has_https_ && !server::IsLoopbackHost(host) &&
      warned_notes_.insert("plain HTTP").second) {
    Warn(from != nullptr ? from : Find("server.enabled"),
         absl::StrCat("port ", port,
                      " serves plain HTTP only on loopback: remote "
                      "clients need https:// and the cluster's CA"));
  }
  if (has_https_ || !IsAnyAddress(host)) return listen(host);
  // Nomad's CLI defaults to plain HTTP on loopback. A wildcard address would
  // take that port too, so each other address gets its own listener.
  listen("127.0.0.1");
  std::set<std::string> others;
  for (const HostInterface& at : interfaces_) {
    if (server::IsExternalInterface(at.name) &&
        !absl::StrContains(at.address, ':') && !IsLoopbackAddress(at.address)) {
      others.insert(at.address);
    }
  }
  std::ranges::for_each(others, listen);
}

void NomadTranslator::SetAdvertised() {
  std::set<std::string> hosts;
  for (const absl::string_view key :
       {"advertise.rpc", "advertise.http", "advertise.serf"}) {
    const Entry entry = Find(key);
    if (entry == nullptr) continue;
    const std::string address = Render(entry, Text(entry));
    const std::string host = BareHost(address);
    if (IsAnyAddress(host) || !hosts.insert(host).second) continue;
    if (key == "advertise.rpc") {
      Set("advertise_api", address, entry);
      Set("advertise_peers", address, entry);
    } else {
      Set("tls_names", host, entry);
    }
  }
}

std::string NomadTranslator::Render(Entry entry, const std::string& text,
                                    absl::string_view example) {
  if (!absl::StrContains(text, "{{")) return text;
  auto result = RenderAddressTemplate(text, interfaces_);
  if (!result.ok()) {
    Refuse(entry, result.status().message());
  } else if (options_.host == nullptr) {
    return std::string(example);
  } else if (result->empty()) {
    Refuse(entry, absl::StrCat("the template ", QuotedValue(text),
                               " matches no interface of this host"));
  }
  return std::move(result).value_or("");
}

void NomadTranslator::AddJoinAddresses(
    absl::string_view setting, const std::vector<absl::string_view>& keys,
    uint16_t port) {
  if (given_before_.contains(std::string(setting))) return;
  std::set<std::string> added;
  for (const absl::string_view key : keys) {
    for (const Entry entry : All(key)) {
      for (const std::string& text : entry->values) {
        // The message omits the text, which may hold credentials.
        const auto address =
            absl::StrContains(text, '=')
                ? InvalidValue(
                      "jaco has no cloud auto-join: list the servers' "
                      "addresses, or a DNS name for all of them")
                : CompleteHostPort(Render(entry, text), port);
        if (!address.ok()) {
          Refuse(entry, address.status().message());
        } else if (added.insert(*address).second) {
          Set(setting, *address, entry);
        }
      }
    }
  }
}

}  // namespace jaco::cmd
