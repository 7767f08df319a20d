#include "jaco/sim/cluster/lifecycle/daemon/setting_table.h"

#include <cstdint>
#include <map>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/app/config/settings_tasks.h"
#include "jaco/base/log_level.h"
#include "jaco/base/time.h"
#include "jaco/kv/etcd/etcd_endpoint.h"

namespace jaco::sim {
namespace {

struct SettingRowBuilder {
  static constexpr char kBool[] =
      "true>1|Yes>1|on>1|1|false>0|NO>0|off>0|!maybe|!";
  static constexpr char kName[] = "n|Node-1.a_b|!a b|!";
  static constexpr char kText[] = "a|a #b|x\\\"y|\u00e9\u20ac\U0001f600|!";
  static constexpr char kPath[] =
      "/a|/a b/c|!relative|!~/a|!/$HOME|!\"/a\"|!\u201c/a";
  static constexpr char kKeyFile[] =
      "/key|/key|/key|/bad-key|/no-key|!relative";
  static constexpr char kCount[] = "#0 9223372036854775807";
  static constexpr char kCapacity[] = "#1 1000000000";
  static constexpr char kInterval[] =
      "0|1s>1000|8760h>31536000000|!999ms|!8761h";
  static constexpr char kHeartbeat[] = "100ms>100|1h>3600000|!99ms|!61m|!10";
  static constexpr char kTls[] = "TLS1.2>0|TLS1.3>1|!TLS1.1";
  static constexpr char kHost[] =
      "a.example|10.0.0.9|[FD00:0::1]>fd00::1|::ffff:1.2.3.4|!a:1|!0::0";
  static constexpr char kHostPort[] =
      "b.example|10.0.0.8:65535|[fd00::2]:1|!b:0|!b:65536|!0.0.0.0:1";
  static constexpr char kServer[] =
      "a>a:7000|https://b:1/>b:1|fd00::a>[fd00::a]:7000|!fd00::1:7000|!http://"
      "a";
  static constexpr char kListen[] =
      "10.0.0.1:7010|10.0.0.2:7010|:7010>0.0.0.0:7010|*:7011>0.0.0.0:7011|"
      "7001>0.0.0.0:7001|localhost:0>127.0.0.1:0|[::]:7010|"
      "!a.example:1|!10.0.0.256:1|!10.0.0.1:x";
  static constexpr char kListenUrl[] =
      "https://10.0.0.1:2379|https://*:2379/>https://0.0.0.0:2379|"
      "http://127.0.0.1:2381|http://10.0.0.1:2382|unix:///s|unixs:///t|"
      "!https://10.0.0.1|!10.0.0.1:1|!unix://s";

  template <typename T>
  void Add(const char* key, const char* samples, const T& value,
           const char* fallback = "") {
    SettingRow& row =
        rows.emplace_back(SettingRow{key, samples, fallback, false, ""});
    if constexpr (std::is_same_v<T, std::vector<std::string>>) {
      row.is_list = true;
      row.value = absl::StrJoin(value, ",");
    } else if constexpr (std::is_same_v<T, Duration>) {
      row.value = absl::StrCat(value.milliseconds());
    } else {
      row.value = absl::StrCat(value);
    }
  }

