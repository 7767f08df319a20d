#include "jaco/app/config/config_conflicts.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/app/config/setting_values.h"
#include "jaco/base/host_port.h"
#include "jaco/kv/etcd/etcd_endpoint.h"
#include "jaco/net/api/host_names.h"

namespace jaco::cmd {
namespace {

// ---- Addresses.

struct Place {
  absl::string_view setting;
  std::string host_port;
};

bool ServesOnlyMetrics(const net::EtcdEndpoint& endpoint) {
  return endpoint.serves == net::EtcdEndpoint::Serves::kMetrics;
}

absl::string_view ListenSettingOf(const net::EtcdEndpoint& endpoint) {
  if (endpoint.serves == net::EtcdEndpoint::Serves::kAll) return "etcd_listen";
  return ServesOnlyMetrics(endpoint) ? "etcd_metrics_listen"
                                     : "etcd_http_listen";
}

std::vector<Place> PlacesOf(const Config& config) {
  std::vector<Place> places = {{"listen_addr", config.listen_addr}};
  if (!config.shares_peer_port()) {
    places.push_back({"cluster_addr", config.cluster_addr});
  }
  for (const ApiListener& listener : config.api_listeners) {
    places.push_back({"api_listeners", listener.host_port});
  }
  for (const net::EtcdEndpoint& listener : config.etcd.listeners) {
    places.push_back({ListenSettingOf(listener), listener.host_port});
  }
  for (const std::string& listener : config.dns.listeners) {
    places.push_back({"dns_listen", listener});
  }
  return places;
}

// Returns true if the two addresses cannot be bound at the same time. A
// wildcard address conflicts with every address of its family on the same port.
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
                                         ", which use the same port"));
      }
      return InvalidValue(a.host_port == b.host_port
                              ? absl::StrCat(a.setting, " and ", b.setting,
                                             " are both ", a.host_port)
                              : absl::StrCat(a.setting, " ", a.host_port,
                                             " uses the same port as ",
                                             b.setting, " ", b.host_port));
    }
  }
  return absl::OkStatus();
}

// ---- Automatic bootstrap.

absl::Status CheckBootstrap(const Config& config) {
  const bool key = !config.bootstrap_key.empty();
  const bool key_file = !config.bootstrap_key_file.empty();
  if (key && key_file) {
    return InvalidValue("bootstrap_key and bootstrap_key_file are both set");
  }
  if ((config.bootstrap_expect > 1 || !config.retry_join.empty()) && !key &&
      !key_file && config.etcd.peers.cert_file.empty() &&
      !config.etcd.peers.allow_unauthenticated) {
    return InvalidValue(
        "bootstrap_expect and retry_join need a bootstrap_key, which must be "
        "the same on all servers so that they can authenticate each other");
  }
  return absl::OkStatus();
}

absl::Status CheckEtcdPeers(const EtcdPeerConfig& peers) {
  const bool has_certificate = !peers.cert_file.empty();
  if (!peers.membership && (has_certificate || peers.allow_unauthenticated)) {
    return InvalidValue(
        "etcd_peer_cert_file and etcd_peer_allow_unauthenticated need "
        "etcd_membership");
  }
  if (has_certificate == peers.key_file.empty() ||
      peers.client_cert_file.empty() != peers.client_key_file.empty()) {
    return InvalidValue("a peer certificate and its key must be set together");
  }
  if (!has_certificate &&
      (peers.verifies_clients() || !peers.client_cert_file.empty())) {
    return InvalidValue(
        "authentication by peer certificates needs an etcd_peer_cert_file");
  }
  if (peers.verifies_clients()) return absl::OkStatus();
  if (!peers.crl_file.empty() || !peers.allowed_common_names.empty() ||
      !peers.allowed_hostnames.empty()) {
    return InvalidValue(
        "etcd_peer_crl_file, etcd_peer_common_names and etcd_peer_hostnames "
        "need an etcd_peer_trusted_ca_file: without it, peers present no "
        "certificate");
  }
  if (has_certificate && !peers.allow_unauthenticated) {
    return InvalidValue(
        "etcd_peer_cert_file needs an etcd_peer_trusted_ca_file to verify "
        "joining servers");
  }
  return absl::OkStatus();
}

// ---- The etcd API.

absl::Status CheckCleartext(const EtcdConfig& etcd) {
  for (const net::EtcdEndpoint& listener : etcd.listeners) {
    if (listener.tls || etcd.allow_cleartext || ServesOnlyMetrics(listener) ||
        listener.host_port.empty() ||
        IsLoopbackAddress(ParseHostPort(listener.host_port)->host)) {
      continue;
    }
    return InvalidValue(
        absl::StrCat(ListenSettingOf(listener), ": ", listener.Url(),
                     " would expose all keys to the network: use https://, or "
                     "set etcd_allow_cleartext"));
  }
  return absl::OkStatus();
}

