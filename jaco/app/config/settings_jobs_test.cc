#include "jaco/app/config/settings_jobs.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/app/config/config_conflicts.h"

namespace jaco::cmd {
namespace {

using ::testing::HasSubstr;

std::string Complaint(absl::string_view text) {
  auto config = ParseConfig(text, "f");
  return std::string(
      (config.ok() ? CheckSettingConflicts(&*config) : config.status())
          .message());
}

TEST(JobSettingsTest, AnAgentGetsAllOfItsSettingsAndNoSecretOfTheServer) {
  const auto config = ParseConfig(R"(
node_name: n
data_dir: '/a "b" \c'
listen_addr: [::1]:7
advertise: 10.0.0.1
log_level: warn
bootstrap_key: secret-of-the-server
agent_dir: /d
datacenter: west
node_class: big
node_meta: ['a=x "*" [::1], #ä', b=]
agent_raw_exec: off
agent_exec: off
agent_cpu_hard_limit: on
agent_image_dir: /i
agent_image_cache_mb: 4
agent_insecure_registries: [R.lan:5000]
agent_registry_auth_file: /r
agent_task_user: www-data
agent_cpu_mhz: 1
agent_memory_mb: 2
agent_disk_mb: 3
agent_servers: [one, [::1]:9]
agent_token: t
agent_token_file: /t
agent_ca_file: /c
dns_domain: lan
node_pool: gpu
agent_allow_host_paths: on
agent_allow_privileged: on
agent_legacy_seccomp: on
agent_secrets_on_disk: on
agent_host_volumes: ['data[0]=/srv/a b', certs=/etc/ssl:ro]
agent_volume_dir: /v
agent_transfer_port: 9
agent_pause_limit: 2.5s
agent_gc_disk_percent: 5
agent_gc_inode_percent: 6
agent_artifact_mb: 7
agent_artifact_timeout: 1.5s
agent_host_networks: [a=eth0, b=10.0.0.0/8]
agent_bridge_subnet: 10.9.0.0/24
agent_cni_path: /cni
agent_dns_servers: [10.0.0.2]
agent_consul_catalog: [shop, '*']
vault_address: https://vault:8200
vault_ca_file: /vault.crt
vault_auth_path: jwt
agent_mesh: off
agent_mesh_port: 1
agent_mesh_endpoint: '[fd00::1]:2'
agent_mesh_mtu: 1200
ingress_enabled: off
ingress_trusted_proxies: [10.0.0.1, 'fd00::/8']
ingress_address: 10.0.0.5
ingress_http_port: 3
ingress_https_port: 4
acme_enabled: off
acme_ca: https://ca/dir
acme_ca_file: /acme.crt
acme_email: a@b.test
)",
                                  "f");
  ASSERT_TRUE(config.ok()) << config.status();
  const auto told = ParseConfig(AgentSettingsText(*config), "told");
  ASSERT_TRUE(told.ok()) << told.status();
  EXPECT_TRUE(told->agent == config->agent);
  EXPECT_EQ(told->data_dir, config->data_dir);
  EXPECT_EQ(told->listen_addr, config->listen_addr);
  EXPECT_EQ(told->log_level, config->log_level);
  EXPECT_EQ(told->dns.domain, "lan");
  EXPECT_EQ(told->bootstrap_key, "");
  EXPECT_TRUE(ParseConfig(AgentSettingsText({}), "told")->agent ==
              AgentConfig());
}

TEST(JobSettingsTest, BadValuesAreNamed) {
  EXPECT_THAT(Complaint("node_meta: [rack]"), HasSubstr("KEY=VALUE"));
  EXPECT_THAT(Complaint("node_meta: [a=1, a=2]"), HasSubstr("repeated"));
  EXPECT_THAT(Complaint("node_meta: [\"a=\\e\"]"), HasSubstr("plain text"));
  EXPECT_THAT(Complaint("node_meta: a=" + std::string(9000, 'x')),
              HasSubstr("at most"));
  EXPECT_THAT(Complaint("heartbeat_ttl: 10"), HasSubstr("such as 10s"));
  EXPECT_THAT(Complaint("agent_servers: [a]"), HasSubstr("agent_ca_file"));
  EXPECT_THAT(Complaint("agent_ca_file: /c"), HasSubstr("agent_servers"));
  EXPECT_THAT(Complaint("agent_servers: [a]\nagent_ca_file: /c"),
              HasSubstr("jaco token issue --agent"));
  EXPECT_THAT(Complaint("agent_insecure_registries: [http://a]"),
              HasSubstr("HOST[:PORT]"));
  EXPECT_THAT(Complaint("agent_host_volumes: [/srv]"), HasSubstr("NAME=PATH"));
  EXPECT_THAT(Complaint("agent_host_volumes: [a=/a, a=/b]"),
              HasSubstr("repeated"));
  EXPECT_THAT(Complaint("agent_host_networks: [a=10.0.0.1]"),
              HasSubstr("CIDR"));
  EXPECT_THAT(Complaint("dns_domain: a..b"), HasSubstr("not a domain"));
  EXPECT_THAT(Complaint("dns_listen: 0.0.0.0:7000"), HasSubstr("are both"));
  EXPECT_EQ(ParseConfig("dns_domain: Consul.", "f")->dns.domain, "consul");
  EXPECT_EQ(ParseConfig("heartbeat_grace: 1.5s", "f")->heartbeat_grace,
            Milliseconds(1500));
}

}  // namespace
}  // namespace jaco::cmd
