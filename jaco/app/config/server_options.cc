#include "jaco/app/config/server_options.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/config/memory_budget.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/base/secret_text.h"
#include "jaco/env/pki.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/net/api/host_names.h"
#include "jaco/server/apply_batch_limit.h"
#include "jaco/server/crypto/keyring.h"
#include "jaco/server/node/advertise_address.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::cmd {
namespace {

// docs/internals/decisions/0025-linger.md says why it is so long.
constexpr Duration kLinger = Milliseconds(5);

// The key may be root's, or appear only while systemd starts us: it is read
// once.
absl::StatusOr<std::shared_ptr<const server::Keyring>> ReadSealKey(
    const std::string& path, env::FileSystem& files) {
  if (path.empty()) return nullptr;
  const auto text = storage::ReadWholeFile(files, path);
  if (!text.ok()) return text.status();
  const auto cleaned = CleanSecret(text->value_or(""));
  auto key = server::Keyring::FromText(cleaned.value_or(""));
  if (!key.ok()) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat("seal_key_file ", path, ": ",
                                  text->has_value() ? key.status().message()
                                                    : "there is no such file"));
  }
  return std::make_shared<const server::Keyring>(*std::move(key));
}

// host:port, from `advertised` where that is set; a host alone has `port`.
std::string Advertised(const std::string& advertised, uint16_t port) {
  return ParseHostPort(advertised).ok() ? advertised
                                        : JoinHostPort(advertised, port);
}

std::string HostOfListener(const std::string& host_port) {
  return CanonicalHost(ParseHostPort(host_port)->host);
}

// A listener on one address says where the server is, and one on all of them
// nothing: "0.0.0.0" leaves it to the server.
std::string PeerAddress(const Config& config, uint16_t port) {
  if (!config.advertise_peers.empty()) {
    return Advertised(config.advertise_peers, port);
  }
  std::string host = config.advertise;
  if (host.empty()) host = HostOfListener(config.cluster_addr);
  const std::string api = HostOfListener(config.listen_addr);
  if (server::IsAnyHost(host) && !server::IsLoopbackHost(api) &&
      !server::IsAnyHost(api)) {
    host = api;
  }
  return JoinHostPort(host, port);
}

std::string ApiAddressOf(const Config& config) {
  const uint16_t port = ParseHostPort(config.listen_addr)->port;
  if (!config.advertise_api.empty()) {
    return Advertised(config.advertise_api, port);
  }
  return JoinHostPort(config.advertise.empty()
                          ? HostOfListener(config.listen_addr)
                          : config.advertise,
                      port);
}

bool FitsInCertificate(const std::string& host) {
  return !host.empty() && host.size() <= env::kHostBytesMax &&
         std::ranges::all_of(host, [](char c) {
           return absl::ascii_isalnum(c) || absl::StrContains("._-:", c);
         });
}

// Keys take writes while the disk has room for four flushes. A small disk would
// never have it for large ones.
void FitKeys(uintmax_t capacity, kv::RocksDbStoreOptions* keys) {
  constexpr uintmax_t kFlushesPerDisk = 32;
  constexpr uintmax_t kFlushBytesMin = uintmax_t{8} << 20;
  const uintmax_t fitting =
      std::max(capacity / kFlushesPerDisk, kFlushBytesMin);
  if (fitting >= keys->flush_bytes) return;
  keys->flush_bytes = fitting;
  keys->waiting_bytes_max = 3 * fitting;
  // Each step that frees space must fit into the room for those four flushes.
  kv::KvDatabaseSizes& sizes = keys->db.sizes;
  sizes.file_bytes = fitting / 2;
  sizes.index_file_bytes = std::min(sizes.index_file_bytes, sizes.file_bytes);
  sizes.rewrite_bytes = 2 * fitting;
  sizes.level_bytes = 4 * fitting;
}

bool HasOpenEtcdPort(const EtcdConfig& etcd) {
  return std::ranges::any_of(etcd.listeners, [&](const net::EtcdEndpoint& at) {
    return at.serves != net::EtcdEndpoint::Serves::kMetrics &&
           !at.host_port.empty() && (!at.tls || !etcd.client_cert_auth);
  });
}

}  // namespace

