// Moments in the life of a job that seeds hit seldom or never, on real servers
// and agents.

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/jobs/state/catalog.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/server/jobs/jobs.h"
#include "jaco/server/keys/raft_keys.h"
#include "jaco/server/rights.h"
#include "jaco/sim/jobs/agent_host.h"
#include "jaco/sim/jobs/drawn_jobs.h"
#include "jaco/sim/jobs/job_times.h"

namespace jaco::sim {
namespace {

using jobs::testing::JobOf;
using Outage = AgentHost::Outage;

// Three servers and two hosts without faults. A program runs for ever, but for
// "work", which takes a second.
class Site : public ProcessWitness, public PollWitness {
 public:
  explicit Site(const SwarmOptions& options = {.hosts = 2})
      : world(1, options, trace) {
    Prng prng(1);
    for (uint32_t number = 1; number <= 2; ++number) {
      hosts.push_back(std::make_unique<AgentHost>(
          world, *this, *this, number,
          agent::AgentOptions{.directory = "/agent",
                              .facts = DrawHost(number, prng),
                              .servers = {"n1", "n2", "n3"},
                              .token = std::string(AgentRoute::kToken)}));
      hosts.back()->Start();
    }
    Run(Seconds(3));
  }

  void Run(Duration time) {
    const Instant until = world.now() + time;
    while (world.now() < until && world.Step()) {
    }
    EXPECT_FALSE(world.findings().first().has_value());
  }
  server::Server& Leader() { return *world.node(world.Leader()).server(); }
  const jobs::JobTables& tables() {
    return Leader().Get<server::Jobs>().tables();
  }
  // `acknowledged` is set when the job is.
  void Submit(const jobs::Job& job,
              const server::Caller& caller = server::Caller::Local()) {
    jobs::Command command;
    *command.mutable_job_register()->mutable_job() = job;
    acknowledged = false;
    Leader().Get<server::Jobs>().Change(
        caller, command,
        [this](const auto& outcome) { acknowledged = outcome.ok(); });
  }
  void SetKey(const std::string& value, const std::string& key = "n") {
    kv::Command command;
    command.mutable_put()->set_key(key);
    command.mutable_put()->set_value(value);
    Leader().keys().Write(std::move(command), [](const auto&) {});
  }
  void Restart(const std::string& job) {
    jobs::Errand errand;
    errand.set_allocation_id(tables().AllocationsOf(job)[0]->id());
    errand.set_restart(true);
    Leader().Get<server::Jobs>().Send(errand, [](const auto&) {});
  }
  void RestartAgents() {
    for (auto& host : hosts) host->Interrupt(Outage::kAgent, Seconds(1));
  }
  int64_t Passing(const std::string& service) {
    const auto all = jobs::InstancesOf(tables(), service);
    return std::count_if(all.begin(), all.end(),
                         [](const auto& one) { return one.healthy(); });
  }
  Duration HostTimeout() const {
    const server::JobOptions times = JobOptionsOf(world.options());
    return times.heartbeat_ttl + times.heartbeat_grace;
  }
  // The number of the host of the job's first allocation, from 0.
  size_t HostOf(const std::string& job) {
    return tables().AllocationsOf(job)[0]->host_id() == hosts[0]->host_id() ? 0
                                                                            : 1;
  }

  Conduct OnStart(const env::ProcessId&,
                  const env::ProcessSpec& spec) override {
    ++starts;
    most_running = std::max(most_running, ++running);
    if (spec.command != "work") return {.obeys_after = Seconds(1)};
    return {.exits_after = Seconds(1), .exit_code = 0};
  }
  bool OnProbe(const env::ProcessId&) override { return checks_pass; }
  void OnSignal(const env::ProcessId&) override { ++signals; }
  void OnStop(const env::ProcessId&) override {}
  void OnEnd(const env::ProcessId&, const env::ProcessEnd&) override {
    --running;
  }
  void OnAnswered(const std::string&, Instant) override {}

