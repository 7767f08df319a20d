#ifndef JACO_APP_CONFIG_CONFIG_H_
#define JACO_APP_CONFIG_CONFIG_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/app/config/agent_config.h"
#include "jaco/app/config/config_host.h"
#include "jaco/app/config/etcd_config.h"
#include "jaco/base/logger.h"
#include "jaco/base/time.h"
#include "jaco/ops/backup/schedule_options.h"
#include "jaco/ops/integrity/integrity_options.h"
#include "jaco/raft/raft.h"
#include "jaco/server/access_settings.h"

namespace jaco::cmd {

inline constexpr absl::string_view kDefaultConfigPath = "/etc/jaco/jacod.yaml";
inline constexpr absl::string_view kDefaultSocket = "/var/run/jaco/jaco.sock";

// Where else the API is served.
struct ApiListener {
  bool tls = true;        // false: plain HTTP, on loopback only
  std::string host_port;  // a numeric address
};

// The services of jobs by DNS.
struct DnsConfig {
  std::vector<std::string> listeners;  // host:port; empty: it is not served
  std::string domain = "jaco";         // in lower case
};

// jacod's settings, valid as they stand. settings.h has their table.
struct Config {
  // Returns true if Raft has no port of its own.
  bool shares_peer_port() const {
    return (etcd.peers.membership || from_nomad) && cluster_addr == listen_addr;
  }

  std::string node_name;  // empty: the name of the host
  // settings_regions.cc describes the next four fields.
  std::string region;
  std::string authoritative_region;
  std::string redundancy_zone;
  bool non_voting_server = false;
  std::string data_dir = "/var/lib/jaco";
  std::string unix_socket = std::string(kDefaultSocket);
  std::string listen_addr = "0.0.0.0:7000";   // of the API
  std::string cluster_addr = "0.0.0.0:7001";  // of the peer transport
  std::vector<ApiListener> api_listeners;     // besides listen_addr
  // Where others reach this server, if that is not where it listens.
  std::string advertise;        // a host
  std::string advertise_api;    // host or host:port; goes before `advertise`
  std::string advertise_peers;  // likewise
  std::vector<std::string> tls_names;  // hosts; more for the certificate
  std::string socket_group;       // empty: `jaco`, if there is such a group
  std::string seal_key_file;      // empty: the keyring is not sealed
  uint32_t bootstrap_expect = 0;  // servers that found a cluster
  std::vector<std::string> retry_join;  // host:port of APIs
  std::string bootstrap_key;            // secret; empty: there is none
  std::string bootstrap_key_file;       // that holds it instead
  LogLevel log_level = LogLevel::kInfo;
  bool leave_on_terminate = false;  // SIGTERM takes the server out
  // The bootstrap API founds and joins also for those who come over TCP.
  bool remote_bootstrap = false;
  raft::Options raft;
  EtcdConfig etcd;
  std::optional<uint64_t> keys_quota_bytes;  // of the key store
  int64_t memory_budget_bytes = 0;           // 0: the machine's or the cgroup's
  // Former values of keys, as in server::RetentionOptions.
  Duration keys_history = Seconds(int64_t{24} * 3600);
  int64_t keys_history_revisions = 0;
  server::IntegrityOptions integrity;
  server::AccessOptions access;
  server::BackupScheduleOptions backups;
  std::string ui_cert_file;  // If empty, the browser CA issues a certificate.
  std::string ui_key_file;
  std::string alert_webhook_url;  // A secret.
  AgentConfig agent;
  DnsConfig dns;
  // The next two are as in server::JobOptions.
  Duration heartbeat_ttl = Seconds(10);
  Duration heartbeat_grace = Seconds(10);
  std::string record_dir;  // empty: nothing is recorded
  int64_t record_bytes = int64_t{1} << 30;
  bool from_nomad = false;            // Whether Nomad's agent files were read.
  bool agent_only = false;            // Whether those files enable no server.
  std::vector<std::string> warnings;  // of LoadConfig, for the log
  std::set<std::string> given;        // keys with a value of their own
};

// A bootstrap key that is worth the name; validation_failed, without a word of
// it.
absl::Status CheckBootstrapKey(absl::string_view key);

// The flags of a command line.
struct ConfigFlags {
  std::optional<std::string> config;      // --config
  bool dev = false;                       // --dev
  std::vector<std::string> more_configs;  // If --config is repeated.
  // For --explain. If set, it receives the treatment of each key of Nomad's
  // files, and LoadConfig examines nothing but the configuration.
  std::string* explanation = nullptr;
  // Of the settings that have a flag: the value by the setting's key.
  std::map<std::string, std::string> settings;
};

// The value of an environment variable; an empty one counts as unset.
using EnvironmentReader =
    absl::FunctionRef<std::optional<std::string>(const char* name)>;

// Reads `text`, a YAML map of keys of Config, over the defaults. The schema is
// closed. Errors begin with "<path>:<line>: ": parse_failed (not YAML),
// validation_failed (unknown or repeated key, wrong type, bad value).
absl::StatusOr<Config> ParseConfig(absl::string_view text,
                                   absl::string_view path);

// For `jacod --dev`, which keeps nothing and founds a cluster of its own:
// validation_failed for a setting that says otherwise. Its servers do not use
// the file at the default path.
absl::Status CheckDev(const Config& config);

// The settings in force: flags over environment ($JACO_CONFIG, and the
// variables of the settings) over the YAML file over Nomad's agent files over
// defaults. Only the file at the default path may be missing. Also not_found,
// and permission_denied for a file with a secret that everybody on the host may
// read.
absl::StatusOr<Config> LoadConfig(const ConfigFlags& flags,
                                  EnvironmentReader environment,
                                  const ConfigHost& host);

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_CONFIG_H_
