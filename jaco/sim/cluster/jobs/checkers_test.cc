// Tests that each job checker detects a violation.

#include <functional>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/sim/cluster/jobs/job_goals.h"
#include "jaco/sim/cluster/jobs/job_rules.h"
#include "jaco/sim/cluster/jobs/process_rules.h"
#include "jaco/sim/cluster/jobs/service_rules.h"

namespace jaco::sim {
namespace {

using jobs::Allocation;
using jobs::testing::JobOf;
using ::testing::HasSubstr;

// Sets up a healthy service with two allocations on two hosts, and an open
// evaluation.
class JobCheckersTest : public ::testing::Test, public jobs::testing::JobRig {
 protected:
  JobCheckersTest() {
    AddHosts(2, /*memory_mb=*/300);
    Register(JobOf("a", 2, "update { max_parallel: 1 }"));
    Check();
    Settle();
    Obey();
    Do("job_evaluate { job_id: 'a' }");
    EXPECT_EQ(Check(), "");
  }

  // Returns the invariant violated by the changes since the last call.
  std::string Check(uint64_t index = 1) {
    rules_.OnEntry(tables, index, ReadJobChanges(tables, rows.rows().changes()),
                   feature_level);
    rows.rows().TakeEdits();
    return Broken();
  }
  std::string Broken() const {
    return findings_.first() ? findings_.first()->invariant : "";
  }
  void Edit(uint32_t slot, const std::function<void(Allocation&)>& edit) {
    Allocation allocation = Newest("a", slot);
    edit(allocation);
    tables.Put(allocation);
  }
  // Adds an allocation that replaces the newest one in `slot`.
  void Follow(uint32_t slot, jobs::Cause cause = jobs::CAUSE_MISSING) {
    Edit(slot, [&](Allocation& next) {
      Allocation fresh;
      fresh.set_id(next.id() + "+");
      fresh.set_previous_id(next.id());
      fresh.set_serial(next.serial() + 100);
      fresh.set_evaluation_id((*tables.index().due.begin())->id());
      fresh.set_job_id("a");
      fresh.set_version_index(tables.FindCurrent("a")->index());
      fresh.set_group("g");
      fresh.set_slot(slot);
      fresh.set_host_id(next.host_id());
      fresh.set_cause(cause);
      next = fresh;
    });
  }
  agent::ProcessId Start(const Allocation& allocation, bool leased = false) {
    agent::ProcessId id{allocation.id(), "t", 1};
    processes_.OnStart(id, {.env = {"NOMAD_ALLOC_NAME=" + NameOf(allocation)},
                            .lease = leased ? Instant() : Instant::Never()});
    return id;
  }
  // Registers a new job version with `update` added to its update block, and
  // returns the deployment.
  jobs::Deployment Deploy(const std::string& update) {
    jobs::Job job = JobOf(
        "a", 2,
        "update { max_parallel: 1 healthy_deadline_ns: 1 " + update + " }");
    job.mutable_groups(0)->mutable_tasks(0)->add_args("new");
    Register(job);
    EXPECT_EQ(Check(), "");
    return tables.deployments().begin()->second;
  }
  void LoseHost() {
    Do(absl::StrCat("expiries { silent_hosts: '", HostId(1), "' }"));
    Check();
    Settle();
    Check();
  }

