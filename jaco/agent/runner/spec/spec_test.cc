#include <string>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/agent/runner/spec/network_spec.h"
#include "jaco/agent/runner/task_spec.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::agent {
namespace {

using jobs::testing::Parsed;
using ::testing::ElementsAre;
using ::testing::IsSupersetOf;

class ContainerSpecTest : public ::testing::Test {
 protected:
  ContainerSpecTest() {
    options_.facts = Parsed<jobs::HostFacts>(
        "address: '10.0.0.1' networks { name: 'vpn' address: '10.8.0.1' } "
        "cores: 8 capacity { cpu_mhz: 8000 }");
  }

  // The result is valid until the next call.
  TaskContext With(const std::string& task, const std::string& group = "") {
    assignment_ = Parsed<jobs::Assignment>(R"(
      id: "01234567-89ab-cdef" cores: [0, 2, 3, 5]
      ports { label: "http" number: 20000 to: 80 }
      ports { label: "admin" number: 81 host_network: "vpn" }
      job { id: "shop\037web" region: "eu" groups { name: "g"
        tasks { name: "db" cores: 1 own_ports { key: "sql" value: "admin" } }
        tasks { name: "t" driver: "docker" image: "app" } } })");
    jobs::Group& own = *assignment_.mutable_job()->mutable_groups(0);
    own.MergeFrom(Parsed<jobs::Group>(group));
    own.mutable_tasks(1)->MergeFrom(Parsed<jobs::Task>(task));
    return {assignment_, own.tasks(1), options_, "id", "/a", "172.26.0.2"};
  }
  absl::StatusOr<ProcessSpec> Spec(const TaskContext& context) const {
    return SpecOf(context, resources_, {context.VariablesWithEnv()});
  }

