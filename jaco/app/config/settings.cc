#include "jaco/app/config/settings.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/app/config/memory_budget.h"
#include "jaco/app/config/setting_values.h"
#include "jaco/app/config/settings_access.h"
#include "jaco/app/config/settings_etcd.h"
#include "jaco/app/config/settings_etcd_peers.h"
#include "jaco/app/config/settings_jobs.h"
#include "jaco/app/config/settings_mesh.h"
#include "jaco/app/config/settings_ops.h"
#include "jaco/app/config/settings_regions.h"
#include "jaco/app/config/settings_tasks.h"
#include "jaco/base/host_port.h"
#include "jaco/cluster/formation/bootstrap_record.h"
#include "jaco/net/api/host_names.h"

namespace jaco::cmd {
namespace {

constexpr uint16_t kPeerPort = 7001;

// The maximum clock drift setting, in parts per million. A larger drift would
// make leader leases too short to be useful.
constexpr int64_t kClockDriftMax = 500'000;
// The allowed range of the election timeout. Below it, slow disk syncs cause
// elections. Above it, clients time out before a new leader is elected.
constexpr int64_t kElectionTimeoutMsMin = 100;
constexpr int64_t kElectionTimeoutMsMax = 60'000;
constexpr int64_t kHeartbeatMsMin = 10;

absl::Status AddApiListener(const std::string& value, Config* config) {
  ApiListener listener;
  const absl::Status status =
      ParseListenUrl(value, kApiPort, &listener.tls, &listener.host_port);
  if (!status.ok()) return status;
  if (!listener.tls &&
      !IsLoopbackAddress(ParseHostPort(listener.host_port)->host)) {
    return InvalidValue(
        absl::StrCat(QuotedValue(value),
                     ": plain HTTP is allowed only on 127.0.0.1 and [::1]"));
  }
  config->api_listeners.push_back(std::move(listener));
  return absl::OkStatus();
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

template <Duration server::IntegrityOptions::*kField>
absl::Status SetCheckInterval(const std::string& value, Config* config) {
  absl::Duration time;
  const bool is_valid =
      absl::ParseDuration(value, &time) &&
      (time == absl::ZeroDuration() ||
       (time >= absl::Seconds(1) && time <= absl::Hours(8760)));
  if (!is_valid) {
    return InvalidValue(
        absl::StrCat(QuotedValue(value),
                     " is not 0 or a duration from 1s to 8760h, such as 12h"));
  }
  config->integrity.*kField = Nanoseconds(absl::ToInt64Nanoseconds(time));
  return absl::OkStatus();
}

absl::Status SetScrubRate(const std::string& value, Config* config) {
  int64_t bytes = 0;
  const absl::Status status =
      ParseNumber(value, int64_t{1} << 20, int64_t{1} << 40, &bytes);
  if (status.ok()) {
    config->integrity.scrub_bytes_per_second = static_cast<uint64_t>(bytes);
  }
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

// The settings are listed in the order in which the manual shows them.
constexpr Setting kSettings[] = {
    {.key = "node_name",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseNodeName(value, &config->node_name);
         },
     .fallback = "the host name",
     .example = "node-1",
     .help = "Name of this server in the cluster: up to 128 letters, digits, "
             "`-`, `.`, `_`. The name is fixed once the server is a member. A "
             "different name causes a warning in the log and takes effect only "
             "after the server is removed and joins again"},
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
     .help = "Unix socket of the local API. `jaco` also reads the environment "
             "variable"},
    {.key = "socket_group",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseText(value, &config->socket_group);
         },
     .fallback = "`jaco`, if that group exists",
     .example = "jaco",
     .help = "Group that may use the socket, in addition to the daemon's user. "
             "If set, the group must exist and jacod must be a member of it; "
             "under systemd, use `SupplementaryGroups=` in the unit"},
    {.key = "listen_addr",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseListenAddress(value, kApiPort, &config->listen_addr);
         },
     .fallback = "`0.0.0.0:7000`",
     .help = "Network address of the API. It uses HTTPS and requires a token; "
             "see [Security](../operate/security.md)"},
    {.key = "api_listeners",
     .parse = AddApiListener,
     .list = true,
     .example = "[http://127.0.0.1:7002]",
     .help = "List of additional API addresses. Each is `https://HOST:PORT`, "
             "or `http://HOST:PORT` on loopback"},
    {.key = "cluster_addr",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseListenAddress(value, kPeerPort, &config->cluster_addr);
         },
     .fallback = "`0.0.0.0:7001`",
     .help = "Address on which to listen for other servers. With `0.0.0.0`, "
             "the server advertises [one of the host's "
             "addresses](../operate/cluster.md#addresses)"},
    {.key = "advertise",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseHost(value, &config->advertise);
         },
     .fallback = "the listen address",
     .example = "node-1.example.net",
     .help = "Host name or address to advertise to other servers and API "
             "clients. Set it behind NAT, in containers, and on hosts with "
             "several addresses"},
    {.key = "advertise_api",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseHostAndPort(value, &config->advertise_api);
         },
     .fallback = "see `advertise`",
     .example = "203.0.113.5:17000",
     .help = "Address to advertise for the API only, as `HOST[:PORT]`"},
    {.key = "advertise_peers",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseHostAndPort(value, &config->advertise_peers);
         },
     .fallback = "see `advertise`",
     .example = "203.0.113.5:17001",
     .help = "Address to advertise to other servers only, as `HOST[:PORT]`"},
    {.key = "tls_names",
     .parse = AddTlsName,
     .list = true,
     .example = "[jaco.example.net]",
     .help = "List of up to 8 additional names and addresses for the server's "
             "certificate. The certificate already includes the host's own and "
             "the advertised ones"},
    {.key = "seal_key_file",
     .parse =
         [](const std::string& value, Config* config) {
           return ParsePath(value, &config->seal_key_file);
         },
     .path = true,
     .variable = "JACO_SEAL_KEY_FILE",
     .example = "/run/credentials/jacod.service/jaco-seal-key",
     .help = "File with the key, 64 hex characters, that encrypts the keyring "
             "on disk"},
    {.key = "leave_on_terminate",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseBool(value, &config->leave_on_terminate);
         },
     .fallback = "`false`",
     .help = "Whether SIGTERM removes the server from its cluster permanently. "
             "See [removing servers](../operate/cluster.md#remove-a-server)"},
    {.key = "remote_bootstrap",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseBool(value, &config->remote_bootstrap);
         },
     .fallback = "`false`",
     .help = "Whether remote clients may make this server [create or join a "
             "cluster](api/redis.md) while it is not in one"},
    {.key = "bootstrap_expect",
     .parse = SetExpect,
     .example = "3",
     .help = "Number of servers that [bootstrap a cluster "
             "together](../operate/"
             "cluster.md#bootstrap-a-cluster-automatically), 1 to 63"},
    {.key = "retry_join",
     .parse = AddRetryJoin,
     .list = true,
     .example = "[10.0.0.5, 10.0.0.6, 10.0.0.7]",
     .help = "List of up to 64 API addresses of servers to bootstrap with or "
             "join, each as `HOST[:PORT]`"},
    {.key = "bootstrap_key",
     .parse = SetBootstrapKey,
     .variable = "JACO_BOOTSTRAP_KEY",
     .help = "Shared secret with which servers authenticate each other during "
             "bootstrap: 16 to 1024 characters. Prefer `bootstrap_key_file`"},
    {.key = "bootstrap_key_file",
     .parse =
         [](const std::string& value, Config* config) {
           return ParsePath(value, &config->bootstrap_key_file);
         },
     .path = true,
     .variable = "JACO_BOOTSTRAP_KEY_FILE",
     .example = "/etc/jaco/bootstrap_key",
     .help = "File that holds the `bootstrap_key`"},
    {.key = "record_dir",
     .parse =
         [](const std::string& value, Config* config) {
           return ParsePath(value, &config->record_dir);
         },
     .path = true,
     .flag = "--record",
     .example = "/var/lib/jaco/recordings",
     .help = "Directory in which to record all inputs of the server, "
             "encrypted, for `jaco-sim replay`. See "
             "[Recordings](../simulator/debug.md#record-and-replay-a-server)"},
    {.key = "record_bytes",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseNumber(value, int64_t{1} << 20, int64_t{1} << 50,
                              &config->record_bytes);
         },
     .flag = "--record-bytes",
     .fallback = "`1073741824`",
     .help = "Maximum total size of recordings, in bytes. A single recording "
             "uses at most half of it"},
    {.key = "memory_budget_bytes",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseNumber(value, kMemoryBudgetMin, int64_t{1} << 50,
                              &config->memory_budget_bytes);
         },
     .variable = "JACO_MEMORY_BUDGET_BYTES",
     .fallback = "the limit of the cgroup, or the machine's memory",
     .example = "1073741824",
     .help = "[Memory](limits.md#memory) in bytes for which the key-value "
             "store sizes its caches, buffers and responses"},
    {.key = "keys_quota_bytes",
     .parse = SetKeysQuota,
     .fallback = "`34359738368`",
     .help = "Storage quota in bytes for [keys](limits.md#key-value-store) and "
             "their "
             "history on the leader's disk. Writes are rejected above it; `0` "
             "means no limit. [Uploads](job-limits.md#uploads) may use a "
             "quarter. Use the same value on all servers"},
    {.key = "keys_history_seconds",
     .parse = SetKeysHistory,
     .fallback = "`86400`",
     .help = "Minimum number of seconds for which [old "
             "revisions](../etcd/keys.md#history-and-compaction) of keys stay "
             "readable. "
             "`0` keeps "
             "them until a client compacts them. Use the same value on all "
             "servers"},
    {.key = "keys_history_revisions",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseNumber(value, 0, std::numeric_limits<int64_t>::max(),
                              &config->keys_history_revisions);
         },
     .fallback = "`0`",
     .help = "Number of recent revisions to keep readable, instead of using "
             "`keys_history_seconds`. `0` means that `keys_history_seconds` "
             "applies"},
    {.key = "scrub_interval",
     .parse = SetCheckInterval<&server::IntegrityOptions::scrub_interval>,
     .fallback = "`24h`",
     .help = "Time between two background [scrubs](health.md#data-integrity) "
             "of the data "
             "directory. `0` turns them off"},
    {.key = "scrub_bytes_per_second",
     .parse = SetScrubRate,
     .fallback = "`16777216`",
     .help = "Read rate of the scrub of each store, in bytes per second"},
    {.key = "digest_check_interval",
     .parse = SetCheckInterval<&server::IntegrityOptions::digest_interval>,
     .fallback = "`60s`",
     .help = "Time between two [comparisons](health.md#data-integrity) of this "
             "server's "
             "data with that of the other members. `0` turns them off"},
    {.key = "log_level",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseLogLevel(value, &config->log_level);
         },
     .variable = "JACO_LOG",
     .flag = "--log-level",
     .fallback = "`info`",
     .help = "Minimum log level: `debug`, `info`, `warn` or `error`. The log "
             "goes to standard error"},
    {.key = "election_timeout_ms",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseMilliseconds(value, kElectionTimeoutMsMin,
                                    kElectionTimeoutMsMax,
                                    &config->raft.election_timeout);
         },
     .fallback = "`1000`",
     .help = "Election timeout in milliseconds, 100 to 60000. A server starts "
             "an election after one to two timeouts without a leader. It must "
             "be at least three heartbeat intervals"},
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
     .help = "Leadership priority of this server, 0 to 100. A voter with the "
             "highest priority [becomes the "
             "leader](consistency.md#leader-priority)"},
    {.key = "lease_reads",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseBool(value, &config->raft.lease_reads);
         },
     .fallback = "`false`",
     .help = "Whether the leader uses its lease to serve reads. Read [Lease "
             "reads](consistency.md#lease-reads) before you enable it"},
    {.key = "clock_drift_ppm_max",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseNumber(value, 0, kClockDriftMax,
                              &config->raft.clock_drift_ppm_max);
         },
     .fallback = "`100000`",
     .help = "Maximum clock drift of any server, in parts per million, 0 to "
             "500000. It is used for leases"},
    {.key = "member_quorum",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseBool(value, &config->raft.member_quorum);
         },
     .fallback = "`false`",
     .help = "Whether a write needs a [majority of all "
             "members](consistency.md#member-quorum), including non-voters"},
};

}  // namespace

absl::Span<const Setting> Settings() {
  static const auto* const kAll = [] {
    auto* const all =
        new std::vector<Setting>(std::begin(kSettings), std::end(kSettings));
    all->insert(all->end(), RegionSettings().begin(), RegionSettings().end());
    all->insert(all->end(), EtcdSettings().begin(), EtcdSettings().end());
    all->insert(all->end(), EtcdPeerSettings().begin(),
                EtcdPeerSettings().end());
    all->insert(all->end(), JobSettings().begin(), JobSettings().end());
    all->insert(all->end(), TaskSettings().begin(), TaskSettings().end());
    all->insert(all->end(), MeshSettings().begin(), MeshSettings().end());
    all->insert(all->end(), AccessSettingRows().begin(),
                AccessSettingRows().end());
    all->insert(all->end(), OpsSettings().begin(), OpsSettings().end());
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
