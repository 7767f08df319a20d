#include "jaco/cmd/config_together.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/host_port.h"
#include "jaco/cmd/host_address.h"
#include "jaco/cmd/setting_values.h"

namespace jaco::cmd {
namespace {

// ---- Addresses.

struct Place {
  absl::string_view setting;
  std::string host_port;
};

std::vector<Place> PlacesOf(const Config& config) {
  std::vector<Place> places = {{"listen_addr", config.listen_addr},
                               {"cluster_addr", config.cluster_addr}};
  for (const ApiListener& listener : config.api_listeners) {
    places.push_back({"api_listeners", listener.host_port});
  }
  for (const ApiListener& listener : config.etcd.listeners) {
    places.push_back({"etcd_listen", listener.host_port});
  }
  for (const std::string& listener : config.dns.listeners) {
    places.push_back({"dns_listen", listener});
  }
  return places;
}

// An address of all interfaces leaves none for others of its family.
bool Clash(const std::string& one, const std::string& other) {
  const auto a = ParseHostPort(one), b = ParseHostPort(other);
  if (!a.ok() || !b.ok() || a->port != b->port || a->port == 0) return false;
  const bool same_family =
      absl::StrContains(a->host, ":") == absl::StrContains(b->host, ":");
  return a->host == b->host ||
         (same_family && (IsAnyAddress(a->host) || IsAnyAddress(b->host)));
}

absl::Status CheckAddresses(const Config& config) {
  const std::vector<Place> places = PlacesOf(config);
  for (size_t i = 0; i < places.size(); ++i) {
    for (size_t j = i + 1; j < places.size(); ++j) {
      const Place &a = places[i], &b = places[j];
      if (!Clash(a.host_port, b.host_port)) continue;
      if (a.setting == b.setting) {
        return InvalidValue(absl::StrCat(a.setting, " has ", a.host_port,
                                         " and ", b.host_port,
                                         ": one port twice"));
      }
      return InvalidValue(a.host_port == b.host_port
                              ? absl::StrCat(a.setting, " and ", b.setting,
                                             " are both ", a.host_port)
                              : absl::StrCat(a.setting, " ", a.host_port,
                                             " takes the port of ", b.setting,
                                             " ", b.host_port));
    }
  }
  return absl::OkStatus();
}

// ---- Servers that find each other.

absl::Status CheckBootstrap(const Config& config) {
  const bool key = !config.bootstrap_key.empty();
  const bool key_file = !config.bootstrap_key_file.empty();
  if (key && key_file) {
    return InvalidValue("bootstrap_key and bootstrap_key_file are both set");
  }
  if ((config.bootstrap_expect > 1 || !config.retry_join.empty()) && !key &&
      !key_file) {
    return InvalidValue(
        "bootstrap_expect and retry_join need a bootstrap_key, the same on all "
        "servers, by which they know each other");
  }
  return absl::OkStatus();
}

// ---- Clients of etcd.

absl::Status CheckCleartext(const EtcdConfig& etcd) {
  for (const ApiListener& listener : etcd.listeners) {
    if (listener.tls || etcd.allow_cleartext ||
        IsLoopbackAddress(ParseHostPort(listener.host_port)->host)) {
      continue;
    }
    return InvalidValue(absl::StrCat(
        "etcd_listen: http://", listener.host_port,
        " would show all keys to the network: use https://, or set "
        "etcd_allow_cleartext"));
  }
  return absl::OkStatus();
}

// Clients without TLS show no certificate. Beside https:// such an address
// is usual, for programs of the same host.
absl::Status CheckClientCertificates(Config* config) {
  const auto& listeners = config->etcd.listeners;
  if (!config->etcd.client_cert_auth || listeners.empty()) {
    return absl::OkStatus();
  }
  if (std::none_of(listeners.begin(), listeners.end(),
                   [](const ApiListener& listener) { return listener.tls; })) {
    return InvalidValue(
        "etcd_client_cert_auth needs https:// in etcd_listen: with http:// "
        "everybody gets in without a certificate");
  }
  for (const ApiListener& listener : listeners) {
    if (listener.tls) continue;
    config->warnings.push_back(absl::StrCat(
        "etcd_client_cert_auth does not count at http://", listener.host_port,
        ": everybody gets in there without a certificate"));
  }
  return absl::OkStatus();
}

absl::Status CheckEtcd(Config* config) {
  const EtcdConfig& etcd = config->etcd;
  if (etcd.cert_file.empty() != etcd.key_file.empty()) {
    return InvalidValue("etcd_cert_file and etcd_key_file belong together");
  }
  if (etcd.client_cert_auth && etcd.trusted_ca_file.empty()) {
    return InvalidValue("etcd_client_cert_auth needs an etcd_trusted_ca_file");
  }
  const absl::Status cleartext = CheckCleartext(etcd);
  return cleartext.ok() ? CheckClientCertificates(config) : cleartext;
}

// ---- Hosts without a server.

absl::Status CheckAgent(const AgentConfig& agent) {
  const bool token = !agent.token.empty();
  const bool token_file = !agent.token_file.empty();
  if (agent.servers.empty()) {
    if (!token_file && agent.ca_file.empty()) return absl::OkStatus();
    return InvalidValue(
        "agent_token_file and agent_ca_file are for a host without a server, "
        "which needs agent_servers");
  }
  if (agent.ca_file.empty()) {
    return InvalidValue(
        "agent_servers needs an agent_ca_file, by which the servers are known");
  }
  if (token && token_file) {
    return InvalidValue("agent_token and agent_token_file are both set");
  }
  if (token || token_file) return absl::OkStatus();
  return InvalidValue(
      "agent_servers needs an agent_token_file, with a token from `jaco token "
      "issue --agent`");
}

}  // namespace

absl::Status CheckTogether(Config* config) {
  absl::Status status = CheckAddresses(*config);
  if (status.ok()) status = CheckBootstrap(*config);
  if (status.ok()) status = CheckAgent(config->agent);
  return status.ok() ? CheckEtcd(config) : status;
}

}  // namespace jaco::cmd