// Checks that etcd_client_cert_auth has an effect: clients without TLS present
// no certificate. An http:// address next to an https:// one is only a warning,
// because that is a common setup for local clients.
absl::Status CheckClientCertificates(Config* config) {
  std::vector<net::EtcdEndpoint> listeners = config->etcd.listeners;
  std::erase_if(listeners, ServesOnlyMetrics);
  if (!config->etcd.client_cert_auth || listeners.empty()) {
    return absl::OkStatus();
  }
  if (std::none_of(listeners.begin(), listeners.end(),
                   [](const auto& listener) { return listener.tls; })) {
    return InvalidValue(
        "etcd_client_cert_auth needs https:// in etcd_listen: over http://, "
        "any client can connect without a certificate");
  }
  for (const net::EtcdEndpoint& listener : listeners) {
    if (listener.tls) continue;
    config->warnings.push_back(
        absl::StrCat("etcd_client_cert_auth has no effect on ", listener.Url(),
                     ": any client can connect there without a certificate"));
  }
  return absl::OkStatus();
}

absl::Status CheckEtcd(Config* config) {
  const EtcdConfig& etcd = config->etcd;
  if (etcd.cert_file.empty() != etcd.key_file.empty()) {
    return InvalidValue(
        "etcd_cert_file and etcd_key_file must be set together");
  }
  if (etcd.client_cert_auth && etcd.trusted_ca_file.empty()) {
    return InvalidValue("etcd_client_cert_auth needs an etcd_trusted_ca_file");
  }
  if (!etcd.client_cert_auth &&
      (!etcd.client_crl_file.empty() || !etcd.client_hostnames.empty())) {
    return InvalidValue(
        "etcd_client_crl_file and etcd_client_hostnames need "
        "etcd_client_cert_auth: without it, clients present no certificate");
  }
  if (etcd.tls_min_version > etcd.tls_max_version) {
    return InvalidValue(
        "etcd_tls_min_version is newer than etcd_tls_max_version");
  }
  if (etcd.tls_min_version == TlsVersion::k13 && !etcd.cipher_suites.empty()) {
    return InvalidValue(
        "etcd_cipher_suites applies only to TLS 1.2, which "
        "etcd_tls_min_version excludes");
  }
  const absl::Status cleartext = CheckCleartext(etcd);
  return cleartext.ok() ? CheckClientCertificates(config) : cleartext;
}

// ---- Agent-only nodes.

absl::Status CheckAgent(const AgentConfig& agent) {
  const bool token = !agent.token.empty();
  const bool token_file = !agent.token_file.empty();
  if (agent.servers.empty()) {
    if (!token_file && agent.ca_file.empty()) return absl::OkStatus();
    return InvalidValue(
        "agent_token_file and agent_ca_file apply only to a node without a "
        "server: set agent_servers too");
  }
  if (agent.ca_file.empty()) {
    return InvalidValue(
        "agent_servers needs an agent_ca_file to verify the servers' "
        "certificates");
  }
  if (token && token_file) {
    return InvalidValue("agent_token and agent_token_file are both set");
  }
  if (token || token_file) return absl::OkStatus();
  return InvalidValue(
      "agent_servers needs an agent_token_file, with a token from `jaco token "
      "issue --agent`");
}

// ---- Regions.

absl::Status CheckRegion(const Config& config) {
  if (config.authoritative_region.empty() || !config.region.empty())
    return absl::OkStatus();
  return InvalidValue(
      "authoritative_region needs region, the name of this cluster's own "
      "region");
}

// ---- Scheduled backups and the web UI.

absl::Status CheckOps(const Config& config) {
  if (config.ui_cert_file.empty() != config.ui_key_file.empty()) {
    return InvalidValue("ui_cert_file and ui_key_file must be set together");
  }
  if (config.backups.directory.empty() !=
      config.backups.passphrase_file.empty()) {
    return InvalidValue(
        "backup_dir and backup_passphrase_file must be set together");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckSettingConflicts(Config* config) {
  absl::Status status = CheckAddresses(*config);
  if (status.ok()) status = CheckBootstrap(*config);
  if (status.ok()) status = CheckEtcdPeers(config->etcd.peers);
  if (status.ok()) status = CheckAgent(config->agent);
  if (status.ok()) status = CheckRegion(*config);
  if (status.ok()) status = CheckOps(*config);
  return status.ok() ? CheckEtcd(config) : status;
}

}  // namespace jaco::cmd