  Findings findings_;
  JobRules rules_{findings_, /*clocks_are_right=*/true};
  ProcessRules processes_{tables, rules_, findings_};
  ServiceRules services_{tables, processes_, findings_};
};

TEST_F(JobCheckersTest, Fit) {
  Edit(0, [](auto& one) { one.mutable_resources()->set_memory_mb(301); });
  EXPECT_EQ(Check(), "job_fit");
}

TEST_F(JobCheckersTest, Name) {
  Follow(0);
  EXPECT_EQ(Check(), "job_name");
}

TEST_F(JobCheckersTest, Placement) {
  Do(absl::StrCat("host_eligibility { host_id: '", HostId(1), "' }"));
  Follow(0);
  EXPECT_EQ(Check(), "job_placement");
}

TEST_F(JobCheckersTest, Finality) {
  Edit(0, [](auto& one) { one.set_status(jobs::CLIENT_STATUS_LOST); });
  Edit(0, [](auto& one) { one.set_status(jobs::CLIENT_STATUS_RUNNING); });
  EXPECT_EQ(Check(), "job_finality");
}

TEST_F(JobCheckersTest, Garbage) {
  tables.Remove(Newest("a"));
  EXPECT_EQ(Check(), "job_garbage");
}

TEST_F(JobCheckersTest, References) {
  tables.Remove(*tables.FindEvaluation(Newest("a").evaluation_id()));
  EXPECT_EQ(Check(), "job_references");
}

TEST_F(JobCheckersTest, Counts) {
  const_cast<Allocation&>(Newest("a")).set_status(jobs::CLIENT_STATUS_PENDING);
  EXPECT_EQ(Check(), "job_counts");
}

TEST_F(JobCheckersTest, Once) {
  Edit(0, [](auto& one) { one.set_succeeded(true); });
  Follow(0);
  EXPECT_EQ(Check(), "job_once");
}

TEST_F(JobCheckersTest, Reschedule) {
  Report(Newest("a"), "status: CLIENT_STATUS_FAILED");
  Follow(0, jobs::CAUSE_RESCHEDULE);
  EXPECT_EQ(Check(), "job_reschedule");
}

TEST_F(JobCheckersTest, Pace) {
  Follow(0, jobs::CAUSE_UPDATE);
  Follow(1, jobs::CAUSE_UPDATE);
  EXPECT_EQ(Check(), "job_pace");
}

TEST_F(JobCheckersTest, Rebalance) {
  Follow(0, jobs::CAUSE_REBALANCE);
  EXPECT_EQ(Check(), "job_rebalance");
}

TEST_F(JobCheckersTest, Preemption) {
  Follow(0);
  Allocation next = Newest("a");
  tables.Remove(Newest("a"));
  rows.rows().TakeEdits();
  next.add_victims(Newest("a").id());
  tables.Put(next);
  EXPECT_EQ(Check(), "job_preemption");
}

TEST_F(JobCheckersTest, Canary) {
  Deploy("canaries: 1");
  Follow(0, jobs::CAUSE_UPDATE);
  EXPECT_EQ(Check(), "job_canary");
}

TEST_F(JobCheckersTest, Deployment) {
  jobs::Deployment deployment = Deploy("");
  deployment.set_status(jobs::DEPLOYMENT_STATUS_SUCCESSFUL);
  tables.Put(deployment);
  EXPECT_EQ(Check(), "job_deployment");
}

TEST_F(JobCheckersTest, Revert) {
  Do("job_stable { job_id: 'a' stable: true }");
  jobs::Deployment deployment = Deploy("auto_revert: true");
  deployment.set_status(jobs::DEPLOYMENT_STATUS_FAILED);
  tables.Put(deployment);
  EXPECT_EQ(Check(), "job_revert");
}

TEST_F(JobCheckersTest, ARevertMayLeaveOutARemovedService) {
  jobs::Job stack = JobOf("s", 1,
                          "update { max_parallel: 1 healthy_deadline_ns: 5 "
                          "progress_deadline_ns: 9 auto_revert: true }");
  jobs::SetValue(jobs::kComposeMeta, "true", stack.mutable_meta());
  *stack.add_groups() = stack.groups(0);
  stack.mutable_groups(1)->set_name("db");
  stack.mutable_groups(1)->mutable_tasks(0)->set_name("db");
  Register(stack);
  Do("job_stable { job_id: 's' stable: true }");
  stack.mutable_groups()->RemoveLast();
  stack.mutable_groups(0)->set_count(2);
  Register(stack);
  EXPECT_EQ(Check(), "");
  Do("deployment_change { fail: true id: '" +
     tables.FindDeployment(*tables.FindCurrent("s"))->id() + "' }");
  EXPECT_EQ(tables.FindCurrent("s")->number(), 2);
  EXPECT_EQ(tables.FindCurrent("s")->job().groups_size(), 1);
  EXPECT_EQ(Check(tables.FindCurrent("s")->index()), "");
}

TEST_F(JobCheckersTest, Launch) {
  jobs::Job job = JobOf("p", 1);
  job.set_type(jobs::JOB_TYPE_BATCH);
  job.mutable_periodic()->add_crons("*/5 * * * * * *");
  const uint64_t version = Register(job).version_index();
  Check();
  Do(absl::StrCat("launch { job_id: 'p' version_index: ", version,
                  " unix_ms: ", now_ms + 1000, " }"));
  EXPECT_EQ(Check(), "job_launch");
}

TEST_F(JobCheckersTest, Health) {
  jobs::Job job = JobOf("b", 1,
                        "services { name: 'b' port: '1' checks { name: 'c' "
                        "interval_ns: 1000000000 timeout_ns: 1000000000 } }");
  Launch(job);
  Obey();
  services_.OnAllocation(Newest("b"), Instant());
  EXPECT_EQ(Broken(), "task_health");
}

TEST_F(JobCheckersTest, Delay) {
  Launch(JobOf("b", 1, "shutdown_delay_ns: 1000000000"));
  const agent::ProcessId id{Newest("b").id(), "t", 1};
  services_.OnStart(id, {.args = {"sound"}}, Instant());
  Do("allocation_stop { id: '" + id.allocation + "' }");
  services_.OnAllocation(Newest("b"), Instant());
  services_.OnStop(id, Instant() + Milliseconds(999));
  EXPECT_EQ(Broken(), "task_delay");
}

TEST_F(JobCheckersTest, Config) {
  jobs::Job job = JobOf("b", 1);
  job.mutable_groups(0)->mutable_tasks(0)->add_templates()->set_destination(
      "conf");
  Launch(job);
  const agent::ProcessId id{Newest("b").id(), "t", 1};
  const agent::ProcessSpec spec{.args = {"sound"}, .files = {{"conf", "c1"}}};
  services_.OnStart(id, spec, Instant());
  EXPECT_THAT(services_.Mismatch("c2"), HasSubstr("has an old conf"));
  EXPECT_TRUE(services_.OnStop(id, Instant()));
  services_.OnStart(id, spec, Instant());
  EXPECT_EQ(Broken(), "task_config");
}

TEST_F(JobCheckersTest, Drain) {
  jobs::Host host = *tables.FindHost(HostId(1));
  *host.add_events() = jobs::testing::Parsed<jobs::HostEvent>(
      "message: 'Node drain complete' index: 1");
  tables.Put(host);
  EXPECT_EQ(Check(), "job_drain");
}

TEST_F(JobCheckersTest, Evaluations) {
  for (const char* id : {"x", "y"}) {
    jobs::Evaluation blocked;
    blocked.set_id(id);
    blocked.set_status(jobs::EVALUATION_STATUS_BLOCKED);
    tables.Put(blocked);
  }
  EXPECT_EQ(Check(), "job_evaluations");
}

TEST_F(JobCheckersTest, ANameMayRunBesideALostOne) {
  Start(Newest("a"));
  LoseHost();
  Start(Newest("a"));
  EXPECT_EQ(Broken(), "");
  Start(Newest("a"));
  EXPECT_EQ(Broken(), "task_twice");
}

TEST_F(JobCheckersTest, NameMayNotRunBesideLostAllocationWithLease) {
  Start(Newest("a"), /*leased=*/true);
  LoseHost();
  Start(Newest("a"), /*leased=*/true);
  EXPECT_EQ(Broken(), "task_twice");
}

TEST_F(JobCheckersTest, Empty) {
  Start(Newest("a"));
  LoseHost();
  Edit(1, [](auto& one) { one.set_host_id(HostId(1)); });
  Start(Newest("a", 1));
  EXPECT_EQ(Broken(), "host_empty");
}

TEST_F(JobCheckersTest, ReadyTooSoon) {
  Start(Newest("a"));
  LoseHost();
  processes_.OnReady(*tables.FindHost(HostId(1)));
  EXPECT_EQ(Broken(), "host_empty");
}

TEST_F(JobCheckersTest, StartedByAnAgentThatHasNotAsked) {
  Edit(0, [](auto& one) { one.set_stop(jobs::STOP_REASON_OPERATOR); });
  processes_.OnEnd(Start(Newest("a")), {});
  ASSERT_EQ(Broken(), "");
  processes_.OnAgentGone(HostId(1));
  Start(Newest("a"));
  EXPECT_EQ(Broken(), "task_wanted");
}

TEST_F(JobCheckersTest, Killed) {
  processes_.OnStop(Start(Newest("a")));
  EXPECT_EQ(Broken(), "task_killed");
}

TEST_F(JobCheckersTest, Wanted) {
  Report(Newest("a"), "status: CLIENT_STATUS_FAILED");
  Start(Newest("a"));
  EXPECT_EQ(Broken(), "task_wanted");
}

TEST_F(JobCheckersTest, Down) {
  processes_.OnAnswered(HostId(1), Instant(), Instant() + Seconds(1));
  processes_.OnDown(*tables.FindHost(HostId(1)), Instant() + Seconds(2),
                    Seconds(3));
  EXPECT_EQ(Broken(), "host_down");
}

TEST_F(JobCheckersTest, Goals) {
  EXPECT_THAT(UnmetGoal(tables), HasSubstr("has not finished"));
  Settle();
  EXPECT_EQ(UnmetGoal(tables), "");
  EXPECT_THAT(processes_.Mismatch(), HasSubstr("has no process"));
  Edit(0, [](auto& one) { one.set_status(jobs::CLIENT_STATUS_LOST); });
  EXPECT_EQ(UnmetGoal(tables), "a.g[0] could be placed but is not");
}

}  // namespace
}  // namespace jaco::sim