std::vector<std::string> HostsOfCertificate(const Config& config,
                                            const ConfigHost& host) {
  std::vector<std::string> hosts = config.tls_names;
  for (const std::string& advertised :
       {config.advertise, config.advertise_api, config.advertise_peers}) {
    const auto parsed = ParseHostPort(advertised);
    hosts.push_back(parsed.ok() ? parsed->host : advertised);
  }
  hosts.push_back(config.node_name);
  hosts.push_back(host.Name());
  hosts.push_back(HostOfListener(config.cluster_addr));
  hosts.push_back(HostOfListener(config.listen_addr));
  for (const ApiListener& listener : config.api_listeners) {
    hosts.push_back(HostOfListener(listener.host_port));
  }
  // Whatever this host is called, there is a certificate.
  std::erase_if(hosts, std::not_fn(FitsInCertificate));
  return hosts;
}

absl::StatusOr<server::ServerOptions> ServerOptionsOf(const Config& config,
                                                      uint16_t peer_port,
                                                      env::FileSystem& files,
                                                      const ConfigHost& host) {
  auto seal_key = ReadSealKey(config.seal_key_file, files);
  if (!seal_key.ok()) return seal_key.status();
  server::ServerOptions options;
  options.node_name = config.node_name;
  options.region = {.name = config.region,
                    .authority = config.authoritative_region};
  options.zone = config.redundancy_zone;
  options.non_voter = config.non_voting_server;
  options.data_dir = config.data_dir;
  options.peer_address = PeerAddress(config, peer_port);
  const std::vector<std::string> hosts = HostsOfCertificate(config, host);
  options.certificate_hosts =
      CertificateHosts(hosts, {}, env::kCertificateHostsMax);
  std::copy_if(hosts.begin(), hosts.end(),
               std::back_inserter(options.certificate_hosts),
               server::IsAnyHost);
  options.seal_key = *std::move(seal_key);
  options.raft = config.raft;
  server::LimitApplyBatch(&options.raft);
  options.raft.linger = std::min(kLinger, config.raft.heartbeat_interval / 4);
  options.raft.asks_at_start = true;
  options.jobs.heartbeat_ttl = config.heartbeat_ttl;
  options.jobs.heartbeat_grace = config.heartbeat_grace;
  options.integrity = config.integrity;
  options.access = config.access;
  options.access.etcd_port_is_open = HasOpenEtcdPort(config.etcd);
  options.etcd_membership = config.etcd.peers.membership;
  // In etcd, only an operator removes members.
  if (options.etcd_membership) {
    options.autopilot.config.set_cleanup_dead_servers(false);
  }
  FitKeys(host.DiskBytes(config.data_dir), &options.keys);
  const std::optional<int64_t> memory = config.memory_budget_bytes > 0
                                            ? config.memory_budget_bytes
                                            : AvailableMemory(host);
  if (memory.has_value()) FitKeysToMemory(*memory, &options.keys);
  options.keys.memory.part_bytes =
      static_cast<int64_t>(options.keys.flush_bytes / 2);
  return options;
}

server::BootstrapOptions BootstrapOptionsOf(const Config& config) {
  server::BootstrapOptions options;
  options.expect = config.bootstrap_expect;
  options.retry_join = config.retry_join;
  options.remote = config.remote_bootstrap;
  options.api_address = ApiAddressOf(config);
  options.initial_cluster_token = config.etcd.peers.initial_cluster_token;
  if (config.etcd.peers.membership) {
    options.listed_only =
        config.bootstrap_key.empty() && config.bootstrap_key_file.empty();
    options.listed_as = config.etcd.peers.initial_urls;
    // Notice a late member before the others stop waiting for it.
    options.retry_max = options.retry;
  }
  return options;
}

app::Settings AppSettingsOf(const Config& config,
                            server::ServerOptions server) {
  return {.server = std::move(server),
          .keys_quota_bytes = config.keys_quota_bytes,
          .keys_history = {.time = config.keys_history,
                           .revisions = config.keys_history_revisions},
          .etcd = config.etcd.options};
}

absl::StatusOr<std::string> ReadBootstrapKey(const Config& config,
                                             env::FileSystem& files) {
  const std::string& path = config.bootstrap_key_file;
  if (path.empty()) return config.bootstrap_key;
  auto text = storage::ReadFile(files, path);
  if (!text.ok()) return text;
  const auto key = CleanSecret(*text);
  const absl::Status status = key.ok() ? CheckBootstrapKey(*key) : key.status();
  if (!status.ok()) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("bootstrap_key_file ", path, ": ", status.message()));
  }
  return key;
}

}  // namespace jaco::cmd
