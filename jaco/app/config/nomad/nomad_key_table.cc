#include "jaco/app/config/nomad/nomad_key_table.h"

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jaco::cmd {
namespace {

using NomadValues = absl::Span<const std::string>;

bool IsNeverNeutral(NomadValues /*values*/) { return false; }

bool AreOn(NomadValues values) { return !AreOff(values); }

bool IsDefaultName(NomadValues values) {
  return AreOff(values) || values[0] == "default";
}

bool IsDynamicPortBound(NomadValues values) {
  return AreOff(values) || values[0] == "20000" || values[0] == "32000";
}

bool IsNoTighterFileCount(NomadValues values) {
  int count = 0;
  return AreOff(values) ||
         (absl::SimpleAtoi(values[0], &count) && count >= 4096);
}

bool AreMissingFunctions(NomadValues values) {
  return std::ranges::all_of(values, [](const std::string& name) {
    return name == "plugin" || name == "writeToFile";
  });
}

bool HasRunc(NomadValues values) {
  return std::ranges::count(values, "runc") > 0;
}

bool HasDefaultCapabilities(NomadValues values) {
  std::set<std::string> missing = {
      "audit_write", "chown",  "dac_override",     "fowner",  "fsetid",
      "kill",        "mknod",  "net_bind_service", "setfcap", "setgid",
      "setpcap",     "setuid", "sys_chroot"};
  const std::string list = absl::AsciiStrToLower(absl::StrJoin(values, ","));
  for (const absl::string_view name :
       absl::StrSplit(list, absl::ByAnyChar(", "))) {
    if (name == "all") return true;
    missing.erase(std::string(absl::StripPrefix(name, "cap_")));
  }
  return missing.empty();
}

constexpr auto kApplied = NomadKey::Treatment::kApplied;
constexpr auto kNoEffect = NomadKey::Treatment::kNoEffect;
constexpr auto kDiffers = NomadKey::Treatment::kDiffers;
constexpr auto kRefused = NomadKey::Treatment::kRefused;

// The first row that matches a key counts. A key whose loss would weaken
// security or lose data must be applied or refused.
constexpr NomadKey kNomadKeys[] = {
    {"", "name", kApplied, "", "node_name"},
    {"", "region", kApplied, "A server's default is `global`", "region"},
    {"", "datacenter", kApplied, "", "datacenter"},
    {"", "data_dir", kApplied,
     "jaco uses the subdirectories `jaco` and `jaco-agent`, and leaves Nomad's "
     "files alone"},
    {"", "bind_addr", kApplied, "The default for `addresses`"},
    {"addresses", "http rpc serf", kApplied,
     "The addresses of the three ports"},
    {"ports", "http rpc serf", kApplied,
     "All three serve the API, and `rpc` also carries Raft"},
    {"advertise", "rpc", kApplied,
     "Sets `advertise_api` and `advertise_peers`"},
    {"advertise", "http serf", kApplied,
     "The host is added to the server's certificate"},
    {"", "log_level", kApplied,
     "`TRACE` means `debug`, and `OFF` means `error`"},
    {"", "log_file log_json enable_syslog eventlog.*", kDiffers,
     "jacod writes its log as text to standard error"},
    {"",
     "log_include_location log_rotate_duration log_rotate_bytes "
     "log_rotate_max_files syslog_facility",
     kNoEffect, "jacod writes no log files"},
    {"", "leave_on_interrupt leave_on_terminate", kDiffers,
     "A stopped server stays a member. To remove it permanently, set "
     "`leave_on_terminate` in jacod.yaml"},
    {"", "plugin_dir", kNoEffect, "The drivers are built in"},
    {"",
     "enable_debug disable_update_check disable_anonymous_signature "
     "reporting.*",
     kNoEffect, "jaco has no Go profiler, and sends no reports"},
    {"", "http_api_response_headers.*", kDiffers,
     "jaco adds no headers to its responses"},
    {"", "limits.* rpc.*", kDiffers,
     "jaco has its own limits and timeouts for connections"},
    {"", "sentinel.*", kRefused,
     "jaco enforces no Sentinel policies. Use ACL policies"},
    {"audit", "enabled", kNoEffect, "jaco always keeps its own audit log"},
    {"audit", "sink.* filter.*", kRefused,
     "jaco writes no audit files. Read its log with `jaco audit`"},
    {"keyring", "aead aead.*", kNoEffect,
     "jaco keeps its keyring in the data directory"},
    {"keyring", "*", kRefused,
     "jaco uses no KMS. Encrypt the keyring with `seal_key_file`"},
    {"acl", "enabled", kNoEffect,
     "The API always requires a token on the network"},
    {"acl", "token_ttl policy_ttl role_ttl", kNoEffect,
     "Changes take effect at once"},
    {"acl", "replication_token", kNoEffect,
     "`jaco region join` authorizes replication"},
    {"acl", "token_min_expiration_ttl token_max_expiration_ttl", kDiffers,
     "A token expires as its issuer requests"},
    {"tls", "http", kApplied,
     "Without it, the `http` port uses plain HTTP on loopback. Everything else "
     "always uses TLS"},
    {"tls", "rpc verify_server_hostname rpc_upgrade_mode", kNoEffect,
     "Servers and agents always use TLS and verify each other"},
    {"tls", "ca_file cert_file key_file", kDiffers,
     "The cluster has its own CA. Give API clients `node/ca.crt` from the "
     "server's data directory"},
    {"tls", "verify_https_client", kRefused,
     "jaco authenticates API clients by tokens instead of certificates. Issue "
     "tokens, and remove this key"},
    {"tls", "tls_min_version tls_cipher_suites tls_prefer_server_cipher_suites",
     kNoEffect, "The API accepts only TLS 1.3"},
    {"ui", "enabled", kDiffers,
     "The web UI is always served, and requires a login", "", AreOn},
    {"ui", "show_cli_hints content_security_policy.* consul.* vault.* label.*",
     kNoEffect, "jaco has its own web UI"},
    {"autopilot",
     "cleanup_dead_servers server_stabilization_time last_contact_threshold "
     "max_trailing_logs min_quorum",
     kDiffers, "Set it with `jaco operator autopilot set-config`", "",
     IsNeverNeutral},
    {"autopilot",
     "enable_redundancy_zones disable_upgrade_migration enable_custom_upgrades",
     kNoEffect, "Zones always count, and upgrades use feature levels"},
    {"telemetry", "prometheus_metrics", kDiffers,
     "jaco has its own metrics, and scraping them needs a token"},
    {"telemetry", "statsite_address statsd_address datadog_address circonus_*",
     kDiffers, "jaco pushes no metrics. Scrape them with Prometheus"},
    {"telemetry",
     "collection_interval in_memory_* datadog_tags disable_* use_node_name "
     "publish_allocation_metrics publish_node_metrics "
     "include_alloc_metadata_in_metrics allowed_metadata_keys_in_metrics "
     "prefix_filter filter_default backwards_compatible_metrics",
     kNoEffect, "jaco has its own metrics"},
    {"consul",
     "name address grpc_address timeout token auth ssl share_ssl verify_ssl "
     "ca_file grpc_ca_file cert_file key_file namespace tags auto_advertise "
     "checks_use_advertise allow_unauthenticated server_* client_* service_* "
     "task_*",
     kDiffers,
     "jaco does not contact Consul. It has its own service catalog, and finds "
     "servers only by their addresses"},
    {"vault", "enabled address", kApplied, "Sets `vault_address`"},
    {"vault", "ca_file", kApplied, "", "vault_ca_file"},
    {"vault", "jwt_auth_backend_path", kApplied, "", "vault_auth_path"},
    {"vault",
     "token create_from_role task_token_ttl allow_unauthenticated "
     "default_identity.*",
     kDiffers,
     "Tasks log in to Vault with their workload identity, whose audience is "
     "`vault.io` unless the job sets another"},
    {"vault", "tls_skip_verify", kDiffers,
     "jaco always verifies Vault's certificate"},
    {"vault", "ca_path cert_file key_file tls_server_name", kRefused,
     "jaco verifies the host in `address` against `ca_file`, and presents no "
     "certificate to Vault"},
    {"vault", "name namespace", kRefused,
     "jaco uses one Vault cluster, and only jobs name a namespace", "",
     IsDefaultName},
    {"server", "enabled", kApplied, "Runs a server"},
    {"server", "bootstrap_expect", kApplied, "", "bootstrap_expect"},
    {"server", "encrypt", kApplied,
     "Serves as the `bootstrap_key`, unless that is set otherwise"},
    {"server",
     "retry_join start_join server_join.retry_join server_join.start_join",
     kApplied, "Sets `retry_join`. Cloud auto-join is refused"},
    {"server",
     "retry_max retry_interval rejoin_after_leave server_join.retry_max "
     "server_join.retry_interval",
     kNoEffect, "A server keeps trying until it has joined"},
    {"server", "authoritative_region", kApplied, "", "authoritative_region"},
    {"server", "redundancy_zone", kApplied, "", "redundancy_zone"},
    {"server", "non_voting_server", kApplied, "", "non_voting_server"},
    {"server", "data_dir", kApplied, "The server uses the subdirectory `jaco`"},
    {"server", "heartbeat_grace", kApplied, "", "heartbeat_grace"},
    {"server", "min_heartbeat_ttl", kApplied, "", "heartbeat_ttl"},
    {"server", "raft_multiplier", kApplied,
     "Multiplies `election_timeout_ms` and `heartbeat_interval_ms`"},
    {"server",
     "node_gc_threshold job_gc_threshold eval_gc_threshold "
     "batch_eval_gc_threshold deployment_gc_threshold acl_token_gc_threshold "
     "job_tracked_versions",
     kDiffers, "jaco has fixed rules for garbage collection"},
    {"server", "default_scheduler_config.*", kDiffers,
     "Set it with `nomad operator scheduler set-config`", "", IsNeverNeutral},
    {"server",
     "job_default_priority job_max_priority job_max_count job_max_source_size",
     kDiffers, "jaco has its own defaults and limits for jobs"},
    {"server", "root_key_rotation_threshold", kDiffers,
     "Keys are rotated only on request"},
    {"server", "oidc_issuer", kDiffers, "Set it with `jaco var issuer URL`"},
    {"server", "client_introduction.*", kNoEffect,
     "An agent always needs a token"},
    {"server",
     "protocol_version raft_protocol raft_boltdb.* raft_logstore.* "
     "raft_snapshot_threshold raft_snapshot_interval raft_trailing_logs "
     "num_schedulers enabled_schedulers job_gc_interval csi_* "
     "root_key_gc_interval root_key_gc_threshold max_heartbeats_per_second "
     "failover_heartbeat_ttl upgrade_version plan_rejection_tracker.* "
     "plan_apply_pipeline enable_event_broker event_buffer_size search.* "
     "deploy_query_rate_limit start_timeout license_path non_production",
     kNoEffect, "Specific to Nomad's implementation"},
    {"client", "enabled", kApplied, "Runs an agent"},
    {"client", "servers server_join.retry_join", kApplied,
     "Sets `agent_servers` on a node without a server. Cloud auto-join is "
     "refused"},
    {"client", "server_join.retry_max server_join.retry_interval", kNoEffect,
     "An agent keeps trying until it has joined"},
    {"client", "node_class", kApplied, "", "node_class"},
    {"client", "node_pool", kApplied, "", "node_pool"},
    {"client", "meta.*", kApplied, "Sets `node_meta`"},
    {"client", "network_interface", kApplied,
     "Sets `agent_network_interface`. The default is the interface of the "
     "default route"},
    {"client", "cpu_total_compute", kApplied, "", "agent_cpu_mhz"},
    {"client", "memory_total_mb", kApplied, "", "agent_memory_mb"},
    {"client", "disk_total_mb", kApplied, "", "agent_disk_mb"},
    {"client", "disk_free_mb", kRefused,
     "jaco schedules by the size of the disk. Use `disk_total_mb` or "
     "`reserved.disk`"},
    {"client", "reserved.cpu", kApplied, "", "agent_reserved_cpu_mhz"},
    {"client", "reserved.memory", kApplied, "", "agent_reserved_memory_mb"},
    {"client", "reserved.disk", kApplied, "", "agent_reserved_disk_mb"},
    {"client", "reserved.cores reservable_cores cgroup_parent", kRefused,
     "Tasks may use every core. Use `reserved.cpu` and `reserved.memory`"},
    {"client", "reserved.reserved_ports host_network.*.reserved_ports",
     kRefused,
     "jaco reserves no ports. Dynamic ports are 20000 to 32000, and a job may "
     "name any static port. Remove the key if that is safe"},
    {"client", "min_dynamic_port max_dynamic_port", kRefused,
     "Dynamic ports are always 20000 to 32000", "", IsDynamicPortBound},
    {"client", "host_volume.*.path host_volume.*.read_only", kApplied,
     "Sets `agent_host_volumes`"},
    {"client", "host_volumes_dir", kApplied,
     "Dynamic volumes are in the subdirectory `jaco`"},
    {"client", "host_network.*.cidr host_network.*.interface", kApplied,
     "Sets `agent_host_networks`. If a network has both, `cidr` counts"},
    {"client", "cni_path", kApplied, "", "agent_cni_path"},
    {"client", "bridge_network_subnet", kApplied, "", "agent_bridge_subnet"},
    {"client",
     "bridge_network_name bridge_network_subnet_ipv6 preferred_address_family",
     kDiffers, "jaco names its own bridge, and prefers IPv4"},
    {"client", "gc_disk_usage_threshold", kApplied, "",
     "agent_gc_disk_percent"},
    {"client", "gc_inode_usage_threshold", kApplied, "",
     "agent_gc_inode_percent"},
    {"client", "state_dir alloc_dir alloc_mounts_dir", kDiffers,
     "The agent keeps all its files in one directory. To move it, set "
     "`agent_dir` in jacod.yaml"},
    {"client", "max_kill_timeout gc_max_allocs", kDiffers,
     "jaco has its own limit"},
    {"client", "drain_on_shutdown.*", kDiffers,
     "Tasks keep running when the agent stops. Run `jaco node drain` first"},
    {"client", "disable_remote_exec", kRefused,
     "A node cannot turn off exec. Deny `alloc-exec` in ACL policies instead"},
    {"client", "chroot_env.*", kRefused,
     "An `exec` task sees a fixed set of host directories. Use a container for "
     "another set"},
    {"client", "node_max_allocs default_ineligible", kRefused,
     "A new node is eligible, and only its resources limit it. Use `reserved` "
     "or a node pool"},
    {"client", "artifact.http_max_size artifact.decompression_size_limit",
     kApplied, "The smaller one sets `agent_artifact_mb`"},
    {"client", "artifact.http_read_timeout", kApplied, "",
     "agent_artifact_timeout"},
    {"client", "artifact.decompression_file_count_limit", kRefused,
     "jaco's limit is 200,000 files, so a limit below Nomad's default of 4096 "
     "cannot be kept. Use `decompression_size_limit`",
     "", IsNoTighterFileCount},
    {"client",
     "artifact.gcs_timeout artifact.git_timeout artifact.hg_timeout "
     "artifact.s3_timeout artifact.disable_* "
     "artifact.filesystem_isolation_extra_paths "
     "artifact.set_environment_variables",
     kDiffers, "All downloads have the same timeout and the same isolation"},
    {"client", "template.function_denylist template.function_blacklist",
     kRefused,
     "Only `plugin` and `writeToFile` can be denied, because jaco lacks them",
     "", AreMissingFunctions},
    {"client", "template.disable_file_sandbox", kDiffers,
     "A template reads only its allocation's files"},
    {"client",
     "template.max_stale template.block_query_wait template.wait* "
     "template.consul_retry.* template.vault_retry.* template.nomad_retry.* "
     "template.use_client_consul_token",
     kNoEffect, "Specific to Nomad's implementation"},
    {"client",
     "network_speed cpu_disable_dmidecode client_min_port client_max_port "
     "gc_interval gc_parallel_destroys gc_volumes_on_node_gc no_host_uuid "
     "cni_config_dir bridge_network_hairpin_mode "
     "bind_wildcard_default_host_network nomad_service_discovery "
     "host_volume_plugin_dir common_plugin_dir users.* fingerprint.*",
     kNoEffect, "Specific to Nomad's implementation"},
    {"client.options",
     "driver.raw_exec.enable docker.privileged.enabled docker.volumes.enabled "
     "docker.auth.config",
     kApplied, "An older name of a plugin option"},
    {"client.options",
     "driver.allowlist driver.whitelist driver.denylist driver.blacklist",
     kApplied,
     "`exec` and `docker` must be both allowed or both denied, because "
     "`agent_exec` covers both"},
    {"client.options", "docker.caps.allowlist docker.caps.whitelist", kRefused,
     "A list without all of Nomad's default capabilities cannot be enforced. "
     "Others need `allow_privileged`",
     "", HasDefaultCapabilities},
    {"client.options", "user.denylist user.blacklist user.checked_drivers",
     kRefused,
     "Only privileged tokens can choose the user of a `raw_exec` task. Remove "
     "the key if that is enough"},
    {"client.options", "env.denylist env.blacklist", kNoEffect,
     "Tasks inherit only `PATH`, `LANG` and `TZ`"},
    {"client.options",
     "docker.endpoint docker.tls.* docker.cleanup.* docker.auth.helper "
     "docker.volumes.selinuxlabel fingerprint.*",
     kNoEffect,
     "jaco runs containers without Docker, and has no cloud fingerprints"},
    {"plugin.raw_exec.config", "enabled", kApplied,
     "Sets `agent_raw_exec`, which is off by default, as in Nomad"},
    {"plugin.raw_exec.config", "no_cgroups", kNoEffect,
     "`raw_exec` tasks have no resource limits"},
    {"plugin", "raw_exec.config.denied_* exec.config.denied_*", kRefused,
     "Only privileged tokens can choose the user of a `raw_exec` task. Remove "
     "the key if that is enough"},
    {"plugin.exec.config", "no_pivot_root default_pid_mode default_ipc_mode",
     kDiffers,
     "An `exec` task has its own root and namespaces unless its job asks "
     "otherwise"},
    {"plugin", "exec.config.allow_caps docker.config.allow_caps", kRefused,
     "A list without all of Nomad's default capabilities cannot be enforced. "
     "Others need `allow_privileged`",
     "", HasDefaultCapabilities},
    {"plugin.docker.config", "allow_privileged", kApplied,
     "Sets `agent_allow_privileged`"},
    {"plugin.docker.config", "volumes.enabled", kApplied,
     "Sets `agent_allow_host_paths`"},
    {"plugin.docker.config", "auth.config", kApplied,
     "Sets `agent_registry_auth_file`"},
    {"plugin.docker.config", "auth.helper", kDiffers,
     "jaco runs no credential helper. Use `auth.config`"},
    {"plugin.docker.config", "allow_runtimes", kRefused,
     "Containers run with runc, so the list must include it", "", HasRunc},
    {"plugin.docker.config", "pids_limit allowed_modes.*", kRefused,
     "Jobs set their own `pids_limit`, 8192 by default, and host namespaces "
     "need `allow_privileged`"},
    {"plugin.docker.config",
     "logging.* disable_log_collection volumes.selinuxlabel oom_score_adj",
     kDiffers,
     "jaco collects the logs itself, and sets no such defaults for containers"},
    {"plugin.docker.config",
     "endpoint tls.* gc.* extra_labels nvidia_runtime infra_image "
     "infra_image_pull_timeout image_pull_timeout pull_activity_timeout "
     "container_exists_attempts windows_allow_insecure_container_admin",
     kNoEffect, "jaco runs containers without Docker"},
    {"plugin", "docker.args exec.args raw_exec.args", kNoEffect,
     "The drivers are built in"},
    {"plugin", "podman podman.* nomad-driver-podman nomad-driver-podman.*",
     kDiffers, "`podman` tasks follow the options of the `docker` plugin", "",
     IsNeverNeutral},
    {"plugin", "*", kDiffers,
     "jaco loads no plugins. It has the drivers `docker`, `podman`, `exec` and "
     "`raw_exec`",
     "", IsNeverNeutral},
};

}  // namespace

absl::Span<const NomadKey> NomadKeyTable() { return kNomadKeys; }

}  // namespace jaco::cmd
