#include "jaco/app/config/settings_etcd_peers.h"

#include <string>

#include "absl/status/status.h"
#include "jaco/app/config/etcd_config.h"
#include "jaco/app/config/setting_values.h"

namespace jaco::cmd {
namespace {

template <auto kField>
absl::Status ParsePeerSwitch(const std::string& value, Config* config) {
  return ParseBool(value, &(config->etcd.peers.*kField));
}

template <auto kField>
absl::Status ParsePeerPath(const std::string& value, Config* config) {
  return ParsePath(value, &(config->etcd.peers.*kField));
}

template <auto kField>
absl::Status ParsePeerList(const std::string& value, Config* config) {
  if (value.empty()) return InvalidValue("an item is empty");
  (config->etcd.peers.*kField).push_back(value);
  return absl::OkStatus();
}

absl::Status ParseInitialClusterToken(const std::string& value,
                                      Config* config) {
  if (value.empty()) return InvalidValue("the token is empty");
  config->etcd.peers.initial_cluster_token = value;
  return absl::OkStatus();
}

constexpr Setting kEtcdPeerSettings[] = {
    {.key = "etcd_membership",
     .parse = ParsePeerSwitch<&EtcdPeerConfig::membership>,
     .fallback = "`false`",
     .help = "Whether the server follows [etcd's membership "
             "rules](etcd-flags.md#etcds-rules-in-jacod). `cluster_addr` may "
             "then equal `listen_addr`"},
    {.key = "etcd_initial_peer_urls",
     .parse = ParsePeerList<&EtcdPeerConfig::initial_urls>,
     .list = true,
     .example = "[https://a.example.com:2380]",
     .help = "List of additional peer URLs under which the other servers may "
             "expect this one"},
    {.key = "etcd_initial_cluster_token",
     .parse = ParseInitialClusterToken,
     .example = "production-1",
     .help = "Token that identifies a new cluster. Servers with different "
             "tokens do not bootstrap a cluster together"},
    {.key = "etcd_peer_allow_unauthenticated",
     .parse = ParsePeerSwitch<&EtcdPeerConfig::allow_unauthenticated>,
     .fallback = "`false`",
     .help =
         "Whether an expected member may join without authentication. It has "
         "no effect with a `bootstrap_key` or an `etcd_peer_trusted_ca_file`"},
    {.key = "etcd_peer_cert_file",
     .parse = ParsePeerPath<&EtcdPeerConfig::cert_file>,
     .path = true,
     .example = "/etc/jaco/peer.crt",
     .help = "PEM file with the [peer "
             "certificate](etcd-flags.md#peer-authentication-mtls) "
             "that authenticates this server during a join"},
    {.key = "etcd_peer_key_file",
     .parse = ParsePeerPath<&EtcdPeerConfig::key_file>,
     .path = true,
     .example = "/etc/jaco/peer.key",
     .help = "File with the private key for `etcd_peer_cert_file`"},
    {.key = "etcd_peer_client_cert_file",
     .parse = ParsePeerPath<&EtcdPeerConfig::client_cert_file>,
     .path = true,
     .example = "/etc/jaco/peer-client.crt",
     .help = "PEM file that replaces `etcd_peer_cert_file` for outgoing "
             "connections"},
    {.key = "etcd_peer_client_key_file",
     .parse = ParsePeerPath<&EtcdPeerConfig::client_key_file>,
     .path = true,
     .example = "/etc/jaco/peer-client.key",
     .help = "File with the private key for `etcd_peer_client_cert_file`"},
    {.key = "etcd_peer_trusted_ca_file",
     .parse = ParsePeerPath<&EtcdPeerConfig::trusted_ca_file>,
     .path = true,
     .example = "/etc/jaco/peer-ca.crt",
     .help = "File with the CA certificates for verifying peer certificates. "
             "Without it, the host's CAs are used"},
    {.key = "etcd_peer_client_cert_auth",
     .parse = ParsePeerSwitch<&EtcdPeerConfig::client_cert_auth>,
     .fallback = "`false`",
     .help = "Whether a joining server must present a peer certificate. "
             "`etcd_peer_trusted_ca_file` implies it"},
    {.key = "etcd_peer_crl_file",
     .parse = ParsePeerPath<&EtcdPeerConfig::crl_file>,
     .path = true,
     .example = "/etc/jaco/peers.crl",
     .help = "File with the revocation lists for peer certificates"},
    {.key = "etcd_peer_common_names",
     .parse = ParsePeerList<&EtcdPeerConfig::allowed_common_names>,
     .list = true,
     .example = "[etcd-peer]",
     .help = "List of common names, one of which a peer certificate must have"},
    {.key = "etcd_peer_hostnames",
     .parse = ParsePeerList<&EtcdPeerConfig::allowed_hostnames>,
     .list = true,
     .example = "[peers.example.com]",
     .help =
         "List of hosts, for one of which a peer certificate must be valid"},
    {.key = "etcd_peer_skip_address_check",
     .parse = ParsePeerSwitch<&EtcdPeerConfig::skip_address_check>,
     .fallback = "`false`",
     .help = "Whether a peer certificate is accepted from an address that it "
             "does not name"},
};

}  // namespace

absl::Span<const Setting> EtcdPeerSettings() { return kEtcdPeerSettings; }

}  // namespace jaco::cmd