  void AddServerRows() {
    Add("node_name", kName, server.node_name, "machine");
    Add("data_dir", kPath, server.data_dir, "/var/lib/jaco");
    Add("unix_socket", kPath, config.unix_socket, "/var/run/jaco/jaco.sock");
    Add("socket_group", kText, config.socket_group);
    Add("record_dir", kPath, config.record_dir);
    Add("record_bytes", "#1048576 1125899906842624", config.record_bytes,
        "1073741824");
    Add("log_level", "debug|INFO>info|warning>warn|error|!loud",
        LogLevelName(config.log_level), "info");
    Add("seal_key_file", kKeyFile, config.seal_key_file);
    Add("leave_on_terminate", kBool, config.leave_on_terminate, "0");
    Add("memory_budget_bytes", "#268435456 1125899906842624",
        config.memory_budget_bytes, "0");
    Add("keys_quota_bytes", kCount,
        settings.keys_quota_bytes.value_or(uint64_t{32} << 30), "34359738368");
    Add("keys_history_seconds", "0|1>1000|315360000>315360000000|!315360001",
        settings.keys_history.time, "86400000");
    Add("keys_history_revisions", kCount, settings.keys_history.revisions, "0");
    Add("scrub_interval", kInterval, server.integrity.scrub_interval,
        "86400000");
    Add("scrub_bytes_per_second", "#1048576 1099511627776",
        server.integrity.scrub_bytes_per_second, "16777216");
    Add("digest_check_interval", kInterval, server.integrity.digest_interval,
        "60000");
    Add("election_timeout_ms", "100|299|300|60000|!99|!60001",
        server.raft.election_timeout, "1000");
    Add("heartbeat_interval_ms", "10|33|34|333|334|!9",
        server.raft.heartbeat_interval, "100");
    Add("priority", "#0 100", int{server.raft.priority}, "100");
    Add("lease_reads", kBool, server.raft.lease_reads, "0");
    Add("clock_drift_ppm_max", "#0 500000", server.raft.clock_drift_ppm_max,
        "100000");
    Add("member_quorum", kBool, server.raft.member_quorum, "0");
  }

  void AddClusterRows() {
    const cmd::EtcdPeerConfig& peers = config.etcd.peers;
    std::vector<std::string> api_urls;
    api_urls.reserve(config.api_listeners.size());
    for (const auto& [tls, address] : config.api_listeners)
      api_urls.push_back((tls ? "https://" : "http://") + address);
    Add("tls_names", kHost, config.tls_names);
    Add("advertise", kHost, config.advertise);
    Add("advertise_api", kHostPort, config.advertise_api);
    Add("advertise_peers", kHostPort, config.advertise_peers);
    Add("dns_domain", "dc1.internal|.Consul.>consul|!a..b|!a_b",
        config.dns.domain, "jaco");
    Add("dns_listen", "10.0.0.1>10.0.0.1:8600|*>0.0.0.0:8600|[::1]:7010|!dns",
        config.dns.listeners);
    Add("api_listeners",
        "https://10.0.0.1:7010|http://[::1]:7011|http://127.1.2.3:1|!http://"
        "10.0.0.1:1",
        api_urls);
    Add("listen_addr", kListen, config.listen_addr, "0.0.0.0:7000");
    Add("cluster_addr", kListen, config.cluster_addr, "0.0.0.0:7001");
    Add("etcd_membership", kBool, server.etcd_membership, "0");
    Add("etcd_peer_cert_file", kPath, peers.cert_file);
    Add("etcd_peer_key_file", kPath, peers.key_file);
    Add("etcd_peer_trusted_ca_file", kPath, peers.trusted_ca_file);
    Add("etcd_peer_allow_unauthenticated", kBool, peers.allow_unauthenticated,
        "0");
    Add("etcd_peer_client_cert_auth", kBool, peers.client_cert_auth, "0");
    Add("etcd_peer_client_cert_file", kPath, peers.client_cert_file);
    Add("etcd_peer_client_key_file", kPath, peers.client_key_file);
    Add("etcd_peer_crl_file", kPath, peers.crl_file);
    Add("etcd_peer_common_names", kText, peers.allowed_common_names);
    Add("etcd_peer_hostnames", kText, peers.allowed_hostnames);
    Add("etcd_peer_skip_address_check", kBool, peers.skip_address_check, "0");
    Add("etcd_initial_peer_urls", kText, peers.initial_urls);
    Add("etcd_initial_cluster_token", kText,
        server.bootstrap.initial_cluster_token);
    Add("remote_bootstrap", kBool, server.bootstrap.remote, "0");
    Add("bootstrap_expect", "#1 63", server.bootstrap.expect, "0");
    Add("retry_join", kServer, server.bootstrap.retry_join);
    Add("bootstrap_key", "0123456789abcdef|!0123456789abcde",
        config.bootstrap_key);
    Add("bootstrap_key_file", kKeyFile, config.bootstrap_key_file);
  }

