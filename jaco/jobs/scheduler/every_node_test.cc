// Tests groups of a service job that run on every node.

#include <string>

#include "gtest/gtest.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

// In job "a", the group "g" runs on every node, and "one" has one replica.
class EveryNodeTest : public ::testing::Test, public testing::JobRig {
 protected:
  EveryNodeTest() {
    AddHosts(2);
    *job_.add_groups() = job_.groups(0);
    job_.mutable_groups(0)->set_every_node(true);
    job_.mutable_groups(1)->set_name("one");
  }

  // Returns the number of the group's live allocations in the current version.
  int Count(const std::string& group) const {
    int count = 0;
    for (const Allocation* one : tables.AllocationsOf("a")) {
      if (IsLive(*one) && one->group() == group &&
          one->version_index() == tables.FindCurrent("a")->index())
        ++count;
    }
    return count;
  }
  void StartOne() {
    for (const Allocation* one : tables.AllocationsOf("a")) {
      if (one->status() != CLIENT_STATUS_PENDING) continue;
      Report(*one,
             "status: CLIENT_STATUS_RUNNING healthy: true "
             "tasks { name: 't' start_unix_ms: 1 }");
      return Settle();
    }
  }
  void Step() {
    Obey();
    Settle();
  }
  bool IsStable() const { return tables.FindCurrent("a")->stable(); }

  Job job_ = testing::JobOf(
      "a", 1, "update { max_parallel: 1 healthy_deadline_ns: 5 }");
};

TEST_F(EveryNodeTest, FollowsNewNodesAndUpdatesOneAtATime) {
  Launch(job_);
  AddHosts(1);
  Settle();
  EXPECT_EQ(Count("g"), 3);
  EXPECT_EQ(Count("one"), 1);
  Step();
  Launch(testing::WithTask(job_, "args: 'new'"));
  for (const int updated : {1, 2, 3}) {
    EXPECT_EQ(Count("g"), updated);
    EXPECT_FALSE(IsStable());
    Step();
  }
  EXPECT_TRUE(IsStable());
}

TEST_F(EveryNodeTest, WaitsForItsDependency) {
  job_.mutable_groups(0)->add_dependencies()->set_group("one");
  Launch(job_);
  AddHosts(1);
  Settle();
  EXPECT_EQ(Count("g"), 0);
  StartOne();
  EXPECT_EQ(Count("g"), 3);
  EXPECT_FALSE(IsStable());
  Step();
  EXPECT_TRUE(IsStable());
}

TEST_F(EveryNodeTest, IsAwaitedOnAllNodes) {
  job_.mutable_groups(1)->add_dependencies()->set_group("g");
  Launch(job_);
  StartOne();
  EXPECT_EQ(Count("one"), 0);
  StartOne();
  EXPECT_EQ(Count("one"), 1);
}

TEST_F(EveryNodeTest, AFailedReplicaIsAwaitedWhileItsNodeIsEligible) {
  job_.mutable_groups(1)->add_dependencies()->set_group("g");
  Launch(job_);
  const Allocation failing = *tables.AllocationsOf("a").back();
  StartOne();
  Report(failing, "status: CLIENT_STATUS_FAILED");
  EXPECT_EQ(tables.FindJob("a")->waiting_size(), 1);
  Do("host_eligibility { host_id: '" + failing.host_id() + "' }");
  EXPECT_EQ(tables.FindJob("a")->waiting_size(), 0);
}

TEST_F(EveryNodeTest, KeepsItsDeadlineIfItIsAwaitedAndRunsNowhere) {
  Group& waiter = *job_.add_groups();
  waiter = job_.groups(1);
  waiter.set_name("waiter");
  waiter.add_dependencies()->set_group("g");
  Launch(testing::WithTask(job_, "memory_mb: 5000"));
  Step();
  EXPECT_TRUE(NeedsProgress(
      tables.FindDeployment(*tables.FindCurrent("a"))->groups(0)));
}

TEST_F(EveryNodeTest, ASingleReplicaIsNoFallbackForAllNodes) {
  Job single = testing::WithTask(job_, "args: 'old'");
  single.mutable_groups(0)->clear_every_node();
  Launch(single);
  job_.mutable_groups(0)->add_dependencies()->set_group("one");
  Launch(job_);
  EXPECT_EQ(tables.FindJob("a")->waiting_size(), 1);
  EXPECT_EQ(tables.AllocationsOf("a").size(), 2U);
}

TEST_F(EveryNodeTest, IsNoFallbackForReplicasAndNeedsNoCanary) {
  Launch(job_);
  Step();
  job_.mutable_groups(0)->clear_every_node();
  job_.mutable_groups(0)->mutable_update()->set_canaries(1);
  Launch(testing::WithTask(job_, "args: 'new'"));
  Step();
  EXPECT_TRUE(IsStable());
}

TEST_F(EveryNodeTest, CanBeTurnedOnAndOff) {
  for (const bool every_node : {true, false, true}) {
    job_.mutable_groups(0)->set_every_node(every_node);
    Launch(job_);
    Step();
    EXPECT_EQ(tables.IndexOfJob("a").unfinished, every_node ? 3U : 2U);
    EXPECT_TRUE(IsStable());
  }
}

}  // namespace
}  // namespace jaco::jobs
