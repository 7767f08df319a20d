// Tests the ordering and renewal of certificates with real servers and agents.

#include <string>

#include "absl/strings/escaping.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/service/ingress_service.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/sim/cluster/jobs/ingress/sim_authority.h"
#include "jaco/sim/cluster/jobs/testing/site.h"

namespace jaco::sim {
namespace {

TEST(SimAuthorityTest, ReportsEachMisuse) {
  void (*const misuses[])(SimAuthority&) = {
      [](SimAuthority& ca) { ca.OnOrderStart("a", Instant() + Seconds(9)); },
      [](SimAuthority& ca) {
        ca.OnOrderEnd("a", Instant() + Seconds(1));
        ca.OnOrderStart("a", Instant() + Milliseconds(1'100));
      },
      [](SimAuthority& ca) {
        ca.OnServed({.certificates = {{"b", ca.Issue("a", 0)->pair}}});
      }};
  for (const auto misuse : misuses) {
    Trace trace(static_cast<Observer*>(nullptr));
    World world(1, {}, trace);
    SimAuthority authority(world.findings());
    authority.OnOrderStart("a", Instant());
    EXPECT_FALSE(world.findings().first().has_value());
    misuse(authority);
    EXPECT_TRUE(world.findings().first().has_value());
  }
}

class IngressCertificatesTest : public ::testing::Test, public Site {
 protected:
  IngressCertificatesTest() {
    authority_.Heal();
    char key = 'a';
    for (auto& host : hosts) {
      jobs::HostFacts facts = host->facts();
      jobs::SetValue(jobs::kAgentLevel, "8", facts.mutable_attributes());
      jobs::MeshFacts& mesh = *facts.mutable_mesh();
      mesh.set_public_key(absl::Base64Escape(std::string(32, key++)));
      mesh.set_endpoint(facts.address() + ":51820");
      mesh.set_ingress(true);
      host->SetFacts(facts);
      host->ingress().set_authority(&authority_);
    }
    Wait(3);
    Route("web.test");
  }

  void Wait(int seconds) { Site::Run(Seconds(seconds)); }
  void Route(const std::string& domain) {
    jobs::Job job =
        jobs::testing::JobOf("web", 0,
                             "network { mode: 'mesh' meshes { name: 'a' } } "
                             "routes { port: 80 domain: '" +
                                 domain + "' }");
    job.mutable_groups(0)->mutable_tasks(0)->set_driver("docker");
    job.mutable_groups(0)->mutable_tasks(0)->set_image("app");
    Submit(job);
  }
  jobs::IngressService& Service() {
    return *Leader().Get<jobs::Jobs>().ingress();
  }
  std::string ServedBy(int host) {
    auto all = hosts[host]->ingress().secrets().certificates;
    return all["web.test"].chain;
  }

  SimAuthority authority_{world.findings()};
};

TEST_F(IngressCertificatesTest, OneOrderServesAllNodesUntilRenewal) {
  authority_.lifetime = Seconds(45);
  Wait(12);
  RestartAgents();
  Wait(15);
  EXPECT_EQ(authority_.orders(), 1);
  EXPECT_EQ(ServedBy(0) + ServedBy(1), "web.test 0web.test 0");
  EXPECT_THAT(Service().state().certificates().rows().at("web.test").key(),
              ::testing::Not(::testing::HasSubstr("private key")));
  Wait(18);
  EXPECT_EQ(ServedBy(0) + ServedBy(1), "web.test 1web.test 1");
}

TEST_F(IngressCertificatesTest, AnotherNodeTakesOverAnAbandonedOrder) {
  while (authority_.orders() == 0 && world.now() < Instant() + Seconds(30))
    world.Step();
  const int holder = hosts[0]->ingress().is_ordering() ? 0 : 1;
  hosts[holder]->Stop(AgentHost::Outage::kPower);
  Wait(15);
  EXPECT_EQ(authority_.orders(), 2);
  EXPECT_EQ(ServedBy(1 - holder), "web.test 0");
}

TEST_F(IngressCertificatesTest, FailuresBackOffUntilTheOperatorRenews) {
  authority_.fails_one_in = 1;
  Wait(45);  // The pauses are 0.5, 2, 8 and 32 s.
  EXPECT_EQ(authority_.orders(), 4);
  EXPECT_EQ(Service().state().orders().rows().at("web.test").error(),
            "the challenge failed");
  authority_.Heal();
  Service().Renew(server::Caller::Local(), "web.test", [](const auto&) {});
  Wait(6);
  EXPECT_EQ(authority_.orders(), 5);
}

TEST_F(IngressCertificatesTest, ACertificateWithoutARouteStaysUntilItExpires) {
  authority_.lifetime = Seconds(20);
  Wait(8);
  Route("other.test");
  Wait(8);
  EXPECT_EQ(ServedBy(0) + ServedBy(1), "");
  EXPECT_NE(Service().state().CertificateFor("web.test"), nullptr);
  Wait(14);
  EXPECT_EQ(Service().state().CertificateFor("web.test"), nullptr);
  EXPECT_EQ(Service().state().OrderIndex("web.test"), 0);
}

TEST_F(IngressCertificatesTest, ProblemsComeAndGo) {
  hosts[0]->ingress().set_problems({"in use \xff"});
  Wait(6);
  const auto& rows = Service().state().problems().rows();
  EXPECT_EQ(rows.at(hosts[0]->host_id()).problems(0), "in use \\xff");
  hosts[0]->ingress().set_problems({});
  Wait(6);
  EXPECT_TRUE(rows.empty());
}

}  // namespace
}  // namespace jaco::sim