  void AddEtcdRows() {
    using Serves = net::EtcdEndpoint::Serves;
    const cmd::EtcdConfig& etcd = config.etcd;
    std::map<Serves, std::vector<std::string>> etcd_urls;
    for (const net::EtcdEndpoint& listener : etcd.listeners)
      etcd_urls[listener.serves].push_back(listener.Url());
    Add("etcd_allow_cleartext", kBool, etcd.allow_cleartext, "0");
    Add("etcd_metrics_listen", kListenUrl, etcd_urls[Serves::kMetrics]);
    Add("etcd_http_listen", kListenUrl, etcd_urls[Serves::kHttp]);
    Add("etcd_listen", kListenUrl, etcd_urls[Serves::kAll]);
    Add("etcd_client_cert_auth", kBool, etcd.client_cert_auth, "0");
    Add("etcd_trusted_ca_file", kPath, etcd.trusted_ca_file);
    Add("etcd_client_crl_file", kPath, etcd.client_crl_file);
    Add("etcd_client_hostnames", kHost, etcd.client_hostnames);
    Add("etcd_cert_file", kPath, etcd.cert_file);
    Add("etcd_key_file", kPath, etcd.key_file);
    Add("etcd_tls_min_version", kTls,
        etcd.tls_min_version == cmd::TlsVersion::k13, "0");
    Add("etcd_tls_max_version", kTls,
        etcd.tls_max_version == cmd::TlsVersion::k13, "1");
    Add("etcd_cipher_suites", kText, etcd.cipher_suites);
    Add("etcd_advertise_urls",
        "http://a:1/>http://a:1|unix:///s|!a:1|!http://a", etcd.advertise_urls);
    Add("etcd_advertise_peer_urls", "https://[::1]:2|!unix:///s|!http://a:0",
        etcd.advertise_peer_urls);
    Add("etcd_gateway", kBool, etcd.gateway, "1");
    Add("etcd_client_thread", kBool, etcd.client_thread.value_or(false), "0");
    Add("etcd_cors_origins", kText, etcd.cors_origins);
    Add("etcd_allowed_hosts", kText, etcd.allowed_hosts);
    Add("etcd_auth_token_ttl", "1s>1000|1h1m>3660000|!999ms|!5",
        settings.etcd.auth_token_ttl, "2592000000");
    Add("etcd_watch_progress_interval", "100ms>100|5s>5000|!99ms",
        settings.etcd.watch_progress_interval, "600000");
    Add("etcd_max_request_bytes", "#1 10485760",
        settings.etcd.request_bytes_max, "1572864");
    Add("etcd_max_txn_ops", "#1 2147483647", settings.etcd.txn_operations_max,
        "128");
    Add("etcd_max_concurrent_streams", "#1 4294967295", etcd.streams_max,
        "16384");
  }

