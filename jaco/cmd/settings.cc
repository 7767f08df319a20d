#include "jaco/cmd/settings.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/host_port.h"
#include "jaco/cmd/host_address.h"
#include "jaco/cmd/setting_values.h"
#include "jaco/cmd/settings_jobs.h"
#include "jaco/server/formation/bootstrap_record.h"

namespace jaco::cmd {
namespace {

constexpr uint16_t kPeerPort = 7001;
constexpr uint16_t kEtcdPort = 2379;

// With clocks that are further off little is left of a lease.
constexpr int64_t kClockDriftMax = 500'000;
// Shorter, and a disk that syncs slowly makes elections; longer, and clients
// give up first.
constexpr int64_t kElectionTimeoutMsMin = 100;
constexpr int64_t kElectionTimeoutMsMax = 60'000;
constexpr int64_t kHeartbeatMsMin = 10;

absl::Status ParseListener(const std::string& value, uint16_t default_port,
                           ApiListener* listener) {
  absl::string_view rest = value;
  if (absl::ConsumePrefix(&rest, "http://")) {
    listener->tls = false;
  } else if (!absl::ConsumePrefix(&rest, "https://")) {
    return InvalidValue(
        absl::StrCat(QuotedValue(value),
                     " is neither https://HOST:PORT nor http://HOST:PORT"));
  }
  absl::ConsumeSuffix(&rest, "/");
  if (IsAddress(std::string(rest))) {
    return InvalidValue(absl::StrCat(QuotedValue(value), " has no port"));
  }
  return ParseListenAddress(std::string(rest), default_port,
                            &listener->host_port);
}

absl::Status AddApiListener(const std::string& value, Config* config) {
  ApiListener listener;
  const absl::Status status = ParseListener(value, kApiPort, &listener);
  if (!status.ok()) return status;
  if (!listener.tls &&
      !IsLoopbackAddress(ParseHostPort(listener.host_port)->host)) {
    return InvalidValue(absl::StrCat(
        QuotedValue(value), ": plain HTTP is for 127.0.0.1 and [::1] only"));
  }
  config->api_listeners.push_back(std::move(listener));
  return absl::OkStatus();
}

absl::Status AddEtcdListener(const std::string& value, Config* config) {
  ApiListener listener;
  absl::Status status = ParseListener(value, kEtcdPort, &listener);
  if (status.ok()) config->etcd.listeners.push_back(std::move(listener));
  return status;
}

absl::Status AddUrl(const std::string& value, std::vector<std::string>* urls) {
  absl::string_view rest = value;
  std::string address;
  if (!absl::ConsumePrefix(&rest, "http://") &&
      !absl::ConsumePrefix(&rest, "https://")) {
    return InvalidValue(absl::StrCat(QuotedValue(value),
                                     " is no URL, as https://10.0.0.5:2379"));
  }
  absl::ConsumeSuffix(&rest, "/");
  absl::Status status = ParseHostAndPort(std::string(rest), &address);
  if (status.ok() && !ParseHostPort(address).ok()) {
    status = InvalidValue(absl::StrCat(QuotedValue(value), " has no port"));
  }
  if (status.ok()) {
    urls->push_back(
        absl::StrCat(value.substr(0, value.find(':')), "://", address));
  }
  return status;
}

absl::Status AddTlsName(const std::string& value, Config* config) {
  constexpr size_t kNamesMax = 8;
  std::string host;
  const absl::Status status = ParseHost(value, &host);
  if (!status.ok()) return status;
  if (config->tls_names.size() >= kNamesMax) {
    return InvalidValue(absl::StrCat("at most ", kNamesMax, " names"));
  }
  config->tls_names.push_back(std::move(host));
  return absl::OkStatus();
}

absl::Status SetExpect(const std::string& value, Config* config) {
  int64_t expect = 0;
  const absl::Status status =
      ParseNumber(value, 1, server::kBootstrapExpectMax, &expect);
  if (status.ok()) config->bootstrap_expect = static_cast<uint32_t>(expect);
  return status;
}

absl::Status AddRetryJoin(const std::string& value, Config* config) {
  auto address = ApiAddress(value);
  if (!address.ok()) return InvalidValue(address.status().message());
  if (config->retry_join.size() >= server::kBootstrapAddressesMax) {
    return InvalidValue(
        absl::StrCat("at most ", server::kBootstrapAddressesMax, " addresses"));
  }
  config->retry_join.push_back(*std::move(address));
  return absl::OkStatus();
}

absl::Status SetBootstrapKey(const std::string& value, Config* config) {
  config->bootstrap_key = value;
  return CheckBootstrapKey(value);
}

absl::Status SetPriority(const std::string& value, Config* config) {
  int64_t priority = 0;
  const absl::Status status =
      ParseNumber(value, 0, raft::kPriorityMax, &priority);
  if (status.ok()) config->raft.priority = static_cast<uint8_t>(priority);
  return status;
}

absl::Status SetKeysQuota(const std::string& value, Config* config) {
  int64_t bytes = 0;
  const absl::Status status =
      ParseNumber(value, 0, std::numeric_limits<int64_t>::max(), &bytes);
  if (status.ok()) config->keys_quota_bytes = static_cast<uint64_t>(bytes);
  return status;
}

absl::Status SetKeysHistory(const std::string& value, Config* config) {
  constexpr int64_t kYears = 10;
  int64_t seconds = 0;
  const absl::Status status =
      ParseNumber(value, 0, kYears * 365 * 24 * 3600, &seconds);
  if (status.ok()) config->keys_history = Seconds(seconds);
  return status;
}

// In the order of the manual.
constexpr Setting kSettings[] = {
    {.key = "node_name",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseNodeName(value, &config->node_name);
         },
     .fallback = "the host's name",
     .example = "node-1",
     .help = "Name of this server in the cluster: up to 128 letters, digits, "
             "`-`, `.`, `_`. It is fixed once the server is a member: another "
             "name is warned of in the log, and means nothing until the server "
             "was removed and joins anew"},
    {.key = "data_dir",
     .parse =
         [](const std::string& value, Config* config) {
           return ParsePath(value, &config->data_dir);
         },
     .path = true,
     .variable = "JACO_DATA_DIR",
     .flag = "--data-dir",
     .fallback = "`/var/lib/jaco`",
     .help = "Directory where the server keeps its data. jacod creates it with "
             "mode 0700"},
    {.key = "unix_socket",
     .parse =
         [](const std::string& value, Config* config) {
           return ParsePath(value, &config->unix_socket);
         },
     .path = true,
     .variable = "JACO_SOCKET",
     .flag = "--socket",
     .fallback = "`/var/run/jaco/jaco.sock`",
     .help = "Socket of the API on this host. `jaco` reads the variable too"},
    {.key = "socket_group",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseText(value, &config->socket_group);
         },
     .fallback = "`jaco`, if there is one",
     .example = "jaco",
     .help = "Group that may use the socket, besides the daemon's user. A "
             "group that is named must exist, and jacod be in it: under "
             "systemd, by `SupplementaryGroups=` of the unit"},
    {.key = "listen_addr",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseListenAddress(value, kApiPort, &config->listen_addr);
         },
     .fallback = "`0.0.0.0:7000`",
     .help =
         "Address of the API on the network. It is HTTPS, with a token; see "
         "[Security](security.md)"},
    {.key = "api_listeners",
     .parse = AddApiListener,
     .list = true,
     .example = "[http://127.0.0.1:7002]",
     .help = "More addresses of the API, as a list. Each is "
             "`https://HOST:PORT`, or `http://HOST:PORT` on loopback"},
    {.key = "cluster_addr",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseListenAddress(value, kPeerPort, &config->cluster_addr);
         },
     .fallback = "`0.0.0.0:7001`",
     .help = "Address where the other servers connect. With `0.0.0.0`, they "
             "are told [an address of the host](cluster.md#addresses)"},
    {.key = "advertise",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseHost(value, &config->advertise);
         },
     .fallback = "where it listens",
     .example = "node-1.example.net",
     .help = "Host name or address under which others reach this server: the "
             "other servers, and clients of the API. It is needed behind NAT, "
             "in containers, and where the host has several addresses"},
    {.key = "advertise_api",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseHostAndPort(value, &config->advertise_api);
         },
     .fallback = "see `advertise`",
     .example = "203.0.113.5:17000",
     .help = "The same for the API alone, as `HOST[:PORT]`"},
    {.key = "advertise_peers",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseHostAndPort(value, &config->advertise_peers);
         },
     .fallback = "see `advertise`",
     .example = "203.0.113.5:17001",
     .help = "The same for the other servers alone, as `HOST[:PORT]`"},
    {.key = "tls_names",
     .parse = AddTlsName,
     .list = true,
     .example = "[jaco.example.net]",
     .help = "More names and addresses for the server's certificate, as a "
             "list. It has those of the host and what is advertised already. 8 "
             "at most"},
    {.key = "seal_key_file",
     .parse =
         [](const std::string& value, Config* config) {
           return ParsePath(value, &config->seal_key_file);
         },
     .path = true,
     .variable = "JACO_SEAL_KEY_FILE",
     .example = "/run/credentials/jacod.service/jaco-seal-key",
     .help = "File with 64 hex characters that seal the keyring on disk"},
    {.key = "leave_on_terminate",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseBool(value, &config->leave_on_terminate);
         },
     .fallback = "`false`",
     .help =
         "Whether SIGTERM takes the server out of its cluster for good. See "
         "[Fewer servers](cluster.md#fewer-servers)"},
    {.key = "remote_bootstrap",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseBool(value, &config->remote_bootstrap);
         },
     .fallback = "`false`",
     .help = "Whether programs on other hosts may make this server [found or "
             "join a cluster](api/redis.md) while it has none"},
    {.key = "bootstrap_expect",
     .parse = SetExpect,
     .example = "3",
     .help = "Number of servers that [found a cluster "
             "together](formation.md), "
             "1 to 63"},
    {.key = "retry_join",
     .parse = AddRetryJoin,
     .list = true,
     .example = "[10.0.0.5, 10.0.0.6, 10.0.0.7]",
     .help = "Addresses of these servers' APIs, as a list of `HOST[:PORT]`. 64 "
             "at most"},
    {.key = "bootstrap_key",
     .parse = SetBootstrapKey,
     .variable = "JACO_BOOTSTRAP_KEY",
     .help = "Secret by which these servers know each other: 16 to 1024 "
             "characters. It is better kept in a file of its own"},
    {.key = "bootstrap_key_file",
     .parse =
         [](const std::string& value, Config* config) {
           return ParsePath(value, &config->bootstrap_key_file);
         },
     .path = true,
     .variable = "JACO_BOOTSTRAP_KEY_FILE",
     .example = "/etc/jaco/bootstrap_key",
     .help = "File that holds the `bootstrap_key`"},
    {.key = "etcd_listen",
     .parse = AddEtcdListener,
     .list = true,
     .example = "[http://127.0.0.1:2379]",
     .help = "Addresses where [clients of etcd](api/etcd.md) are served, as a "
             "list. Each is `https://HOST:PORT`, or `http://HOST:PORT` on "
             "loopback"},
    {.key = "etcd_advertise_urls",
     .parse =
         [](const std::string& value, Config* config) {
           return AddUrl(value, &config->etcd.advertise_urls);
         },
     .list = true,
     .fallback = "see `etcd_listen`",
     .example = "[https://10.0.0.5:2379]",
     .help = "URLs that these clients are told for this server, as a list"},
    {.key = "etcd_advertise_peer_urls",
     .parse =
         [](const std::string& value, Config* config) {
           return AddUrl(value, &config->etcd.advertise_peer_urls);
         },
     .list = true,
     .fallback = "see `listen_addr`",
     .example = "[https://10.0.0.5:7000]",
     .help = "URLs at which other servers find this one, as these clients are "
             "told"},
    {.key = "etcd_cert_file",
     .parse =
         [](const std::string& value, Config* config) {
           return ParsePath(value, &config->etcd.cert_file);
         },
     .path = true,
     .fallback = "the server's own certificate",
     .example = "/etc/jaco/etcd.crt",
     .help = "File with the certificate that these clients are shown, in PEM"},
    {.key = "etcd_key_file",
     .parse =
         [](const std::string& value, Config* config) {
           return ParsePath(value, &config->etcd.key_file);
         },
     .path = true,
     .example = "/etc/jaco/etcd.key",
     .help = "File with the key of that certificate"},
    {.key = "etcd_trusted_ca_file",
     .parse =
         [](const std::string& value, Config* config) {
           return ParsePath(value, &config->etcd.trusted_ca_file);
         },
     .path = true,
     .example = "/etc/jaco/etcd-clients.crt",
     .help = "File with the authorities of these clients' certificates"},
    {.key = "etcd_client_cert_auth",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseBool(value, &config->etcd.client_cert_auth);
         },
     .fallback = "`false`",
     .help = "Whether each of these clients has to show a certificate. Its "
             "common name is then the name of the user"},
    {.key = "etcd_allow_cleartext",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseBool(value, &config->etcd.allow_cleartext);
         },
     .fallback = "`false`",
     .help = "Whether `etcd_listen` may have `http://` beyond loopback: "
             "everybody on the way reads and changes what is sent"},
    {.key = "record_dir",
     .parse =
         [](const std::string& value, Config* config) {
           return ParsePath(value, &config->record_dir);
         },
     .path = true,
     .flag = "--record",
     .example = "/var/lib/jaco/recordings",
     .help = "Directory that gets all inputs of the server, sealed, for "
             "`jaco-sim replay`. "
             "[Recordings](record.md) says more"},
    {.key = "record_bytes",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseNumber(value, int64_t{1} << 20, int64_t{1} << 50,
                              &config->record_bytes);
         },
     .flag = "--record-bytes",
     .fallback = "`1073741824`",
     .help =
         "Bytes that all recordings may take. One takes half of that at most"},
    {.key = "keys_quota_bytes",
     .parse = SetKeysQuota,
     .fallback = "`34359738368`",
     .help =
         "Bytes that the [keys](kv.md#limits) and their history may take on "
         "the leader's disk, before writes are refused. `0`: there is no "
         "limit. It should be the same on all servers"},
    {.key = "keys_history_seconds",
     .parse = SetKeysHistory,
     .fallback = "`86400`",
     .help = "Seconds for which [former values](kv.md#former-values) of keys "
             "can still be read, at least. `0`: until somebody compacts. It "
             "should be the same on all servers"},
    {.key = "keys_history_revisions",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseNumber(value, 0, std::numeric_limits<int64_t>::max(),
                              &config->keys_history_revisions);
         },
     .fallback = "`0`",
     .help = "Number of latest writes whose former values can still be read, "
             "instead of `keys_history_seconds`. `0`: the seconds hold"},
    {.key = "log_level",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseLogLevel(value, &config->log_level);
         },
     .variable = "JACO_LOG",
     .flag = "--log-level",
     .fallback = "`info`",
     .help = "Least level of what is logged: `debug`, `info`, `warn` or "
             "`error`. The log goes to standard error"},
    {.key = "election_timeout_ms",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseMilliseconds(value, kElectionTimeoutMsMin,
                                    kElectionTimeoutMsMax,
                                    &config->raft.election_timeout);
         },
     .fallback = "`1000`",
     .help = "Milliseconds without a leader before a server stands for "
             "election, 100 to 60000. It waits for one to two of these. At "
             "least three heartbeats"},
    {.key = "heartbeat_interval_ms",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseMilliseconds(value, kHeartbeatMsMin,
                                    kElectionTimeoutMsMax,
                                    &config->raft.heartbeat_interval);
         },
     .fallback = "`100`",
     .help = "Milliseconds between the leader's heartbeats, 10 to 60000"},
    {.key = "priority",
     .parse = SetPriority,
     .fallback = "`100`",
     .help = "Preference for this server as the leader, 0 to 100. Of the "
             "voters, one with the highest leads ([Who "
             "leads](voting.md#who-leads))"},
    {.key = "lease_reads",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseBool(value, &config->raft.lease_reads);
         },
     .fallback = "`false`",
     .help = "Whether the leader answers reads by its lease. See [Lease "
             "reads](voting.md#lease-reads) before"},
    {.key = "clock_drift_ppm_max",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseNumber(value, 0, kClockDriftMax,
                              &config->raft.clock_drift_ppm_max);
         },
     .fallback = "`100000`",
     .help =
         "Largest error of the rate of any server's clock, in millionths, 0 "
         "to 500000. It is for leases"},
};

}  // namespace

absl::Span<const Setting> Settings() {
  static const auto* const kAll = [] {
    auto* const all =
        new std::vector<Setting>(std::begin(kSettings), std::end(kSettings));
    all->insert(all->end(), JobSettings().begin(), JobSettings().end());
    return all;
  }();
  return *kAll;
}

const Setting* FindSetting(absl::string_view key) {
  const auto found = std::find_if(
      Settings().begin(), Settings().end(),
      [key](const Setting& setting) { return setting.key == key; });
  return found == Settings().end() ? nullptr : found;
}

std::vector<std::string> SettingKeys() {
  std::vector<std::string> keys;
  for (const Setting& setting : Settings()) {
    keys.emplace_back(setting.key);
  }
  return keys;
}

}  // namespace jaco::cmd
