#include "jaco/cmd/daemon/agent_facts.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::cmd {
namespace {

Machine Small() {
  return {.facts = {.cores = 4,
                    .memory_bytes = 8ull << 30,
                    .addresses = {{"10.0.0.5", "eth0", false, true}},
                    .storage_bytes = 50ull << 30},
          .architecture = "x86_64",
          .os_release = "VERSION_ID=\"12\"\nID=debian\n",
          .cpu_info = "model name\t: Fast\xff\ncpu MHz\t\t: 2399.987\n"};
}

jobs::HostFacts FactsWith(absl::string_view settings,
                          const Machine& machine = Small()) {
  return FactsOf(*ParseConfig(settings, "test"), machine);
}

std::string Attribute(const jobs::HostFacts& facts, absl::string_view key) {
  const std::string* const value = jobs::FindValue(facts.attributes(), key);
  return value == nullptr ? "none" : *value;
}

TEST(AgentFactsTest, DetectsUnconfiguredResources) {
  const jobs::HostFacts facts =
      FactsWith("agent_memory_mb: 100\nnode_meta: [rack=r=1]");
  EXPECT_EQ(facts.capacity().cpu_mhz(), 9600);
  EXPECT_EQ(facts.capacity().memory_mb(), 100);
  EXPECT_EQ(facts.capacity().disk_mb(), 50 << 10);
  EXPECT_EQ(Attribute(facts, "os.name"), "debian");
  EXPECT_EQ(Attribute(facts, "os.version"), "12");
  EXPECT_EQ(Attribute(facts, "cpu.arch"), "amd64");
  EXPECT_EQ(Attribute(facts, "cpu.usablecompute"), "9600");
  EXPECT_EQ(Attribute(facts, "cpu.modelname"), "Fast");
  EXPECT_EQ(Attribute(facts, "driver.raw_exec"), "1");
  EXPECT_EQ(*jobs::FindValue(facts.meta(), "rack"), "r=1");
  EXPECT_EQ(Attribute(FactsWith("agent_raw_exec: no"), "driver.raw_exec"),
            "none");
}

TEST(AgentFactsTest, DescribesItsPartInTheMesh) {
  Machine machine = Small();
  machine.mesh_key = "k";
  const auto mesh = [&](absl::string_view settings) {
    return FactsWith(settings, Remeasured(machine, Small()))
        .mesh()
        .ShortDebugString();
  };
  EXPECT_EQ(mesh("agent_mesh_port: 7\ningress_http_port: 8"),
            R"(public_key: "k" endpoint: "10.0.0.5:7" ingress: true )"
            "route_ports: 8 route_ports: 443");
  EXPECT_EQ(mesh("agent_mesh_endpoint: '[FD00::1]:9'\ningress_enabled: no"),
            R"(public_key: "k" endpoint: "[fd00::1]:9")");
  machine.mesh_key = absl::NotFoundError("no nft\xff");
  EXPECT_EQ(mesh(""), R"(unavailable: "no nft")");
}

TEST(AgentFactsTest, AHostThatCannotIsolateReportsWhy) {
  EXPECT_EQ(Attribute(FactsWith(""), "driver.exec"), "1");
  EXPECT_EQ(Attribute(FactsWith(""), jobs::kIsolationUnavailable), "none");
  const jobs::HostFacts facts =
      FactsWith("", {.isolation = absl::NotFoundError("no runc")});
  EXPECT_EQ(Attribute(facts, "driver.exec"), "0");
  EXPECT_EQ(Attribute(facts, jobs::kIsolationUnavailable), "no runc");
}

TEST(AgentFactsTest, PrefersMaximumCpuFrequency) {
  Machine machine = Small();
  machine.cpu_khz_max = "3000000\n";
  EXPECT_EQ(FactsWith("", machine).capacity().cpu_mhz(), 12'000);
  EXPECT_EQ(FactsWith("", {}).capacity().cpu_mhz(), 1000);
}

TEST(AgentFactsTest, AssumesAServerCoreOnArm64WithoutAFrequency) {
  Machine machine = Small();
  machine.architecture = "aarch64";
  machine.cpu_info = "BogoMIPS\t: 50.00\n";
  EXPECT_EQ(FactsWith("", machine).capacity().cpu_mhz(), 8000);
  EXPECT_EQ(Attribute(FactsWith("", machine), "cpu.frequency"), "2000");
  // A task with a hard limit keeps the CPU time that earlier releases gave it.
  EXPECT_EQ(CoreMhz(machine), 1000);
  machine.cpu_khz_max = "1500000\n";
  EXPECT_EQ(FactsWith("", machine).capacity().cpu_mhz(), 6000);
}

TEST(AgentFactsTest, UsesAdvertisedAddress) {
  EXPECT_EQ(FactsWith("").address(), "10.0.0.5");
  EXPECT_EQ(FactsWith("advertise: a.example.net").address(), "10.0.0.5");
  EXPECT_EQ(FactsWith("advertise: 192.0.2.1").address(), "192.0.2.1");
  EXPECT_EQ(FactsWith("listen_addr: 127.0.0.2:1").address(), "127.0.0.2");
  EXPECT_EQ(
      FactsWith("listen_addr: 127.0.0.1:1\ncluster_addr: 10.1.1.1:2").address(),
      "10.1.1.1");
  EXPECT_EQ(FactsWith("", {}).address(), "127.0.0.1");
}

TEST(AgentFactsTest, OffersOnlyWhatTheSettingsAllow) {
  const jobs::HostFacts facts = FactsWith(R"(
node_pool: gpu
agent_allow_host_paths: true
agent_host_volumes: [certs=/etc/ssl:ro]
agent_host_networks: [a=eth0, b=10.0.0.0/24, c=10.0.1.0/24, d=eth1]
)");
  EXPECT_EQ(facts.node_pool(), "gpu");
  EXPECT_EQ(FactsWith("").node_pool(), "");
  EXPECT_EQ(Attribute(facts, jobs::kAgentLevel), "10");
  EXPECT_EQ(Attribute(facts, "driver.docker"), "1");
  EXPECT_EQ(Attribute(facts, jobs::kAllowsHostPaths), "true");
  EXPECT_EQ(Attribute(facts, jobs::kAllowsPrivileged), "none");
  EXPECT_EQ(Attribute(facts, "driver.docker.volumes.enabled"), "true");
  EXPECT_EQ(Attribute(facts, "driver.docker.privileged.enabled"), "none");
  EXPECT_EQ(Attribute(facts, jobs::kHasVault), "none");
  ASSERT_EQ(facts.volumes_size(), 1);
  EXPECT_EQ(facts.volumes(0).path(), "/etc/ssl");
  EXPECT_TRUE(facts.volumes(0).read_only());
  ASSERT_EQ(facts.networks_size(), 2);
  EXPECT_EQ(facts.networks(1).name(), "b");
  EXPECT_EQ(facts.networks(1).address(), "10.0.0.5");
}

TEST(AgentFactsTest, ChangesTheAddressOnlyWhenNecessary) {
  const env::HostAddress loopback = {"127.0.0.1", "lo", false, true};
  const env::HostAddress bridge = {"172.26.64.1", "jaco0", false, true};
  const env::HostAddress ipv6 = {"fd00::1", "eth0", true, true};
  const env::HostAddress first = {"10.0.0.5", "eth0", false, true};
  const env::HostAddress second = {"10.0.0.4", "eth0", false, true};
  const std::pair<std::vector<env::HostAddress>, std::string> steps[] = {
      {{loopback, bridge}, "127.0.0.1"}, {{loopback, ipv6}, "fd00::1"},
      {{first, ipv6}, "10.0.0.5"},       {{second, first}, "10.0.0.5"},
      {{loopback}, "10.0.0.5"},          {{second}, "10.0.0.4"}};
  jobs::HostFacts facts;
  for (const auto& [addresses, expected] : steps) {
    facts = FactsOf({}, {.facts = {.addresses = addresses}}, facts);
    EXPECT_EQ(facts.address(), expected);
  }
}

TEST(AgentFactsTest, NamesTheAddressOfAUsableBridge) {
  Machine machine = Small();
  machine.bridge_address = "172.26.64.1";
  EXPECT_EQ(Attribute(FactsWith("", machine), "driver.docker.bridge_ip"),
            "172.26.64.1");
  machine.bridge = absl::UnavailableError("no nftables");
  EXPECT_EQ(Attribute(FactsWith("", machine), "driver.docker.bridge_ip"),
            "none");
}

TEST(AgentFactsTest, IgnoresFluctuations) {
  Machine measured = Small();
  measured.facts.storage_bytes -= 1 << 30;
  measured.facts.memory_bytes *= 2;
  measured.cpu_info = "cpu MHz : 800\n";
  const jobs::HostFacts facts = FactsWith("", Remeasured(Small(), measured));
  EXPECT_EQ(facts.capacity().disk_mb(), 50 << 10);
  EXPECT_EQ(facts.capacity().cpu_mhz(), 9600);
  EXPECT_EQ(facts.capacity().memory_mb(), 16 << 10);
}

TEST(AgentFactsTest, TasksGetFewVariables) {
  const auto all = [](const char*) { return std::optional<std::string>("x"); };
  EXPECT_THAT(TaskVariables(all, /*is_root=*/true),
              testing::ElementsAre("PATH=x", "LANG=x", "TZ=x"));
  EXPECT_THAT(TaskVariables(all, false), testing::Contains("HOME=x"));
}

TEST(AgentZoneTest, TheSettingOverridesTheRackId) {
  Machine machine = Small();
  EXPECT_EQ(jobs::FindValue(FactsWith("").attributes(), "jaco.zone"), nullptr);
  machine.rack_id = "r1";
  EXPECT_EQ(Attribute(FactsWith("", machine), "jaco.zone"), "r1");
  EXPECT_EQ(Attribute(FactsWith("redundancy_zone: R2", machine), "jaco.zone"),
            "r2");
}

}  // namespace
}  // namespace jaco::cmd