  void AddAgentRows() {
    const cmd::AgentConfig& agent = config.agent;
    std::vector<std::string> meta;
    meta.reserve(agent.meta.size());
    for (const auto& [key, value] : agent.meta)
      meta.push_back(absl::StrCat(key, "=", value));
    Add("heartbeat_ttl", kHeartbeat, server.jobs.heartbeat_ttl, "10000");
    Add("heartbeat_grace", kHeartbeat, server.jobs.heartbeat_grace, "10000");
    Add("agent", kBool, agent.enabled, "1");
    Add("agent_dir", kPath, agent.directory);
    Add("datacenter", kName, agent.datacenter, "dc1");
    Add("node_class", kName, agent.node_class);
    Add("node_meta", "a=|ab=x=y|rack=\"\u00fc\"|!rack|!=1|!t=a\tb", meta);
    Add("agent_raw_exec", kBool, agent.raw_exec, "1");
    Add("agent_exec", kBool, agent.exec, "1");
    Add("agent_cpu_hard_limit", kBool, agent.cpu_hard_limit, "0");
    Add("agent_image_dir", kPath, agent.image_dir);
    Add("agent_image_cache_mb", kCapacity, agent.image_cache_mb, "10240");
    Add("agent_insecure_registries", "Reg.lan:5000>reg.lan:5000|r|!http://r",
        agent.insecure_registries);
    Add("agent_registry_auth_file", kPath, agent.registry_auth_file);
    Add("agent_task_user", kText, agent.task_user, "nobody");
    Add("agent_cpu_mhz", kCapacity, agent.cpu_mhz, "0");
    Add("agent_memory_mb", kCapacity, agent.memory_mb, "0");
    Add("agent_disk_mb", kCapacity, agent.disk_mb, "0");
    Add("agent_reserved_cpu_mhz", kCapacity, agent.reserved_cpu_mhz, "0");
    Add("agent_reserved_memory_mb", kCapacity, agent.reserved_memory_mb, "0");
    Add("agent_reserved_disk_mb", kCapacity, agent.reserved_disk_mb, "0");
    Add("agent_network_interface", "missing0|!10.0.0.1|!a b",
        agent.network_interface);
    Add("agent_token", kText, agent.token);
    Add("agent_token_file", kKeyFile, agent.token_file);
    Add("agent_servers", kServer, agent.servers);
    Add("agent_ca_file", kPath, agent.ca_file);
  }

  void AddTaskRows() {
    const cmd::AgentConfig& agent = config.agent;
    std::vector<std::string> networks;
    networks.reserve(agent.host_networks.size());
    for (const auto& [name, where] : agent.host_networks)
      networks.push_back(absl::StrCat(name, "=", where));
    Add("node_pool", "gpu|A-1_b|!all|!a.b|!", agent.node_pool, "default");
    Add("agent_allow_host_paths", kBool, agent.allow_host_paths, "0");
    Add("agent_allow_privileged", kBool, agent.allow_privileged, "0");
    Add("agent_legacy_seccomp", kBool, agent.legacy_seccomp, "0");
    Add("agent_secrets_on_disk", kBool, agent.secrets_on_disk, "0");
    Add("agent_host_volumes", "a=/a b|b=/b:ro|!c|!d=relative|!e=/e:rx",
        cmd::HostVolumeItems(agent));
    Add("agent_volume_dir", kPath, agent.volume_dir);
    Add("agent_transfer_port", "#1 65535", agent.transfer_port, "7002");
    Add("agent_pause_limit", "1s>1000|24h>86400000|!999ms|!25h|!5",
        agent.pause_limit, "60000");
    Add("agent_gc_disk_percent", "#1 100", agent.gc_disk_percent, "80");
    Add("agent_gc_inode_percent", "#1 100", agent.gc_inode_percent, "70");
    Add("agent_artifact_mb", kCapacity, agent.artifact_mb, "102400");
    Add("agent_artifact_timeout", "1s>1000|24h>86400000|!999ms|!25h|!5",
        agent.artifact_timeout, "1800000");
    Add("agent_host_networks",
        "a=eth0|b=10.0.0.0/8|c=fd00::/64|!d|!e=10.0.0.1|!f=10.0.0.0/33",
        networks);
    Add("agent_bridge_subnet",
        "10.9.0.0/16|10.9.0.8/29|!10.0.0.0/15|!10.0.0.0/30|!fd00::/20",
        agent.bridge_subnet);
    Add("agent_cni_path", "/a|/a:/b|!relative", agent.cni_path,
        "/usr/lib/cni:/opt/cni/bin:/usr/libexec/cni");
    Add("agent_dns_servers", "10.0.0.2|fd00::2|!dns|!10.0.0.2:53",
        agent.dns_servers);
    Add("agent_consul_catalog", "default|a-b|!a_b|!true", agent.consul_catalog);
    Add("vault_address", "https://v:8200|http://v/>http://v|!v:1|!http://v/a",
        agent.vault_address);
    Add("vault_ca_file", kPath, agent.vault_ca_file);
    Add("vault_auth_path", "jwt|a/b|!a b|!", agent.vault_auth_path,
        "jwt-nomad");
  }