  int starts = 0;
  int signals = 0;
  int running = 0;
  int most_running = 0;
  bool acknowledged = false;
  bool checks_pass = true;
  Trace trace{static_cast<Observer*>(nullptr)};
  World world;
  std::vector<std::unique_ptr<AgentHost>> hosts;
};

jobs::Job Work() {
  jobs::Job job = JobOf("work", 1);
  job.set_type(jobs::JOB_TYPE_BATCH);
  job.mutable_groups(0)->mutable_tasks(0)->set_command("work");
  return job;
}

// The last round is the first in which both tasks run before the crash.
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

TEST(JobScenariosTest, AHostThatIsCutOffLongHasItsCopyReplacedAndEndsIt) {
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
  // Snapshots are sealed, and only the servers of a walk have a keyring.
  Site site({.servers = 1, .voter_policy = true, .walk = true, .hosts = 2});
  site.Submit(JobOf("web", 2));
  site.Run(Seconds(1));
  std::string archive;
  site.Leader().SaveSnapshot(server::Caller::Local(), /*stale=*/false,
                             [&](auto saved) { archive = saved->archive; });
  site.Run(Seconds(1));
  site.Submit(JobOf("later", 1));
  site.Run(Seconds(1));
  ASSERT_EQ(site.running, 3);
  site.Leader().RestoreSnapshot(
      server::Caller::Local(), {.archive = archive},
      [](auto restored) { EXPECT_EQ(restored.status(), absl::OkStatus()); });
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
  site.Leader().SaveSnapshot(server::Caller::Local(), /*stale=*/false,
                             [&](auto saved) { archive = saved->archive; });
  site.Run(Seconds(1));
  task.add_args("new");
  site.Submit(job);
  site.Run(Seconds(3));
  site.Leader().RestoreSnapshot(server::Caller::Local(), {.archive = archive},
                                [](auto) {});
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

TEST(JobScenariosTest, AHostWithAFullDiskGetsNoTasksUntilThereIsRoom) {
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
  server::Jobs& jobs = other.Get<server::Jobs>();
  jobs.Change(server::Caller::Local(), command, note);
  jobs.Await({}, 0, Duration(), /*stale=*/false, note);
  jobs.DryRun(JobOf("web", 2), note);
  jobs.CollectGarbage(
      [&](const absl::Status& status) { answers.push_back(status); });
  site.Run(Seconds(5));
  EXPECT_EQ(answers, std::vector(4, absl::OkStatus()));
  EXPECT_EQ(site.starts, 1);
}

TEST(JobScenariosTest, QuestionsOutlastALeaderThatFallsSilent) {
  Site site;
  site.Run(Seconds(10));
  const NodeNumber leader = site.world.Leader();
  auto& jobs = site.world.node(leader % 3 + 1).server()->Get<server::Jobs>();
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
  server::Jobs& jobs = site.Leader().Get<server::Jobs>();
  jobs::AgentCall call;
  call.set_host_id(jobs::UuidOf(1, 1));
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

TEST(JobScenariosTest, ADamagedRecordCostsItsAllocationAndNoOther) {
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
  site.Leader().RemoveNode(server::Caller::Local(),
                           {.node_name = options.facts.name()},
                           [](auto gone) { EXPECT_TRUE(gone.ok()); });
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
  site.Leader().Get<server::Jobs>().Await(
      {}, UINT64_MAX, Seconds(3), /*stale=*/false,
      [&](const auto& got) { answered.push_back(got.ok()); });
  site.Run(Seconds(1));
  for (NodeNumber i = 1; i <= 3; ++i) {
    if (i != leader) site.world.Crash(i, StopKind::kPowerLoss, Seconds(100));
  }
  site.Run(Seconds(15));
  EXPECT_EQ(answered, std::vector({false}));
}

TEST(JobScenariosTest, ATemplateReadsKeysOnlyForThoseWhoMayReadAll) {
  Site site;
  jobs::Job job = JobOf("web", 1);
  jobs::Template& one =
      *job.mutable_groups(0)->mutable_tasks(0)->add_templates();
  one.set_destination("local/x");
  one.set_text("{{ key `x` }}");
  for (const char* role : {"shop", "root"}) {
    site.Submit(job, {.identity = "alice",
                      .rights = std::make_shared<server::Rights>(
                          server::Rights{.key_roles = {role}})});
    site.Run(Seconds(1));
    EXPECT_EQ(site.acknowledged, role == std::string("root"));
  }
  EXPECT_EQ(site.starts, 0);
  EXPECT_EQ(site.tables()
                .AllocationsOf("web")
                .at(0)
                ->tasks(0)
                .events()
                .rbegin()
                ->message(),
            "Missing: key x");
}

TEST(JobScenariosTest, ARestartLeavesTheCatalogForItsShutdownDelayFirst) {
  Site site;
  site.Submit(JobOf("web", 1,
                    "shutdown_delay_ns: 3000000000 services { name: 'web' }"));
  site.Run(Seconds(1));
  site.Restart("web");
  site.Run(Milliseconds(2500));
  EXPECT_FALSE(jobs::InstancesOf(site.tables(), "web").at(0).healthy());
  EXPECT_EQ(site.starts, 1);
  site.Run(Seconds(2));
  EXPECT_TRUE(jobs::InstancesOf(site.tables(), "web").at(0).healthy());
  EXPECT_EQ(site.starts, 2);
}

TEST(JobScenariosTest, ARestartThatWasAskedForOutlastsItsAgent) {
  Site site;
  site.Submit(JobOf("web", 1,
                    "shutdown_delay_ns: 3000000000 services { name: 'web' }"));
  site.Run(Seconds(1));
  site.Restart("web");
  site.Run(Seconds(1));
  site.RestartAgents();
  site.Run(Seconds(7));
  EXPECT_EQ(site.starts, 2);
}

// The copies wait three seconds out of the catalog, and restart for a number.
jobs::Job Configured(uint32_t count) {
  jobs::Job job =
      JobOf("web", count,
            "shutdown_delay_ns: 3000000000 services { name: 'web' } update { "
            "max_parallel: 1 min_healthy_time_ns: 2000000000 }");
  jobs::Template& one =
      *job.mutable_groups(0)->mutable_tasks(0)->add_templates();
  one.set_destination("local/n");
  one.set_text("{{ key `n` | parseInt }}");
  return job;
}

TEST(JobScenariosTest, ChangedKeysTakeOneCopyOfThreeOutOfServiceAtATime) {
  Site site;
  site.SetKey("1");
  site.Submit(Configured(3));
  site.Run(Seconds(3));
  for (int i = 0; i < 600; ++i) {
    if (i % 37 == 0 && i < 300) site.SetKey(absl::StrCat(i + 2));
    site.Run(Milliseconds(100));
    ASSERT_GE(site.Passing("web"), 2);
  }
  EXPECT_GE(site.starts, 8);
  EXPECT_EQ(site.Passing("web"), 3);
}

TEST(JobScenariosTest, ACopyThatWaitsForItsWaveGetsSignals) {
  Site site;
  site.SetKey("1");
  jobs::Job job = Configured(3);
  jobs::Template& one =
      *job.mutable_groups(0)->mutable_tasks(0)->add_templates();
  one.set_destination("local/s");
  one.set_text("{{ keyOrDefault `s` `none` }}");
  one.set_change_mode(jobs::CHANGE_MODE_SIGNAL);
  one.set_change_signal("SIGHUP");
  site.Submit(job);
  site.Run(Seconds(3));
  site.SetKey("2");
  site.SetKey("2", "s");
  site.Run(Seconds(2));
  EXPECT_GE(site.signals, 2);
  site.Run(Seconds(22));
  EXPECT_EQ(site.starts, 6);
}

TEST(JobScenariosTest, NoTemplateStopsATaskThatLacksAServiceToStartAgain) {
  Site site;
  site.SetKey("1");
  site.Submit(JobOf("db", 1, "services { name: 'db' }"));
  jobs::Job job = Configured(1);
  job.mutable_groups(0)->mutable_tasks(0)->add_args("${service.db}");
  site.Submit(job);
  site.Run(Seconds(4));
  site.Submit(JobOf("db", 0));
  site.Run(Seconds(3));
  site.SetKey("2");
  site.Run(Seconds(8));
  EXPECT_EQ(site.Passing("web"), 1);
  EXPECT_EQ(site.starts, 2);
  site.Submit(JobOf("db", 1, "services { name: 'db' }"));
  site.Run(Seconds(9));
  EXPECT_EQ(site.starts, 4);
}

TEST(JobScenariosTest, ARestartIsCalledOffWhenItsTemplateFailsMeanwhile) {
  Site site;
  site.SetKey("1");
  site.Submit(Configured(1));
  site.Run(Seconds(3));
  site.SetKey("2");
  site.Run(Milliseconds(1500));
  ASSERT_EQ(site.Passing("web"), 0);
  site.SetKey("3x");
  site.Run(Seconds(6));
  EXPECT_EQ(site.starts, 1);
  EXPECT_EQ(site.Passing("web"), 1);
  site.SetKey("3");
  site.Run(Seconds(7));
  EXPECT_EQ(site.starts, 2);
}

constexpr char kChecked[] =
    "services { name: 'web' port: '80' checks { name: 'c' interval_ns: "
    "200000000 timeout_ns: 100000000 } } ";

TEST(JobScenariosTest, ACopyIsAsHealthyAfterARestartOfItsAgentAsBefore) {
  Site site;
  site.Submit(JobOf("web", 1,
                    absl::StrCat(kChecked,
                                 "update { max_parallel: 1 "
                                 "min_healthy_time_ns: 5000000000 }")));
  site.Run(Seconds(7));
  site.RestartAgents();
  site.Run(Seconds(3));
  EXPECT_TRUE(site.tables().AllocationsOf("web").at(0)->healthy());
}

TEST(JobScenariosTest, ADeploymentWithoutADeadlineFailsForACopyThatFallsIll) {
  Site site;
  jobs::Job job =
      JobOf("web", 3,
            absl::StrCat(kChecked,
                         "constraints { operand: 'distinct_hosts' } update { "
                         "max_parallel: 1 healthy_deadline_ns: 3000000000 }"));
  site.Submit(job);
  site.Run(Seconds(8));
  const auto status = [&site] {
    return site.tables().deployments().begin()->second.status();
  };
  site.checks_pass = false;
  site.Run(Seconds(2));
  EXPECT_EQ(status(), jobs::DEPLOYMENT_STATUS_RUNNING);
  site.Run(Seconds(3));
  EXPECT_EQ(status(), jobs::DEPLOYMENT_STATUS_FAILED);
}

TEST(JobScenariosTest, AMovedCopyThatHasProvedItselfIsNotMovedBack) {
  Site site;
  site.hosts[1]->Stop(Outage::kAgent);
  site.Run(site.HostTimeout() + Seconds(2));
  site.Submit(JobOf(
      "web", 2,
      absl::StrCat(kChecked,
                   "rebalance: true update { max_parallel: 1 "
                   "healthy_deadline_ns: 2000000000 } migrate { max_parallel: "
                   "1 min_healthy_time_ns: 3000000000 }")));
  site.Run(Seconds(3));
  site.hosts[1]->Start();
  site.Run(Seconds(15));
  const auto moved = [&site] {
    return site.tables()
        .IndexOfHost(site.hosts[1]->host_id())
        .unfinished.size();
  };
  EXPECT_EQ(moved(), 1);
  site.checks_pass = false;
  site.RestartAgents();
  site.Run(Seconds(12));
  EXPECT_EQ(moved(), 1);
  EXPECT_EQ(site.starts, 3);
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
