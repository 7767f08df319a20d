// Tests durable groups: waiting for a node, and passing on files and names.

#include "jaco/jobs/state/replicas.h"

#include <cstdint>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/state/garbage.h"
#include "jaco/jobs/state/mesh/view.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

using ::testing::HasSubstr;
using testing::WithTask;

// Two nodes in the mesh, and the job "a".
class ReplicasTest : public ::testing::Test, public testing::JobRig {
 protected:
  ReplicasTest() {
    Up(1);
    Up(2);
  }

  void Up(int number) {
    Command command = RegisterHostCommand(number);
    if (const Host* known = tables.FindHost(HostId(number)))
      command.mutable_host_register()->set_down_index(known->down_index());
    HostFacts& facts = *command.mutable_host_register()->mutable_facts();
    SetValue("driver.docker", "1", facts.mutable_attributes());
    SetValue(kAgentLevel, "10", facts.mutable_attributes());
    MeshFacts& mesh = *facts.mutable_mesh();
    mesh.set_public_key(
        absl::Base64Escape(std::string(32, static_cast<char>(number))));
    mesh.set_endpoint(absl::StrCat("192.0.2.", number, ":9"));
    mesh.set_ingress(true);
    Do(command);
    Settle();
  }
  void Down(int number) {
    Order("expiries { silent_hosts: '" + HostId(number) + "' }");
  }
  void Order(const std::string& command) {
    Do(command);
    Settle();
  }
  static Job Stack(const std::string& fields = "", uint32_t count = 1) {
    return WithTask(
        testing::JobOf(
            "a", count,
            "durable: true network { mode: 'mesh' meshes { name: 'n' } } " +
                fields),
        "driver: 'docker' image: 'app'");
  }
  static Job WithVolume(const Job& job, const std::string& name = "data") {
    return WithTask(job, "container { mounts { kind: KIND_VOLUME target: '/" +
                             name + "' source: '" + name + "' } }");
  }
  static void AddGroup(const std::string& name, const Job& from, Job& job) {
    (*job.add_groups() = from.groups(0)).set_name(name);
  }
  void Start(const Job& job) {
    Launch(job);
    for (const Allocation* one : tables.AllocationsOf("a")) {
      if (IsFinished(*one)) continue;
      Report(
          *one,
          absl::StrCat(
              "tasks { name: 't' start_unix_ms: 1 phase: TASK_PHASE_RUNNING } ",
              IsLive(*one) ? "status: CLIENT_STATUS_RUNNING healthy: true"
                           : "status: CLIENT_STATUS_COMPLETE"));
    }
    Settle();
  }
  bool KeepsContainer() const {
    Assignment assignment;
    ListPredecessors(tables, Newest("a"), assignment);
    return !assignment.predecessors().empty() &&
           assignment.predecessors(0).same_tasks();
  }
  MeshView View() const {
    return MeshViewOf(tables, *tables.FindHost(HostId(2)));
  }
};

TEST_F(ReplicasTest, AReplicaWithAVolumeWaitsAndStaysReachable) {
  Start(WithVolume(Stack("routes { domain: 'a.test' port: 80 }")));
  const Allocation& replica = Newest("a");
  Down(1);
  Obey();
  EXPECT_TRUE(replica.node_down());
  EXPECT_FALSE(replica.healthy());
  EXPECT_THAT(WhyBlocked("a"), HasSubstr("is on node h1"));
  EXPECT_EQ(View().peers_size(), 1);
  EXPECT_EQ(View().routes(0).backends_size(), 1);
  Up(1);
  Obey();
  EXPECT_TRUE(IsLive(replica) && replica.healthy() && !replica.node_down());
  EXPECT_EQ(WhyBlocked("a"), "");
}

TEST_F(ReplicasTest, AStatelessReplicaWaitsOnlyUntilAnotherNodeFits) {
  Start(Stack());
  const Allocation& first = Newest("a");
  Down(2);
  Down(1);
  EXPECT_TRUE(first.node_down());
  EXPECT_FALSE(IsGarbage(tables, *tables.FindHost(HostId(1))));
  Up(2);
  EXPECT_EQ(first.status(), CLIENT_STATUS_LOST);
  EXPECT_EQ(Layout("a"), "h2");
  EXPECT_EQ(Newest("a").hostname(), first.hostname());
  EXPECT_EQ(View().peers_size(), 0);
}

TEST_F(ReplicasTest, ARestoredReplicaWaitsForItsServerToJoin) {
  Start(Stack());
  Host host = *tables.FindHost(HostId(1));
  WithdrawDrivers(host.mutable_facts());
  tables.Put(host);
  Report(Newest("a"), "status: CLIENT_STATUS_COMPLETE");
  Settle();
  EXPECT_THAT(WhyBlocked("a"), HasSubstr("h1"));
  Up(1);
  EXPECT_EQ(Layout("a"), "h1");
  EXPECT_TRUE(KeepsContainer());
}