  void AddMeshRows() {
    const cmd::AgentConfig& agent = config.agent;
    Add("agent_mesh", kBool, agent.mesh, "1");
    Add("agent_mesh_port", "#1 65535", agent.mesh_port, "51820");
    Add("agent_mesh_endpoint",
        "10.0.0.5:1|!10.0.0.5|!host:1|!0.0.0.0:1|!10.0.0.5:0",
        agent.mesh_endpoint);
    Add("agent_mesh_mtu", "#576 1420", agent.mesh_mtu, "1420");
    Add("ingress_enabled", kBool, agent.ingress, "1");
    Add("ingress_address", "10.0.0.5|!fd00::1|!host|!10.0.0.5:80",
        agent.ingress_address);
    Add("ingress_http_port", "#1 65535", agent.ingress_http_port, "80");
    Add("ingress_https_port", "#1 65535", agent.ingress_https_port, "443");
    Add("ingress_trusted_proxies", "10.0.0.0/24|fd00::2|!proxy|!10.0.0.0/33",
        agent.ingress_trusted_proxies);
    Add("ingress_access_log", kPath, agent.ingress_access_log);
    Add("acme_enabled", kBool, agent.acme, "1");
    Add("acme_ca", "https://ca|https://ca:1/dir|!http://ca|!https://ca/a b",
        agent.acme_ca);
    Add("acme_ca_file", kPath, agent.acme_ca_file);
    Add("acme_email", "a@b.test|!a|!a b@c.test", agent.acme_email);
    Add("acme_dns_provider", "rfc2136|!a b|!-x", agent.acme_dns_provider);
    Add("acme_dns_env_file", kPath, agent.acme_dns_env_file);
  }

  void AddOpsRows() {
    Add("backup_dir", kPath, config.backups.directory);
    Add("backup_passphrase_file", kKeyFile, config.backups.passphrase_file);
    Add("backup_interval", "1s>1000|8760h>31536000000|!0|!999ms|!8761h",
        config.backups.interval, "21600000");
    Add("backup_retain", "#1 10000", config.backups.retain, "28");
    Add("ui_cert_file", kPath, config.ui_cert_file);
    Add("ui_key_file", kKeyFile, config.ui_key_file);
    Add("alert_webhook_url",
        "https://a.test/b?c=d|http://[::1]:8/|!a.test|!https://a/b c",
        config.alert_webhook_url);
  }

  void AddAccessRows() {
    const auto& access = server.access;
    Add("allow_jobs_raw_exec", kBool, access.allow_jobs_raw_exec, "0");
    Add("allow_jobs_open_etcd", kBool, access.allow_jobs_open_etcd, "0");
    Add("allow_privileged_overwrite", kBool, access.allow_privileged_overwrite,
        "0");
    Add("allow_operator_join", kBool, access.allow_operator_join, "0");
    Add("allow_read_only_secrets", kBool, access.allow_read_only_secrets, "0");
  }

  void AddRegionRows() {
    Add("region", kName, server.region.name);
    Add("authoritative_region", kName, server.region.authority);
    Add("redundancy_zone", kName, server.zone);
    Add("non_voting_server", kBool, server.non_voter, "0");
  }

  const cmd::Config& config;
  const app::Settings& settings;
  const server::ServerOptions& server;
  std::vector<SettingRow> rows = {};
};

}  // namespace

std::vector<SettingRow> SettingRows(const cmd::Config& config,
                                    const app::Settings& settings) {
  SettingRowBuilder builder{config, settings, settings.server};
  builder.AddServerRows();
  builder.AddClusterRows();
  builder.AddEtcdRows();
  builder.AddAgentRows();
  builder.AddTaskRows();
  builder.AddMeshRows();
  builder.AddAccessRows();
  builder.AddOpsRows();
  builder.AddRegionRows();
  return std::move(builder.rows);
}

}  // namespace jaco::sim