  AgentOptions options_;
  jobs::Assignment assignment_;
  TaskResources resources_{
      {"/netns/1", "172.26.0.2", "172.26.0.1", {{"172.26.0.1"}, {"lan"}}},
      {{Parsed<jobs::VolumeBinding>("request: 'v' read_only: true"), "/srv/v"},
       {Parsed<jobs::VolumeBinding>("mount_source: 'v'"), "/volumes/1"}}};
};

TEST_F(ContainerSpecTest, Environment) {
  const auto spec =
      Spec(With("cores: 3 memory_max_mb: 64", "network { mode: 'bridge' }"));
  EXPECT_THAT(
      spec->env,
      IsSupersetOf(
          {"NOMAD_PORT_http=80", "NOMAD_HOST_PORT_http=20000",
           "NOMAD_ADDR_http=10.0.0.1:20000",
           "NOMAD_ALLOC_ADDR_http=172.26.0.2:80", "NOMAD_IP_admin=10.8.0.1",
           "NOMAD_PORT_db_sql=81", "NOMAD_JOB_ID=web", "NOMAD_NAMESPACE=shop",
           "NOMAD_REGION=eu", "NOMAD_CPU_CORES=2-3,5", "NOMAD_CPU_LIMIT=3000",
           "NOMAD_MEMORY_MAX_LIMIT=64", "NOMAD_TASK_DIR=/local"}));
  EXPECT_EQ(spec->stop.signal, "");
  EXPECT_EQ(spec->network_namespace, "/netns/1");
}

TEST_F(ContainerSpecTest, ATasksOwnPortHasAnAddressFamily) {
  const TaskContext context = With("own_ports { key: 'web' value: 'http' }");
  EXPECT_THAT(Spec(context)->env,
              ::testing::Contains("NOMAD_IPv4_web=10.0.0.1"));
  options_.facts.set_address("fd00::1");
  EXPECT_THAT(Spec(context)->env,
              ::testing::Contains("NOMAD_IPv6_web=fd00::1"));
}

TEST_F(ContainerSpecTest, PathsStayInTheirDirectories) {
  for (const auto& [driver, path, expected] :
       {std::tuple("docker", "./local//a/../b", "local/b"),
        {"docker", "/secrets/x", "secrets/x"},
        {"docker", "/alloc", "../alloc"},
        {"docker", "alloc/x", "alloc/x"},
        {"exec", "alloc/x", "../alloc/x"},
        {"raw_exec", "/a/t/local/x", "local/x"},
        {"raw_exec", "/a/alloc/x", "../alloc/x"},
        {"raw_exec", "local/..", "."},
        {"raw_exec", "..", "refused"},
        {"raw_exec", "../db/secrets/x", "refused"},
        {"raw_exec", "../../t/x", "refused"}}) {
    EXPECT_EQ(With(absl::StrCat("driver: '", driver, "'"))
                  .RelativePath(path)
                  .value_or("refused"),
              expected)
        << path;
  }
}

TEST_F(ContainerSpecTest, Mounts) {
  const auto spec = Spec(With(R"(
    volume_mounts { volume: "v" destination: "/v" }
    container { mounts { kind: KIND_VOLUME source: "v" }
                mounts { source: "local/${NOMAD_TASK_NAME}" }
                mounts { source: "/srv/${NOMAD_JOB_ID}" } })"));
  const auto& mounts = spec->isolation->mounts;
  ASSERT_EQ(mounts.size(), 4);
  EXPECT_EQ(mounts[0].source, "/srv/v");
  EXPECT_TRUE(mounts[0].read_only);
  EXPECT_EQ(mounts[1].source, "/volumes/1");
  EXPECT_TRUE(mounts[1].fills_from_image);
  EXPECT_EQ(mounts[2].kind, TaskMount::Kind::kOwnFile);
  EXPECT_EQ(mounts[3].kind, TaskMount::Kind::kHostPath);
  EXPECT_EQ(mounts[3].source, "/srv/web");
}

TEST_F(ContainerSpecTest, OnlyADynamicVolumeWithoutAnOwnerIsFilled) {
  const auto is_filled = [&](const std::string& binding) {
    resources_.volumes = {
        {Parsed<jobs::VolumeBinding>("request: 'v' " + binding), "/v"}};
    const auto spec =
        Spec(With("volume_mounts { volume: 'v' fills_from_image: true }"));
    return spec->isolation->mounts.at(0).fills_from_image;
  };
  EXPECT_TRUE(is_filled("id: '1'"));
  EXPECT_FALSE(is_filled("id: '1' owner { uid: 5 }"));
  EXPECT_FALSE(is_filled(""));
}

TEST_F(ContainerSpecTest, VariablesCannotChangeWhatASettingMeans) {
  for (const char* setting :
       {"mounts { source: 'local/${UP}' }", "mounts { source: '/srv/${UP}' }",
        "mounts { source: '/srv/${NONE}' }", "hostname: '${LINES}'",
        "dns { searches: '${LINES}' }", "extra_hosts: '${LINES}:10.0.0.1'"}) {
    EXPECT_FALSE(Spec(With(absl::StrCat(
                          "env { key: 'LINES' value: 'a\\nb' } "
                          "env { key: 'UP' value: '../../..' } container { ",
                          setting, " }")))
                     .ok())
        << setting;
  }
}

TEST_F(ContainerSpecTest, NameResolution) {
  const auto spec =
      Spec(With("container { extra_hosts: 'node:host-gateway' dns { options: "
                "'ndots:2' } }",
                "network { dns { servers: '${NOMAD_IP_http}' } }"));
  EXPECT_EQ(spec->isolation->resolv_conf,
            "nameserver 10.0.0.1\nsearch lan\noptions ndots:2\n");
  EXPECT_TRUE(spec->isolation->hosts.ends_with("172.26.0.2\t0123456789ab\n"));
  EXPECT_THAT(spec->isolation->extra_hosts, ElementsAre("node:172.26.0.1"));
}

TEST_F(ContainerSpecTest, AContainerPublishesOnlyItsOwnPorts) {
  const PortMapping http{"http", "10.0.0.1", 20000, 80};
  EXPECT_THAT(OwnNetworkOf(With("container { ports: 'http' }"))->ports,
              ElementsAre(http));
  EXPECT_FALSE(OwnNetworkOf(With("driver: 'exec'")).has_value());
  EXPECT_FALSE(
      OwnNetworkOf(With("", "network { mode: 'bridge' }")).has_value());
  EXPECT_THAT(GroupNetworkOf(With("", "network { mode: 'bridge' }"))->ports,
              ElementsAre(http, PortMapping{"admin", "10.8.0.1", 81, 81}));
}

TEST_F(ContainerSpecTest, AMeshGroupKeepsItsResolver) {
  const TaskContext context = With(
      "container { network_mode: 'bridge' dns { servers: '${NOMAD_IP_http}' }}",
      "network { mode: 'mesh' meshes { name: 'back' internal: true } }");
  assignment_.set_mesh_address("10.248.0.2");
  EXPECT_FALSE(OwnNetworkOf(context).has_value());
  EXPECT_EQ(GroupNetworkOf(context)->ports.size(), 2);
  EXPECT_EQ(
      GroupNetworkOf(context)->mesh,
      (MeshSpec{
          "10.248.0.2", "shop\037web", {"shop/back"}, true, {"10.0.0.1"}}));
  EXPECT_EQ(Spec(context)->isolation->resolv_conf,
            "nameserver 172.26.0.1\nsearch lan\n");
  assignment_.mutable_job()->mutable_groups(0)->mutable_network()->add_meshes();
  EXPECT_FALSE(GroupNetworkOf(context)->mesh.internal);
}

TEST_F(ContainerSpecTest, CheckAddresses) {
  for (const auto& [check, expected] :
       {std::tuple("port: 'http'", "10.0.0.1:20000"),
        {"port: 'admin'", "10.8.0.1:81"},
        {"port: 'http' address_mode: 'alloc'", "172.26.0.2:80"},
        {"port: 'http' address_mode: 'auto'", "db-0.test:20000"},
        {"port: '90' address_mode: 'driver'", "172.26.0.2:90"}}) {
    const Probe probe = ProbeOf(
        With(""),
        Parsed<jobs::Service>("address: 'db-${NOMAD_ALLOC_INDEX}.test'"),
        Parsed<jobs::Check>(check));
    EXPECT_EQ(absl::StrCat(probe.address, ":", probe.port), expected);
  }
}

}  // namespace
}  // namespace jaco::agent
