#include "jaco/cmd/config/etcd_flag_table.h"

#include "absl/strings/strip.h"

namespace jaco::cmd {
namespace {

// Adds methods to write a row of the table as one expression.
struct FlagRow : EtcdFlag {
  constexpr FlagRow Switch() {
    type = Type::kSwitch;
    return Neutral("false");
  }
  constexpr FlagRow TakesDuration() {
    type = Type::kDuration;
    return *this;
  }
  constexpr FlagRow Neutral(absl::string_view value) {
    neutral = value;
    return *this;
  }
  constexpr FlagRow WasExperimental() {
    was_experimental = true;
    return *this;
  }
  constexpr FlagRow Security() {
    is_security = true;
    return *this;
  }
};

constexpr FlagRow Works(absl::string_view name, absl::string_view note = "") {
  return {{.name = name, .note = note}};
}
constexpr FlagRow Sets(absl::string_view name, absl::string_view setting) {
  return {{.name = name, .setting = setting}};
}
constexpr FlagRow Harmless(absl::string_view name, absl::string_view note) {
  return {{name, EtcdFlag::Treatment::kHarmless, note}};
}
constexpr FlagRow Differs(absl::string_view name, absl::string_view note) {
  return {{name, EtcdFlag::Treatment::kDiffers, note}};
}
constexpr FlagRow Refused(absl::string_view name, absl::string_view note) {
  return {{name, EtcdFlag::Treatment::kRefused, note}};
}

constexpr char kNoteBbolt[] = "It tunes bbolt, and jaco stores keys in RocksDB";
constexpr char kNoteCompaction[] = "jaco paces compaction by itself";
constexpr char kNoteDefrag[] =
    "jaco keeps serving requests while it defragments";
constexpr char kNoteDiscovery[] =
    "jaco has no discovery. List the members in `--initial-cluster`";
constexpr char kNoteDiscoveryOption[] = "It applies only to discovery";
constexpr char kNoteDowngrade[] =
    "jaco manages mixed versions by its own feature levels";
constexpr char kNoteGateway[] =
    "jaco's JSON gateway does not connect to the server as a client";
constexpr char kNoteIntegrity[] =
    "jaco always scrubs its data and compares it between members in the "
    "background";
constexpr char kNoteKeepalive[] =
    "jaco accepts pings at any rate, and finds dead clients with TCP keepalive";
constexpr char kNoteLease[] =
    "jaco always saves the remaining time of leases that are not renewed";
constexpr char kNoteLogSize[] =
    "jaco decides by itself when to take snapshots and truncate its log";
constexpr char kNoteLogging[] = "jaco logs text to standard error";
constexpr char kNoteNoV2[] = "jaco does not serve the v2 API";
constexpr char kNoteObsolete[] = "etcd ignores it too";
constexpr char kNotePeerTls[] =
    "Applies when a member joins through `https` peer URLs";
constexpr char kNoteProxy[] = "It applies only to the v2 proxy";
constexpr char kNoteSlow[] = "It only sets when etcd logs a slow request";
constexpr char kNoteTimeouts[] =
    "jaco has its own timeouts for connections between members";
constexpr char kNoteTracing[] = "jaco exports no traces";

constexpr EtcdFlag kEtcdFlags[] = {
    // Members and addresses.
    Works("config-file"),
    Sets("name", "node_name"),
    Works("data-dir", "jaco's files are in its `jaco` subdirectory"),
    Differs("wal-dir",
            "The Raft log is stored below `--data-dir`, so put that on the "
            "fast disk"),
    Works("listen-client-urls", "`http`, `https`, `unix` and `unixs` URLs"),
    Works("listen-client-http-urls",
          "`--listen-client-urls` keeps serving HTTP too"),
    Works("listen-metrics-urls"),
    Works("advertise-client-urls"),
    Works("listen-peer-urls",
          "Only the first URL is used. Only a single member may give a Unix "
          "socket, and it gets a free loopback port instead"),
    Works("initial-advertise-peer-urls"),
    Works("initial-cluster"),
    Works("initial-cluster-state"),
    Works("initial-cluster-token",
          "It keeps new clusters apart, but does not determine their IDs"),
    Works("force-new-cluster").Switch(),
    Harmless("strict-reconfig-check",
             "jaco always refuses a removal that would lose the quorum, and an "
             "unstarted member never counts toward it")
        .Switch(),
    Harmless("max-learners", "jaco does not limit the number of learners")
        .WasExperimental(),
    Harmless("socket-reuse-address", "jaco always sets `SO_REUSEADDR`")
        .Switch(),
    Differs("socket-reuse-port",
            "jaco does not share its ports with another process")
        .Switch(),

    // Raft.
    Sets("heartbeat-interval", "heartbeat_interval_ms"),
    Sets("election-timeout", "election_timeout_ms"),
    Harmless("initial-election-tick-advance",
             "jaco times its first election by itself")
        .Switch(),
    Harmless("pre-vote", "jaco always uses pre-vote").Switch(),
    Harmless("raft-read-timeout", kNoteTimeouts),
    Harmless("raft-write-timeout", kNoteTimeouts),
    Harmless("snapshot-count", kNoteLogSize),
    Harmless("max-snapshots", kNoteLogSize),
    Harmless("max-wals", kNoteLogSize),
    Harmless("snapshot-catchup-entries", kNoteLogSize).WasExperimental(),
    Harmless("unsafe-no-fsync", "jaco always syncs its log").Switch(),

    // Requests.
    Works("max-request-bytes",
          "A value above 10 MiB is reduced to that, with a warning"),
    Works("max-txn-ops", "A value above 128 needs feature level 8"),
    Works("max-concurrent-streams", "The default is 16,384"),
    Works("watch-progress-notify-interval").TakesDuration().WasExperimental(),
    Harmless("grpc-keepalive-min-time", kNoteKeepalive),
    Harmless("grpc-keepalive-interval", kNoteKeepalive),
    Harmless("grpc-keepalive-timeout", kNoteKeepalive),

    // Storage.
    Works("quota-backend-bytes", "The default is 32 GiB"),
    Works("auto-compaction-mode"),
    Works("auto-compaction-retention"),
    Harmless("compaction-batch-limit", kNoteCompaction).WasExperimental(),
    Harmless("compaction-sleep-interval", kNoteCompaction).WasExperimental(),
    Harmless("backend-batch-interval", kNoteBbolt),
    Harmless("backend-batch-limit", kNoteBbolt),
    Harmless("backend-bbolt-freelist-type", kNoteBbolt).WasExperimental(),
    Harmless("bootstrap-defrag-threshold-megabytes", kNoteBbolt)
        .WasExperimental(),
    Harmless("memory-mlock", kNoteBbolt).Switch().WasExperimental(),
    Harmless("experimental-txn-mode-write-with-shared-buffer", kNoteBbolt)
        .Switch(),
    Harmless("experimental-stop-grpc-service-on-defrag", kNoteDefrag).Switch(),
    Harmless("corrupt-check-time", kNoteIntegrity).WasExperimental(),
    Harmless("compact-hash-check-time", kNoteIntegrity).WasExperimental(),
    Harmless("experimental-initial-corrupt-check", kNoteIntegrity).Switch(),
    Harmless("experimental-compact-hash-check-enabled", kNoteIntegrity)
        .Switch(),
    Harmless("experimental-enable-lease-checkpoint", kNoteLease).Switch(),
    Harmless("experimental-enable-lease-checkpoint-persist", kNoteLease)
        .Switch(),

    // Security of clients.
    Sets("cert-file", "etcd_cert_file").Security(),
    Sets("key-file", "etcd_key_file").Security(),
    Sets("trusted-ca-file", "etcd_trusted_ca_file").Security(),
    Works("client-cert-auth", "As in etcd, `--trusted-ca-file` implies it")
        .Switch()
        .Security(),
    Sets("client-crl-file", "etcd_client_crl_file").Security(),
    Sets("client-cert-allowed-hostname", "etcd_client_hostnames").Security(),
    Sets("tls-min-version", "etcd_tls_min_version")
        .Security()
        .Neutral("TLS1.2"),
    Sets("tls-max-version", "etcd_tls_max_version")
        .Security()
        .Neutral("TLS1.3"),
    Sets("cipher-suites", "etcd_cipher_suites").Security(),
    Works("auto-tls",
          "Without `--cert-file`, the server presents a certificate from the "
          "cluster's own CA")
        .Switch(),
    Differs("self-signed-cert-validity",
            "jaco sets the lifetime of its own certificates and renews them")
        .Neutral("1"),
    Harmless("client-cert-file", kNoteGateway),
    Harmless("client-key-file", kNoteGateway),
    Sets("enable-grpc-gateway", "etcd_gateway")
        .Switch()
        .Security()
        .Neutral("true"),
    Sets("cors", "etcd_cors_origins").Security().Neutral("*"),
    Sets("host-whitelist", "etcd_allowed_hosts").Security().Neutral("*"),
    Differs("auth-token",
            "jaco signs its own tokens, which are valid on all members and are "
            "not JWTs. Only the `ttl` option is applied")
        .Security()
        .Neutral("simple"),
    Differs("auth-token-ttl",
            "A token that is in use is extended as in etcd, but only with "
            "`--strict-access`, which is on in a new cluster. The default is "
            "30 days")
        .Security(),
    Differs("bcrypt-cost", "jaco hashes passwords at a fixed cost"),

    // Security of members.
    Works("peer-cert-file", kNotePeerTls),
    Works("peer-key-file", kNotePeerTls),
    Works("peer-client-cert-file", kNotePeerTls),
    Works("peer-client-key-file", kNotePeerTls),
    Works("peer-trusted-ca-file", kNotePeerTls).Security(),
    Works("peer-client-cert-auth",
          "As in etcd, `--peer-trusted-ca-file` implies it")
        .Switch()
        .Security(),
    Harmless("peer-auto-tls",
             "Members always use TLS 1.3 with generated certificates")
        .Switch(),
    Sets("peer-skip-client-san-verification", "etcd_peer_skip_address_check")
        .Switch()
        .WasExperimental(),
    Differs("peer-crl-file",
            "The list is checked only when a member joins. Use `etcdctl member "
            "remove` to expel a member")
        .Security(),
    Works("peer-cert-allowed-cn", kNotePeerTls).Security(),
    Works("peer-cert-allowed-hostname", kNotePeerTls).Security(),

    // Logs, metrics and traces.
    Works("log-level", "`dpanic`, `panic` and `fatal` mean `error`"),
    Works("debug").Switch(),
    Harmless("logger", kNoteLogging),
    Harmless("log-format", kNoteLogging),
    Harmless("log-outputs", kNoteLogging),
    Harmless("log-output", kNoteLogging),
    Harmless("log-package-levels", kNoteLogging),
    Harmless("log-rotation-config-json", kNoteLogging),
    Harmless("enable-log-rotation", kNoteLogging).Switch(),
    Harmless("warning-apply-duration", kNoteSlow).WasExperimental(),
    Harmless("warning-unary-request-duration", kNoteSlow).WasExperimental(),
    Harmless("metrics", "jaco always exports the same metrics"),
    Harmless("enable-pprof", "jaco has no Go profiler").Switch(),
    Harmless("enable-distributed-tracing", kNoteTracing)
        .Switch()
        .WasExperimental(),
    Harmless("distributed-tracing-address", kNoteTracing).WasExperimental(),
    Harmless("distributed-tracing-service-name", kNoteTracing)
        .WasExperimental(),
    Harmless("distributed-tracing-instance-id", kNoteTracing).WasExperimental(),
    Harmless("distributed-tracing-sampling-rate", kNoteTracing)
        .WasExperimental(),

    // Versions.
    Works("feature-gates", "Each gate has its own treatment"),
    Harmless("downgrade-check-time", kNoteDowngrade).WasExperimental(),
    Harmless("next-cluster-version-compatible", kNoteDowngrade).Switch(),

    // Discovery.
    Refused("discovery", kNoteDiscovery),
    Refused("discovery-srv", kNoteDiscovery),
    Refused("discovery-endpoints", kNoteDiscovery),
    Refused("discovery-token", kNoteDiscovery),
    Harmless("discovery-srv-name", kNoteDiscoveryOption),
    Harmless("discovery-fallback", kNoteDiscoveryOption),
    Harmless("discovery-proxy", kNoteDiscoveryOption),
    Harmless("discovery-dial-timeout", kNoteDiscoveryOption),
    Harmless("discovery-request-timeout", kNoteDiscoveryOption),
    Harmless("discovery-keepalive-time", kNoteDiscoveryOption),
    Harmless("discovery-keepalive-timeout", kNoteDiscoveryOption),
    Harmless("discovery-cert", kNoteDiscoveryOption),
    Harmless("discovery-key", kNoteDiscoveryOption),
    Harmless("discovery-cacert", kNoteDiscoveryOption),
    Harmless("discovery-user", kNoteDiscoveryOption),
    Harmless("discovery-password", kNoteDiscoveryOption),
    Harmless("discovery-insecure-transport", kNoteDiscoveryOption).Switch(),
    Harmless("discovery-insecure-skip-tls-verify", kNoteDiscoveryOption)
        .Switch(),

    // The v2 API.
    Differs("enable-v2", kNoteNoV2).Switch(),
    Refused("experimental-enable-v2v3", kNoteNoV2),
    Harmless("v2-deprecation", kNoteNoV2),
    Refused("proxy",
            "jaco cannot run as a v2 proxy. Connect clients to the members")
        .Neutral("off"),
    Harmless("proxy-failure-wait", kNoteProxy),
    Harmless("proxy-refresh-interval", kNoteProxy),
    Harmless("proxy-dial-timeout", kNoteProxy),
    Harmless("proxy-write-timeout", kNoteProxy),
    Harmless("proxy-read-timeout", kNoteProxy),

    // Obsolete flags, which take a value only after "=".
    Harmless("cluster-active-size", kNoteObsolete).Switch(),
    Harmless("cluster-remove-delay", kNoteObsolete).Switch(),
    Harmless("cluster-sync-interval", kNoteObsolete).Switch(),
    Harmless("config", kNoteObsolete).Switch(),
    Harmless("force", kNoteObsolete).Switch(),
    Harmless("max-result-buffer", kNoteObsolete).Switch(),
    Harmless("max-retry-attempts", kNoteObsolete).Switch(),
    Harmless("peer-heartbeat-interval", kNoteObsolete).Switch(),
    Harmless("peer-election-timeout", kNoteObsolete).Switch(),
    Harmless("retry-interval", kNoteObsolete).Switch(),
    Harmless("snapshot", kNoteObsolete).Switch(),
    Harmless("v", kNoteObsolete).Switch(),
    Harmless("vv", kNoteObsolete).Switch(),
};

constexpr EtcdFlag kFeatureGates[] = {
    Harmless("InitialCorruptCheck", kNoteIntegrity).Switch(),
    Harmless("CompactHashCheck", kNoteIntegrity).Switch(),
    Harmless("StopGRPCServiceOnDefrag", kNoteDefrag).Switch(),
    Harmless("TxnModeWriteWithSharedBuffer", kNoteBbolt).Switch(),
    Harmless("AllBeta", kNoteBbolt).Switch(),
    Harmless("LeaseCheckpoint", kNoteLease).Switch(),
    Harmless("LeaseCheckpointPersist", kNoteLease).Switch(),
    Differs(
        "SetMemberLocalAddr",
        "The kernel chooses the source address of connections to other members")
        .Switch(),
    Differs("AllAlpha", "jaco does not have `SetMemberLocalAddr`").Switch(),
};

}  // namespace

absl::Span<const EtcdFlag> EtcdFlagTable() { return kEtcdFlags; }

const EtcdFlag* FindEtcdFlag(absl::string_view name) {
  const absl::string_view stable = absl::StripPrefix(name, "experimental-");
  for (const EtcdFlag& flag : kEtcdFlags) {
    if (flag.name == (flag.was_experimental ? stable : name)) return &flag;
  }
  return nullptr;
}

absl::Span<const EtcdFlag> EtcdFeatureGates() { return kFeatureGates; }

}  // namespace jaco::cmd
