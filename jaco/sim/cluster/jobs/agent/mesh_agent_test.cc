// Tests how agents follow the view of the mesh and run the groups of Compose
// deployments, using real servers and agents.

#include <set>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/sim/cluster/jobs/testing/site.h"

namespace jaco::sim {
namespace {

using jobs::testing::JobOf;
using jobs::testing::Parsed;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class MeshAgentTest : public ::testing::Test, public Site {
 protected:
  MeshAgentTest() {
    char key = 'a';
    for (auto& host : hosts) {
      jobs::HostFacts facts = host->facts();
      jobs::SetValue(jobs::kAgentLevel, "8", facts.mutable_attributes());
      jobs::SetValue("driver.docker", "1", facts.mutable_attributes());
      jobs::MeshFacts& mesh = *facts.mutable_mesh();
      mesh.set_public_key(absl::Base64Escape(std::string(32, key++)));
      mesh.set_endpoint(facts.address() + ":51820");
      mesh.set_ingress(true);
      host->SetFacts(facts);
    }
    Wait(3);
  }

  void Wait(int seconds) { Site::Run(Seconds(seconds)); }
  void Deploy(const std::string& group = "", const std::string& task = "") {
    jobs::Job job = JobOf("web", 1, group + R"(
      network { mode: "mesh" meshes { name: "a" aliases: "web" }
                meshes { name: "b" } }
      routes { domain: "web.test" port: 80 tls: TLS_OFF })");
    job.mutable_groups(0)->mutable_tasks(0)->MergeFrom(
        Parsed<jobs::Task>(task + " driver: 'docker' image: 'app' restart { "
                                  "attempts: 2 interval_ns: 600000000000 }"));
    Submit(job);
    Wait(4);
    EXPECT_TRUE(acknowledged);
  }
  const jobs::Allocation& Web() { return *tables().AllocationsOf("web").at(0); }
  AgentHost& Own() { return *hosts[HostOf("web")]; }
  AgentHost& Other() { return *hosts[1 - HostOf("web")]; }
  const std::vector<agent::IngressBackend>& Backends() {
    return Other().ingress().spec().routes.at(0).backends;
  }
  void RestartWithoutServers(AgentHost& host, AgentHost::Outage outage) {
    host.route().Cut(Milliseconds(400), /*one_way=*/false);
    host.Interrupt(outage, Milliseconds(10));
    Site::Run(Milliseconds(300));
  }

  ProgramBehavior OnStart(const agent::ProcessId& id,
                          const agent::ProcessSpec& spec) override {
    spec_ = spec;
    return Site::OnStart(id, spec);
  }
  void OnStop(const agent::ProcessId&) override {
    routed_at_stop_.push_back(!Backends().empty());
  }

  agent::ProcessSpec spec_;
  std::vector<bool> routed_at_stop_;
};

TEST_F(MeshAgentTest, AnAllocationHasItsAddressEverywhere) {
  Deploy("ports { label: 'http' to: 80 }");
  const std::string address = Web().mesh_address();
  EXPECT_EQ(Web().tasks(0).address(), address);
  EXPECT_THAT(spec_.env, ::testing::Contains("NOMAD_ALLOC_IP_http=" + address));
  EXPECT_THAT(Own().networks().mesh().members,
              ::testing::Contains(
                  agent::MeshMember{address,
                                    "web",
                                    {{"default/a", {"web"}}, {"default/b"}},
                                    spec_.isolation->hostname,
                                    agent::MeshMember::State::kHealthy,
                                    Web().id()}));
  EXPECT_THAT(Backends(), ElementsAre(agent::IngressBackend{address, 80}));
}

TEST_F(MeshAgentTest, TheViewSurvivesARebootWithoutServers) {
  Deploy();
  const agent::MeshView before = Other().networks().mesh();
  RestartWithoutServers(Other(), AgentHost::Outage::kPower);
  EXPECT_EQ(Other().networks().mesh(), before);
  EXPECT_EQ(Backends().size(), 1);
}

TEST_F(MeshAgentTest, AnAgentThatOnlyServesTheIngressIsNotIdle) {
  EXPECT_TRUE(hosts[0]->IsIdle());
  Deploy();
  EXPECT_FALSE(Other().IsIdle());
}

TEST_F(MeshAgentTest, AnUnsavedViewIsNotReplacedByAnOlderOne) {
  Deploy();
  Other().FailDisk(1);
  Deploy("ingress_ports { published: 81 target: 80 count: 1 }");
  EXPECT_EQ(Other().files().FileSize("/agent/view").value(), 0);
  RestartWithoutServers(Other(), AgentHost::Outage::kAgent);
  EXPECT_EQ(Other().ingress().spec().ports.size(), 1);
  Wait(6);
  EXPECT_GT(Other().files().FileSize("/agent/view").value(), 0);
}

TEST_F(MeshAgentTest, ALargeMeshGetsSeveralChangesInOneView) {
  const auto publish = [this](const std::string& domain) {
    // No node can run it, so only views end the agents' polls early.
    Submit(jobs::testing::WithTask(
        JobOf("web", 20'000,
              "network { mode: 'mesh' meshes { name: 'a' } } "
              "routes { port: 80 tls: TLS_OFF domain: '" +
                  domain + "' }"),
        "driver: 'docker' image: 'app' memory_mb: 1000000"));
  };
  publish("first.test");
  Wait(2);
  ASSERT_TRUE(acknowledged);
  const auto served = [this] {
    return hosts[0]->ingress().spec().routes.at(0).domain;
  };
  std::set<std::string> seen;
  for (int i = 1; i <= 20; ++i) {
    publish(absl::StrCat("d", i, ".test"));
    Site::Run(Milliseconds(50));
    seen.insert(served());
  }
  EXPECT_GE(seen.size(), 3);
  EXPECT_LE(seen.size(), 8);
  Site::Run(Milliseconds(600));
  EXPECT_EQ(served(), "d20.test");
}

TEST_F(MeshAgentTest, ReportsWhenIsolationIsLostAndRegained) {
  const auto reason = [this] {
    return jobs::WhyNoMesh(*tables().FindHost(hosts[0]->host_id()));
  };
  for (const char* error : {"first", "second"}) {
    hosts[0]->networks().set_mesh_status(absl::InternalError(error));
    Wait(3);
    EXPECT_THAT(reason(), HasSubstr("first"));
  }
  hosts[0]->Heal();
  Wait(3);
  EXPECT_EQ(reason(), "");
}

TEST_F(MeshAgentTest, ATaskLeavesTheIngressBeforeItRestarts) {
  Deploy("shutdown_delay_ns: 2000000000");
  Restart("web");
  Wait(5);
  EXPECT_THAT(routed_at_stop_, ElementsAre(false));
  EXPECT_EQ(Backends().size(), 1);
}

TEST_F(MeshAgentTest, AGroupThatMayCompleteRunsOnce) {
  Deploy("may_complete: true", "command: 'work'");
  RestartAgents();
  Wait(4);
  EXPECT_EQ(starts, 1);
  EXPECT_TRUE(Web().succeeded());
  EXPECT_TRUE(Own().networks().networks().empty());
}

TEST_F(MeshAgentTest, ALongStartPeriodKeepsChecksFrequent) {
  checks_pass = false;
  Deploy(R"(services { name: "web" checks {
    name: "c" type: CHECK_TYPE_SCRIPT from_image: true timeout_ns: 1000000000
    interval_ns: 300000000000 start_period_ns: 100000000000 } })");
  Wait(60);
  EXPECT_EQ(Backends().size(), 0);
  checks_pass = true;
  Wait(3);
  EXPECT_EQ(Backends().size(), 1);
}

