// Tests job situations that random seeds rarely or never reach, using real
// servers and agents.

#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "jaco/base/uuid.h"
#include "jaco/cluster/membership/leave_api.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/ops/backup/backup_api.h"
#include "jaco/server/permissions.h"
#include "jaco/sim/cluster/jobs/agent_host.h"
#include "jaco/sim/cluster/jobs/testing/site.h"

namespace jaco::sim {
namespace {

using jobs::testing::JobOf;
using Outage = AgentHost::Outage;

jobs::Job Work() {
  jobs::Job job = JobOf("work", 1);
  job.set_type(jobs::JOB_TYPE_BATCH);
  job.mutable_groups(0)->mutable_tasks(0)->set_command("work");
  return job;
}

// Each round crashes the leader two events later. The last round is the first
// in which both tasks are running before the crash.
TEST(JobScenariosTest, TheLeaderDiesAfterEachEventOfAJobsStart) {
  for (int events = 0;; events += 2) {
    SCOPED_TRACE(events);
    Site site;
    site.Submit(JobOf("web", 2));
    for (int i = 0; i < events; ++i) site.world.Step();
    const bool was_through = site.running == 2;
    site.world.Crash(site.world.Leader(), StopKind::kPowerLoss, Seconds(100));
    site.Run(Seconds(5));
    const bool known = site.tables().FindJob("web") != nullptr;
    ASSERT_TRUE(known || !site.acknowledged);
    ASSERT_EQ(site.starts, known ? 2 : 0);
    ASSERT_EQ(site.running, site.starts);
    if (was_through) break;
  }
}

TEST(JobScenariosTest, AgentsRestartWithoutTouchingTasksAndLearnOfExits) {
  Site site;
  site.Submit(JobOf("web", 2));
  site.Submit(Work());
  site.Run(Milliseconds(200));
  site.RestartAgents();
  site.Run(Seconds(3));
  EXPECT_EQ(site.starts, 3);
  EXPECT_EQ(site.running, 2);
  EXPECT_TRUE(site.tables().AllocationsOf("work").at(0)->succeeded());
}

TEST(JobScenariosTest, AHostThatIsCutOffLongHasItsAllocationReplacedAndEndsIt) {
  Site site;
  site.Submit(JobOf("web", 1));
  site.Run(Seconds(3));
  site.hosts[site.HostOf("web")]->route().Cut(site.HostTimeout() + Seconds(1),
                                              /*one_way=*/false);
  site.Run(Seconds(8));
  EXPECT_EQ(site.most_running, 2);
  EXPECT_EQ(site.running, 1);
  EXPECT_EQ(site.tables().index().by_load.size(), 2);
}

TEST(JobScenariosTest, ASupervisorEndsItsTaskBeforeTheReplacementStarts) {
  Site site;
  site.Submit(JobOf("web", 1, "stop_on_client_after_ns: 6000000000"));
  site.Run(Seconds(3));
  site.hosts[site.HostOf("web")]->Stop(Outage::kAgent);
  site.Run(Seconds(15));
  EXPECT_EQ(site.starts, 2);
  EXPECT_EQ(site.most_running, 1);
}

TEST(JobScenariosTest, AClusterWithoutAQuorumKillsNothing) {
  Site site;
  site.Submit(JobOf("web", 2));
  site.Run(Seconds(1));
  for (NodeNumber i = 1; i <= 3; ++i) {
    site.world.Crash(i, StopKind::kPowerLoss, Seconds(20));
  }
  site.Run(Seconds(30));
  EXPECT_EQ(site.starts, 2);
  EXPECT_EQ(site.running, 2);
}

TEST(JobScenariosTest, ARestoredSnapshotEndsOnlyWhatItDoesNotKnow) {
  // Snapshots are encrypted, and servers only have a keyring if `walk` is set.
  Site site({.servers = 1, .voter_policy = true, .walk = true, .hosts = 2});
  site.Submit(JobOf("web", 2));
  site.Run(Seconds(1));
  std::string archive;
  site.Leader().Get<server::BackupApi>().SaveSnapshot(
      server::Caller::Local(), /*stale=*/false,
      [&](auto saved) { archive = saved->archive; });
  site.Run(Seconds(1));
  site.Submit(JobOf("later", 1));
  site.Run(Seconds(1));
  ASSERT_EQ(site.running, 3);
  site.Leader().Get<server::BackupApi>().RestoreSnapshot(
      server::Caller::Local(), {.archive = archive}, [](const auto& restored) {
        EXPECT_EQ(restored.status(), absl::OkStatus());
      });
  site.Run(Seconds(3));
  EXPECT_EQ(site.starts, 3);
  EXPECT_EQ(site.running, 2);
}

TEST(JobScenariosTest, WorkOfARestoredStateWaitsForTasksThatItDoesNotKnow) {
  Site site({.servers = 1, .voter_policy = true, .walk = true, .hosts = 2});
  jobs::Job job = JobOf("web", 1,
                        "constraints { left: '${node.unique.name}' "
                        "operand: '=' right: 'h1' }");
  jobs::Task& task = *job.mutable_groups(0)->mutable_tasks(0);
  task.set_kill_timeout_ns(Seconds(5).nanoseconds());
  site.Submit(job);
  site.Run(Seconds(1));
  std::string archive;
  site.Leader().Get<server::BackupApi>().SaveSnapshot(
      server::Caller::Local(), /*stale=*/false,
      [&](auto saved) { archive = saved->archive; });
  site.Run(Seconds(1));
  task.add_args("new");
  site.Submit(job);
  site.Run(Seconds(3));
  site.Leader().Get<server::BackupApi>().RestoreSnapshot(
      server::Caller::Local(), {.archive = archive}, [](const auto&) {});
  site.Run(Seconds(4));
  EXPECT_EQ(site.starts, 3);
  EXPECT_EQ(site.most_running, 1);
}

TEST(JobScenariosTest, AnAgentStartsOnAFullDiskAndStopsWhatItShould) {
  Site site;
  site.Submit(JobOf("web", 2));
  site.Run(Seconds(1));
  for (auto& host : site.hosts) {
    host->files().SetCapacity(host->files().used_bytes());
    host->Interrupt(Outage::kAgent, Milliseconds(10));
  }
  site.Submit(JobOf("web", 0));
  site.Run(Seconds(2));
  EXPECT_EQ(site.running, 0);
}

TEST(JobScenariosTest, AHostWithAFullDiskGetsNoTasksUntilThereIsSpace) {
  Site site;
  AgentHost& full = *site.hosts[0];
  full.files().SetCapacity(full.files().used_bytes());
  site.Submit(JobOf("first", 2));
  site.Run(Seconds(3));
  ASSERT_EQ(site.running, 1);
  site.Submit(JobOf("second", 2));
  site.Run(Seconds(1));
  EXPECT_EQ(site.running, 3);
  full.files().SetCapacity(1 << 30);
  site.Run(Seconds(3));
  site.Submit(JobOf("third", 1));
  site.Run(Seconds(1));
  EXPECT_EQ(site.HostOf("third"), 0);
}

TEST(JobScenariosTest, CallsDuringAnElectionWaitForItsEnd) {
  Site site;
  const NodeNumber leader = site.world.Leader();
  server::Server& other = *site.world.node(leader % 3 + 1).server();
  site.world.Crash(leader, StopKind::kPowerLoss, Seconds(100));
  while (other.raft()->leader() != raft::kNoNode) site.world.Step();
  jobs::Command command;
  *command.mutable_job_register()->mutable_job() = JobOf("web", 1);
  std::vector<absl::Status> answers;
  const auto note = [&](const auto& got) { answers.push_back(got.status()); };
  jobs::Jobs& jobs = other.Get<jobs::Jobs>();
  jobs.Change(server::Caller::Local(), command, note);
  jobs.Await({}, 0, Duration(), /*stale=*/false, note);
  jobs.DryRun(JobOf("web", 2), note);
  jobs.CollectGarbage(
      [&](const absl::Status& status) { answers.push_back(status); });
  site.Run(Seconds(5));
  EXPECT_EQ(answers, std::vector(4, absl::OkStatus()));
  EXPECT_EQ(site.starts, 1);
}

TEST(JobScenariosTest, RequestsSurviveUnresponsiveLeader) {
  Site site;
  site.Run(Seconds(10));
  const NodeNumber leader = site.world.Leader();
  auto& jobs = site.world.node(leader % 3 + 1).server()->Get<jobs::Jobs>();
  site.world.Crash(leader, StopKind::kPowerLoss, Seconds(100));
  std::vector<absl::Status> answers;
  jobs.Await({}, 0, Duration(), /*stale=*/false,
             [&](const auto& got) { answers.push_back(got.status()); });
  jobs.CollectGarbage(
      [&](const absl::Status& status) { answers.push_back(status); });
  site.Run(Seconds(5));
  EXPECT_EQ(answers, std::vector(2, absl::OkStatus()));
}

TEST(JobScenariosTest, ALeaderThatMayBeDeposedTellsNoAgentItsWork) {
  Site site;
  const NodeNumber leader = site.world.Leader();
  jobs::Jobs& jobs = site.Leader().Get<jobs::Jobs>();
  jobs::AgentCall call;
  call.set_host_id(UuidOf(1, 1));
  call.set_secret(call.host_id());
  *call.mutable_poll()->mutable_facts() =
      site.tables().hosts().begin()->second.facts();
  std::vector<bool> answered;
  const auto note = [&](const auto& work) { answered.push_back(work.ok()); };
  jobs.Serve(server::Caller::Local(), call, note);
  site.Run(Seconds(1));
  for (NodeNumber i = 1; i <= 3; ++i) {
    if (i != leader) site.world.Crash(i, StopKind::kPowerLoss, Seconds(100));
  }
  jobs.Serve(server::Caller::Local(), call, note);
  site.Run(Seconds(5));
  EXPECT_EQ(answered, std::vector({true, false}));
}

TEST(JobScenariosTest, ACorruptRecordCostsItsAllocationAndNoOther) {
  Site site;
  site.Submit(JobOf("web", 4));
  site.Run(Seconds(1));
  AgentHost& host = *site.hosts[site.HostOf("web")];
  const std::string id = site.tables().AllocationsOf("web")[0]->id();
  host.files().FlipBit("/agent/" + id + ".allocation", 9, 0);
  host.Interrupt(Outage::kAgent, Milliseconds(10));
  site.Run(Seconds(2));
  EXPECT_EQ(site.starts, 5);
  EXPECT_EQ(site.most_running, 4);
}

TEST(JobScenariosTest, TheHostOfARemovedServerGetsNoNewTasks) {
  Site site({.voter_policy = true, .hosts = 2});
  const NodeNumber own = site.world.Leader() == 3 ? 2 : 3;
  Prng prng(1);
  agent::AgentOptions options{.directory = "/agent",
                              .facts = DrawHost(own, prng),
                              .of_server = true,
                              .servers = {"n1", "n2", "n3"}};
  options.facts.set_name(MemberOf(own).name);
  AgentHost host(site.world, site, site, own, options);
  host.Start();
  site.Run(Seconds(1));
  const std::string distinct = "constraints { operand: 'distinct_hosts' }";
  site.Submit(JobOf("before", 3, distinct));
  site.Run(Seconds(1));
  site.Leader().Get<server::LeaveApi>().Remove(
      server::Caller::Local(), {.node_name = options.facts.name()},
      [](const auto& gone) { EXPECT_TRUE(gone.ok()); });
  site.Run(Seconds(5));
  site.Submit(JobOf("after", 3, distinct));
  site.Run(Seconds(1));
  EXPECT_EQ(site.running, 5);
}

TEST(JobScenariosTest,
     AClockThatIsAnHourAheadLaunchesOnceAndFailsNoDeployment) {
  Site site;
  jobs::Job cron = Work();
  cron.mutable_periodic()->add_crons("* * * * *");
  site.Submit(cron);
  site.Submit(
      JobOf("web", 1,
            "update { max_parallel: 1 health_check: HEALTH_CHECK_MANUAL "
            "healthy_deadline_ns: 1 progress_deadline_ns: 60000000000 }"));
  site.Run(Seconds(1));
  site.world.node(site.world.Leader()).JumpWall(Seconds(3600));
  site.Run(Seconds(5));
  EXPECT_EQ(site.tables().ChildrenOf("work").size(), 1);
  EXPECT_EQ(site.tables().index().running.size(), 1);
}

TEST(JobScenariosTest, AServerThatIsCutOffDoesNotSayThatNothingHasChanged) {
  Site site;
  const NodeNumber leader = site.world.Leader();
  std::vector<bool> answered;
  site.Leader().Get<jobs::Jobs>().Await(
      {}, UINT64_MAX, Seconds(3), /*stale=*/false,
      [&](const auto& got) { answered.push_back(got.ok()); });
  site.Run(Seconds(1));
  for (NodeNumber i = 1; i <= 3; ++i) {
    if (i != leader) site.world.Crash(i, StopKind::kPowerLoss, Seconds(100));
  }
  site.Run(Seconds(15));
  EXPECT_EQ(answered, std::vector({false}));
}

TEST(JobScenariosTest, OnlyPrivilegedCallersChooseAUser) {
  Site site;
  jobs::Job job = JobOf("web", 1);
  job.mutable_groups(0)->mutable_tasks(0)->set_user("root");
  site.Submit(job, {.identity = "alice"});
  site.Run(Seconds(1));
  EXPECT_FALSE(site.acknowledged);
  site.Submit(job, {.identity = "alice", .privileged = true});
  site.Run(Seconds(1));
  EXPECT_TRUE(site.acknowledged);
}

}  // namespace
}  // namespace jaco::sim