class LoneServerTest : public ReplicasTest {
 protected:
  static Job Server(const std::string& page, const std::string& more = "") {
    return WithTask(
        Stack("routes { domain: 'a.test' port: 80 } update { max_parallel: 1 "
              "canaries: 1 "
              "auto_promote: true healthy_deadline_ns: 60000000000 "
              "progress_deadline_ns: 90000000000 }"),
        "templates { destination: 'local/p' text: '" + page + "' } " + more);
  }
  void BecomeHealthy(const Allocation& one) {
    Report(one,
           "tasks { name: 't' start_unix_ms: 1 phase: TASK_PHASE_RUNNING } "
           "status: CLIENT_STATUS_RUNNING healthy: true");
    Settle();
  }
  const Allocation& InSlot(PlacementKey key) const {
    return *tables.AllocationsIn("a", Stack().groups(0).name(), key).back();
  }
  std::string Backends() const {
    const MeshView view = View();
    std::string ids;
    for (const auto& one : view.routes(0).backends())
      ids += one.allocation_id();
    return ids;
  }
  // Returns the ID of the canary, after its promotion.
  std::string Update(const Job& job) {
    Register(job);
    Settle();
    EXPECT_EQ(Backends(), InSlot(0).id());
    std::string canary = InSlot(kCanaryKeyBase).id();
    BecomeHealthy(InSlot(kCanaryKeyBase));
    EXPECT_EQ(Backends(), canary);
    return canary;
  }
};

TEST_F(LoneServerTest, ACanaryStandsInWhileOnlyFilesChange) {
  Start(Server("1"));
  const Allocation first = InSlot(0);
  const std::string canary = Update(Server("2"));
  Report(*tables.FindAllocation(first.id()), "status: CLIENT_STATUS_COMPLETE");
  Settle();
  EXPECT_EQ(Backends(), canary);
  BecomeHealthy(InSlot(0));
  EXPECT_EQ(Backends(), InSlot(0).id());
  EXPECT_FALSE(IsLive(*tables.FindAllocation(canary)));
  EXPECT_EQ(InSlot(0).hostname(), first.hostname());
  EXPECT_TRUE(KeepsContainer());
}

TEST_F(LoneServerTest, AStandInCoversFurtherUpdatesButIsNotCounted) {
  Start(Server("1"));
  const std::string first = InSlot(0).id(), canary = Update(Server("2"));
  EXPECT_EQ(
      tables.FindDeployment(*tables.FindCurrent("a"))->groups(0).healthy(), 0);
  Register(Server("3"));
  Settle();
  Report(*tables.FindAllocation(first), "status: CLIENT_STATUS_COMPLETE");
  Settle();
  EXPECT_EQ(Backends(), canary);
  BecomeHealthy(InSlot(0));
  EXPECT_EQ(Backends(), InSlot(0).id());
  EXPECT_EQ(InSlot(0).version_index(), tables.FindCurrent("a")->index());
  EXPECT_TRUE(KeepsContainer());
}

TEST_F(LoneServerTest, ACanaryTakesTheSlotOfAReplicaThatMustMove) {
  Start(Server("1"));
  const std::string canary = Update(Server(
      "1",
      "constraints { left: '${node.unique.name}' operand: '=' right: 'h2' }"));
  EXPECT_EQ(InSlot(0).id(), canary);
}

TEST_F(LoneServerTest, ACanaryTakesTheSlotIfThereAreNoFilesToKeep) {
  Start(Server("1"));
  for (const char* page : {"2", "3"}) {
    const std::string canary =
        Update(Server(page, "container { read_only_root: true }"));
    EXPECT_EQ(InSlot(0).id(), canary);
  }
}

TEST_F(ReplicasTest, WaitForNodeYieldsToAnUpdate) {
  const Job job =
      Stack("waits_for_node: true routes { domain: 'a.test' port: 80 }", 2);
  Start(job);
  Down(1);
  EXPECT_EQ(Layout("a"), "h1 h2");
  EXPECT_EQ(View().routes(0).backends_size(), 1);
  Start(WithTask(job, "image: 'new'"));
  EXPECT_EQ(Layout("a"), "h2 h2");
}

// A replica with wait_for_node that has run on node 1, and has failed there.
class FailedReplicaTest : public ReplicasTest {
 protected:
  FailedReplicaTest() {
    Start(job_);
    Fail("start_unix_ms: 1");
  }
  void Fail(const std::string& task = "") {
    Report(Newest("a"),
           "status: CLIENT_STATUS_FAILED tasks { name: 't' "
           "phase: TASK_PHASE_DEAD " +
               task + " }");
    Settle();
  }
  std::string NextAttempt() {
    now_ms += 60'000;
    Settle();
    return Layout("a");
  }

  const Job job_ = Stack(
      "waits_for_node: true reschedule { unlimited: true "
      "delay_ns: 5000000000 max_delay_ns: 5000000000 }");
};

