// Tests that the rules of the mesh detect violations.

#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/sim/cluster/jobs/mesh/address_rules.h"
#include "jaco/sim/cluster/jobs/mesh/start_order.h"
#include "jaco/sim/cluster/jobs/mesh/view_rules.h"

namespace jaco::sim {
namespace {

// The group "g" has a route and is placed, and "next" waits for its health.
class MeshRulesTest : public ::testing::Test, public jobs::testing::JobRig {
 protected:
  MeshRulesTest() {
    for (const char letter : {'A', 'E'}) {
      AddHostWith("mesh { ingress: true endpoint: '10.0.0.1:1' public_key: '" +
                  std::string(43, letter) + "=' }");
    }
    jobs::Job job = jobs::testing::JobOf(
        "a", 1, "network { mode: 'mesh' meshes { name: 'n' } }");
    jobs::Group next = job.groups(0);
    next.MergeFrom(jobs::testing::Parsed<jobs::Group>(
        "name: 'next' "
        "dependencies { group: 'g' condition: CONDITION_HEALTHY }"));
    *job.add_groups() = next;
    *job.mutable_groups(0)->add_routes() =
        jobs::testing::Parsed<jobs::IngressRoute>("domain: 'a.test' port: 80");
    Launch(job);
    EXPECT_EQ(Violated(), "");
    second_ = Newest("a");
    second_.set_id("second");
    second_.set_serial(second_.serial() + 1);
    idle_ = *tables.FindHost(HostId(second_.host_id() == HostId(1) ? 2 : 1));
  }

  std::string Violated() {
    CheckMeshAddresses(tables, findings_);
    order_.OnEntry(tables);
    views_.OnEntry(tables, now_);
    const Findings found = std::exchange(findings_, {});
    return found.first() ? found.first()->invariant : "";
  }

  std::string ViolatedByPollWith(const ViewLines& view) {
    now_ = now_ + ViewRules::kApplyTime;
    views_.OnAnswered(idle_.id(), view, now_, now_);
    return Violated();
  }

  jobs::Allocation second_;
  jobs::Host idle_;  // The node without an allocation.
  Instant now_;
  Findings findings_;
  StartOrder order_{findings_};
  ViewRules views_{findings_};
};

TEST_F(MeshRulesTest, WrongAddresses) {
  const std::string of_node =
      tables.FindHost(second_.host_id())->mesh().address();
  for (const std::string& address :
       {second_.mesh_address(), of_node, of_node + "000", std::string()}) {
    second_.set_mesh_address(address);
    tables.Put(second_);
    EXPECT_EQ(Violated(), "mesh_address") << address;
  }
}

TEST_F(MeshRulesTest, WrongSubnets) {
  for (const std::string& subnet :
       {std::string("10.249.0.0/24"),
        tables.FindHost(second_.host_id())->mesh().subnet()}) {
    idle_.mutable_mesh()->set_subnet(subnet);
    tables.Put(idle_);
    EXPECT_EQ(Violated(), "mesh_address") << subnet;
  }
  EXPECT_EQ(MissingSubnet(tables), "");
  idle_.clear_mesh();
  tables.Put(idle_);
  EXPECT_NE(MissingSubnet(tables), "");
}

TEST_F(MeshRulesTest, DomainOfAnotherJob) {
  Register(jobs::testing::JobOf("b", 1));
  jobs::JobVersion version = *tables.FindCurrent("b");
  version.mutable_job()->mutable_groups(0)->add_routes()->set_domain("a.test");
  tables.Put(version);
  EXPECT_EQ(Violated(), "mesh_address");
}

TEST_F(MeshRulesTest, PlacedWithoutIsolation) {
  jobs::Host host = *tables.FindHost(second_.host_id());
  host.mutable_facts()->mutable_mesh()->set_unavailable("no nft");
  tables.Put(host);
  EXPECT_EQ(Violated(), "job_placement");
}

TEST_F(MeshRulesTest, PlacedBeforeItsDependency) {
  second_.set_group("next");
  second_.set_status(jobs::CLIENT_STATUS_FAILED);
  tables.Put(second_);
  EXPECT_EQ(Violated(), "job_dependency");
}

TEST_F(MeshRulesTest, WaitEndsEarlyOrLate) {
  const jobs::JobRecord waiting = *tables.FindJob("a");
  jobs::JobRecord released = waiting;
  released.clear_waiting();
  tables.Put(released);
  EXPECT_EQ(Violated(), "job_dependency");
  Obey();
  EXPECT_EQ(Violated(), "");
  tables.Put(waiting);
  EXPECT_EQ(Violated(), "job_dependency");
}

TEST_F(MeshRulesTest, RouteToAReplicaThatHasNotStarted) {
  ViewLines view = PredictView(tables, idle_);
  EXPECT_EQ(ViolatedByPollWith(view), "");
  EXPECT_EQ(ViolatedByPollWith(view), "");
  view.insert("a.test leads to " + second_.mesh_address() + ":80");
  EXPECT_EQ(ViolatedByPollWith(view), "mesh_view");
  Obey();
  EXPECT_EQ(view, PredictView(tables, idle_));
}

TEST_F(MeshRulesTest, RouteToAFailedReplicaOutlastsAHeartbeat) {
  Obey();
  const ViewLines view = PredictView(tables, idle_);
  EXPECT_EQ(ViolatedByPollWith(view), "");
  Report(Newest("a"), "status: CLIENT_STATUS_FAILED");
  EXPECT_EQ(Violated(), "");
  EXPECT_EQ(ViolatedByPollWith(view), "");
  EXPECT_EQ(ViolatedByPollWith(view), "mesh_view");
}

}  // namespace
}  // namespace jaco::sim