TEST_F(MeshAgentTest, AStartIntervalDelaysAndSpacesTheFirstChecks) {
  Deploy(R"(services { name: "web" checks {
    name: "c" type: CHECK_TYPE_SCRIPT from_image: true timeout_ns: 1000000000
    interval_ns: 300000000000 start_period_ns: 100000000000
    start_interval_ns: 20000000000 } })");
  Wait(10);
  EXPECT_EQ(Backends().size(), 0);
  checks_pass = false;
  Wait(14);
  checks_pass = true;
  Wait(8);
  EXPECT_EQ(Backends().size(), 0);
  Wait(12);
  EXPECT_EQ(Backends().size(), 1);
}

TEST_F(MeshAgentTest, AHiddenTemplateReachesOnlyTheSettings) {
  Deploy("", R"(container { registry_user: "u" registry_password: "${WORD}" }
    templates { text: "WORD=hush" destination: "secrets/r" mode: 0600
                is_env: true is_hidden: true })");
  EXPECT_EQ(spec_.isolation.value().docker->registry_password(), "hush");
  EXPECT_THAT(spec_.env, ::testing::Each(::testing::Not(HasSubstr("hush"))));
  EXPECT_TRUE(spec_.files.empty());
}

}  // namespace
}  // namespace jaco::sim