TEST_F(FailedReplicaTest, IsTriedAgainWhereItsFilesAre) {
  const std::string first = Newest("a").id();
  for (int attempt = 0; attempt < 6; ++attempt) {
    ASSERT_EQ(NextAttempt(), "h1");
    EXPECT_EQ(Newest("a").disk_sources().rbegin()->allocation_id(), first);
    Fail();
  }
  Down(1);
  Job other = job_;
  other.set_priority(51);
  Launch(other);
  EXPECT_EQ(NextAttempt(), "");
  EXPECT_THAT(WhyBlocked("a"), HasSubstr("jaco alloc stop"));
}

TEST_F(FailedReplicaTest, MovesAfterADrain) {
  Order("host_drain { enable: true host_id: '" + HostId(1) + "' }");
  EXPECT_EQ(NextAttempt(), "h2");
}

TEST_F(FailedReplicaTest, MovesWhenAnOperatorStopsIt) {
  Order("allocation_stop { id: '" + Newest("a").id() + "' }");
  EXPECT_EQ(NextAttempt(), "h2");
}

TEST_F(FailedReplicaTest, MovesIfAnUpdateFailsThereToo) {
  Launch(WithTask(job_, "image: 'new'"));
  Fail();
  EXPECT_EQ(NextAttempt(), "h2");
}

TEST_F(ReplicasTest, AnUpdateOnEveryNodeSkipsTheNodeThatIsDown) {
  const Job job = Stack("every_node: true update { max_parallel: 1 }");
  Start(job);
  Down(1);
  Launch(WithTask(job, "image: 'new'"));
  EXPECT_EQ(Layout("a"), "h1 h2*");
  Obey();
  Up(1);
  EXPECT_EQ(Layout("a"), "h1* h2");
}

TEST_F(ReplicasTest, NoCommandWaitsForANodeThatIsDown) {
  const std::string node = "host_id: '" + HostId(1) + "' }";
  for (const std::string& command :
       {std::string("job_stop { job_id: 'a' }"),
        "host_drain { enable: true deadline_ns: -1 " + node,
        "host_purge { " + node}) {
    Up(1);
    Order("host_eligibility { eligible: true " + node);
    Start(WithVolume(Stack()));
    Down(1);
    ASSERT_TRUE(Newest("a").node_down()) << command;
    Order(command);
    EXPECT_EQ(Newest("a").status(), CLIENT_STATUS_LOST) << command;
  }
}

TEST_F(ReplicasTest, AStoppedReplicaIsKeptUntilAnUpdateOrAPurge) {
  Down(1);
  Start(Stack());
  Up(1);
  const Allocation& first = Newest("a");
  Order("job_stop { job_id: 'a' }");
  Obey();
  Settle();
  EXPECT_FALSE(IsGarbage(tables, first));
  EXPECT_FALSE(IsGarbage(tables, *tables.FindJob("a")));
  Start(Stack());
  EXPECT_EQ(Layout("a"), "h2");
  EXPECT_TRUE(KeepsContainer());
  EXPECT_TRUE(IsGarbage(tables, first));
  Start(WithTask(Stack(), "image: 'new'"));
  EXPECT_FALSE(KeepsContainer());
  EXPECT_EQ(Newest("a").hostname(), first.hostname());
  Order("job_stop { job_id: 'a' purge: true }");
  Obey();
  EXPECT_TRUE(IsGarbage(tables, Newest("a")));
}

TEST_F(ReplicasTest, ANewVolumeWaitsForTheNodeThatHasItsData) {
  Job old = Stack();
  old.mutable_groups(0)->clear_durable();
  Start(old);
  Order("host_eligibility { host_id: '" + HostId(1) + "' }");
  Launch(WithVolume(Stack()));
  EXPECT_EQ(Layout("a"), "h1");
  EXPECT_THAT(WhyBlocked("a"), HasSubstr("files in /data are on node h1"));
  Order("allocation_stop { id: '" + Newest("a").id() + "' }");
  EXPECT_EQ(Layout("a"), "h2*");
}

TEST_F(ReplicasTest, VolumesGatherOnOneNodeIfTheyCan) {
  Job job = WithVolume(Stack(), "one");
  AddGroup(
      "h",
      WithVolume(
          Stack("spreads { attribute: '${node.unique.name}' weight: 100 }"),
          "two"),
      job);
  AddGroup("i", WithTask(WithVolume(Stack(), "big"), "memory_mb: 900"), job);
  Start(job);
  EXPECT_EQ(Layout("a"), "h1 h1 h2");
  AddGroup("j", WithVolume(WithVolume(Stack(), "one"), "big"), job);
  Launch(job);
  EXPECT_THAT(WhyBlocked("a"), HasSubstr("`jaco volume move one --node h2`"));
}

}  // namespace
}  // namespace jaco::jobs
