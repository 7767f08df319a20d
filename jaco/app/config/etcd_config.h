// The settings of the etcd API. settings_etcd.cc describes each of them.

#ifndef JACO_APP_CONFIG_ETCD_CONFIG_H_
#define JACO_APP_CONFIG_ETCD_CONFIG_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "jaco/kv/etcd/etcd_endpoint.h"
#include "jaco/kv/etcd/etcd_options.h"
#include "jaco/kv/proto/limits.h"

namespace jaco::cmd {

// The highest values of etcd_max_request_bytes and etcd_max_txn_ops.
inline constexpr int64_t kEtcdRequestBytesLimit = kv::kRequestBytesLimit;
inline constexpr int64_t kEtcdTxnOperationsLimit = INT32_MAX;

enum class TlsVersion { k12, k13 };

// How members find and authenticate each other. settings_etcd_peers.cc
// describes each field.
struct EtcdPeerConfig {
  // As in etcd, a trusted CA implies that clients must present a certificate.
  bool verifies_clients() const {
    return client_cert_auth || !trusted_ca_file.empty();
  }

  bool membership = false;
  std::vector<std::string> initial_urls;
  std::string initial_cluster_token;
  bool allow_unauthenticated = false;

  std::string cert_file;  // If empty, peer certificates are not used.
  std::string key_file;
  std::string client_cert_file;
  std::string client_key_file;
  std::string trusted_ca_file;
  bool client_cert_auth = false;
  std::string crl_file;
  std::vector<std::string> allowed_common_names;
  std::vector<std::string> allowed_hostnames;
  bool skip_address_check = false;
};

struct EtcdConfig {
  std::vector<net::EtcdEndpoint> listeners;  // If empty, the API is off.
  std::vector<std::string> advertise_urls;
  std::vector<std::string> advertise_peer_urls;
  bool allow_cleartext = false;

  std::string cert_file;  // If empty, the server's own certificate is used.
  std::string key_file;
  std::string trusted_ca_file;
  bool client_cert_auth = false;
  std::string client_crl_file;
  std::vector<std::string> client_hostnames;
  TlsVersion tls_min_version = TlsVersion::k12;
  TlsVersion tls_max_version = TlsVersion::k13;
  std::vector<std::string> cipher_suites;

  EtcdPeerConfig peers;

  bool gateway = true;
  std::vector<std::string> cors_origins;
  std::vector<std::string> allowed_hosts;

  uint32_t streams_max = 16'384;
  // If true, streams_max also limits all calls of the JSON gateway together.
  bool limits_gateway = false;
  std::optional<bool> client_thread;  // If unset, the cores decide.
  server::EtcdOptions options;
};

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_ETCD_CONFIG_H_
