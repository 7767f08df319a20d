// Tests lifecycle hooks, the setup of allocations, template options and garbage
// collection, using real servers and agents.

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/base/uuid.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/validate.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/sim/cluster/jobs/testing/site.h"

namespace jaco::sim {
namespace {

using jobs::testing::JobOf;
using jobs::testing::Parsed;
using ::testing::HasSubstr;

// Adds a task that may restart twice.
void AddScenarioTask(jobs::Job& job, const std::string& fields) {
  jobs::Task task = JobOf("", 1).groups(0).tasks(0);
  *task.mutable_restart() =
      Parsed<jobs::RestartPolicy>("attempts: 2 interval_ns: 600000000000");
  task.MergeFrom(Parsed<jobs::Task>(fields));
  *job.mutable_groups(0)->add_tasks() = task;
}

jobs::Job ScenarioJob(const std::string& task, const std::string& group = "",
                      const std::string& id = "web") {
  jobs::Job job = JobOf(id, 1, group);
  job.mutable_groups(0)->clear_tasks();
  AddScenarioTask(job, task);
  return job;
}

jobs::Job JobWithHooks(const std::string& group = "") {
  jobs::Job job = ScenarioJob("", group);
  for (const char* task :
       {"name: 'side' lifecycle { hook: HOOK_PRESTART sidecar: true }",
        "name: 'init' command: 'work' lifecycle { hook: HOOK_PRESTART }",
        "name: 'warm' command: 'work' lifecycle { hook: HOOK_POSTSTART }",
        "name: 'last' command: 'work' lifecycle { hook: HOOK_POSTSTOP }"}) {
    AddScenarioTask(job, task);
  }
  return job;
}

constexpr char kBridgedGroup[] =
    "network { mode: 'bridge' } ports { label: 'http' to: 80 } ";

class AgentScenariosTest : public ::testing::Test, public Site {
 protected:
  AgentScenariosTest() {
    for (auto& host : hosts) {
      jobs::HostFacts facts = host->facts();
      jobs::SetValue(jobs::kAgentLevel, "8", facts.mutable_attributes());
      jobs::SetValue(jobs::kHasBridge, "true", facts.mutable_attributes());
      jobs::SetValue("driver.docker", "1", facts.mutable_attributes());
      host->SetFacts(facts);
    }
    Wait(3);
  }

  void Wait(int seconds) { Site::Run(Seconds(seconds)); }
  void Deploy(const jobs::Job& job, int seconds = 4) {
    Submit(job);
    Wait(seconds);
    EXPECT_TRUE(acknowledged);
  }
  void Command(const std::string& text) {
    Leader().Get<jobs::Jobs>().Change(
        server::Caller::Local(), Parsed<jobs::Command>(text),
        [](const auto& outcome) { EXPECT_TRUE(outcome.ok()); });
  }
  const jobs::Allocation& Newest() {
    const auto all = tables().AllocationsOf("web");
    return *all.at(all.size() - 1);
  }
  void SendToAgent(const std::string& text) {
    auto request = Parsed<jobs::AgentRequest>(text);
    request.set_allocation_id(tables().AllocationsOf("web").at(0)->id());
    Leader().Get<jobs::Jobs>().Send(
        request, [](const auto& result) { EXPECT_TRUE(result.ok()); });
  }
  std::string Events() { return Newest().tasks(0).ShortDebugString(); }
  AgentHost& Host() { return *hosts[HostOf("web")]; }
  // Returns the starts (+) and exits (-) of tasks since the last call.
  std::string Log() { return std::exchange(log_, ""); }

  ProgramBehavior OnStart(const agent::ProcessId& id,
                          const agent::ProcessSpec& spec) override {
    log_ += "+" + id.task;
    spec_ = spec;
    ProgramBehavior behavior = Site::OnStart(id, spec);
    if (id.task == failing_task_) behavior.exit_code = 1;
    if (spec.command == "slow") behavior.obeys_after = Seconds(3);
    return behavior;
  }
  void OnEnd(const agent::ProcessId& id,
             const agent::ProcessEnd& end) override {
    log_ += "-" + id.task;
    Site::OnEnd(id, end);
  }
  void OnWrite(const agent::ProcessId&, const agent::TaskFile& file) override {
    log_ += "=" + file.bytes;
  }
  void OnFiles(const agent::ProcessId&, const AllocationFiles& files) override {
    disk_ = files.disk;
  }
  bool FailsSetup(const std::string&) override { return setup_failures_-- > 0; }

  std::string log_;
  agent::ProcessSpec spec_;
  std::string disk_;
  std::string failing_task_;
  int setup_failures_ = 0;
};

TEST_F(AgentScenariosTest, HooksRunInOrderAcrossAgentRestarts) {
  Deploy(
      JobWithHooks("services { name: 'web' port: '80' checks { name: 'c' "
                   "interval_ns: 1000000000 timeout_ns: 1000000000 } }"));
  EXPECT_EQ(Log(), "+side+init-init+t+warm-warm");
  RestartAgents();
  Wait(4);
  EXPECT_TRUE(Newest().healthy());
  EXPECT_EQ(Passing("web"), 1);
  Command("job_stop { job_id: 'web' }");
  Site::Run(Milliseconds(500));
  EXPECT_EQ(Log(), "-t-side+last");
  EXPECT_FALSE(jobs::IsFinished(Newest()));
  RestartAgents();
  Wait(2);
  EXPECT_EQ(Log(), "-last");
  EXPECT_EQ(Newest().status(), jobs::CLIENT_STATUS_COMPLETE);
}

TEST_F(AgentScenariosTest, FailedPrestartTaskSkipsAllButPoststop) {
  failing_task_ = "init";
  Deploy(JobWithHooks(), 5);
  EXPECT_EQ(Log(), "+side+init-init+init-init+init-init-side+last-last");
  EXPECT_EQ(Newest().status(), jobs::CLIENT_STATUS_FAILED);
}

TEST_F(AgentScenariosTest, BatchJobSucceedsAndStopsItsSidecar) {
  jobs::Job job = JobWithHooks();
  job.set_type(jobs::JOB_TYPE_BATCH);
  job.mutable_groups(0)->mutable_tasks(0)->set_command("work");
  Deploy(job);
  EXPECT_EQ(Log(), "+side+init-init+t+warm-t-warm-side+last-last");
  EXPECT_TRUE(Newest().succeeded());
}

TEST_F(AgentScenariosTest, RebootRestoresTheNetworkAndTheOrder) {
  Deploy(JobWithHooks(kBridgedGroup));
  const std::string address = Newest().tasks(0).address();
  Host().Interrupt(AgentHost::Outage::kPower, Milliseconds(100));
  Log();
  Wait(3);
  EXPECT_EQ(Log(), "+side+t");
  EXPECT_NE(Newest().tasks(0).address(), address);
  EXPECT_EQ(Host().networks().networks().size(), 1);
  Command("job_stop { job_id: 'web' }");
  Wait(2);
  EXPECT_TRUE(Host().networks().networks().empty());
}

TEST_F(AgentScenariosTest, NewAddressIsPublished) {
  Deploy(ScenarioJob("", kBridgedGroup));
  jobs::HostFacts facts = Host().facts();
  facts.set_address("10.9.9.9");
  Host().SetFacts(facts);
  Wait(4);
  EXPECT_EQ(Log(), "+t-t+t");
  EXPECT_THAT(spec_.env, ::testing::Contains("NOMAD_IP_http=10.9.9.9"));
  EXPECT_EQ(
      Host().networks().networks().at({Newest().id()}).ports.at(0).address,
      "10.9.9.9");
  EXPECT_EQ(tables().FindHost(Host().host_id())->facts().address(), "10.9.9.9");
}

TEST_F(AgentScenariosTest, FailedNetworkIsNamedAndNothingRuns) {
  setup_failures_ = 1;
  Deploy(JobWithHooks(kBridgedGroup), 2);
  EXPECT_EQ(Log(), "");
  EXPECT_EQ(Newest().status(), jobs::CLIENT_STATUS_FAILED);
  EXPECT_THAT(Events(), HasSubstr("network: a port is in use"));
}

TEST_F(AgentScenariosTest, ResolverFindsServices) {
  Deploy(ScenarioJob("", "services { name: 'web' port: '80' }"));
  agent::TaskNetworks::Services found;
  Host().networks().service_source()(
      {"web", "none"}, [&](const auto& services) { found = services.value(); });
  Wait(1);
  EXPECT_EQ(found.at("web").at(0).address, Host().facts().address());
  EXPECT_TRUE(found.at("none").empty());
}

TEST_F(AgentScenariosTest, ArtifactIsRetriedAndServesAsATemplate) {
  SetKey("1");
  setup_failures_ = 1;
  Deploy(ScenarioJob(
      "artifacts { source: 'http://a/{{key`n`}}' destination: 'local/in' } "
      "templates { source: 'local/in' destination: 'local/out' }"));
  EXPECT_THAT(Events(), HasSubstr("checksum mismatch"));
  EXPECT_EQ(spec_.files.at(0).bytes, "http://a/1");
  setup_failures_ = 100;
  RestartAgents();
  SetKey("2");
  Wait(5);
  EXPECT_EQ(spec_.files.at(0).bytes, "http://a/2");
}

TEST_F(AgentScenariosTest, DiskSurvivesAnUpdateAndADrainOnFullNodes) {
  for (auto& host : hosts) host->storage().set_percent_per_allocation(100);
  constexpr char kGroup[] = "sticky_disk: true migrate_disk: true";
  Deploy(ScenarioJob("", kGroup));
  std::string expected = Newest().id();
  Deploy(ScenarioJob("args: 'new'", kGroup));
  EXPECT_EQ(disk_, expected);
  expected += Newest().id();
  Command(absl::StrCat("host_drain { enable: true host_id: '",
                       Newest().host_id(), "' }"));
  Wait(5);
  EXPECT_THAT(Events(), HasSubstr("Copied the disk"));
  EXPECT_EQ(disk_, expected);
}

TEST_F(AgentScenariosTest, DiskSurvivesAFailedPoststopTask) {
  for (auto& host : hosts) host->storage().set_percent_per_allocation(100);
  jobs::Job job = ScenarioJob(
      "command: 'work'",
      "sticky_disk: true migrate_disk: true reschedule { attempts: 1 "
      "interval_ns: 600000000000 delay_ns: 5000000000 }");
  job.set_type(jobs::JOB_TYPE_BATCH);
  AddScenarioTask(
      job, "name: 'last' command: 'work' lifecycle { hook: HOOK_POSTSTOP }");
  failing_task_ = "last";
  Deploy(job);
  const std::string first = Newest().id();
  Wait(8);
  EXPECT_EQ(disk_, first + Newest().id());
}

TEST_F(AgentScenariosTest, FilesAreDeletedWhenTheDiskIsFullOrTheyArePurged) {
  jobs::Job job = ScenarioJob("command: 'work'");
  job.set_type(jobs::JOB_TYPE_SYSBATCH);
  Deploy(job, 2);
  hosts[0]->storage().set_percent_per_allocation(95);
  hosts[1]->storage().set_percent_per_allocation(85);
  Wait(2);
  EXPECT_EQ(hosts[0]->storage().allocations(), 0);
  EXPECT_EQ(hosts[1]->storage().allocations(), 1);
  Command("job_stop { job_id: 'web' purge: true }");
  Wait(1);
  Leader().Get<jobs::Jobs>().CollectGarbage([](const absl::Status&) {});
  Wait(4);
  EXPECT_EQ(hosts[1]->storage().allocations(), 0);
}

TEST_F(AgentScenariosTest, DeletedLogIsNotServedAsEmptyAfterACrash) {
  jobs::Job job = ScenarioJob("command: 'work'");
  job.set_type(jobs::JOB_TYPE_BATCH);
  Deploy(job, 2);
  AgentHost& host = Host();
  host.storage().set_percent_per_allocation(95);
  const Instant deadline = world.now() + Seconds(5);
  while (host.storage().allocations() > 0) {
    ASSERT_TRUE(world.Step() && world.now() < deadline);
  }
  host.Interrupt(AgentHost::Outage::kPower, Milliseconds(100));
  Wait(2);
  auto request = Parsed<jobs::AgentRequest>("task: 't' log { bytes_max: 99 }");
  request.set_allocation_id(Newest().id());
  std::string error;
  Leader().Get<jobs::Jobs>().Send(
      request, [&](const auto& result) { error = result.status().ToString(); });
  Wait(1);
  EXPECT_THAT(error, HasSubstr("its files were deleted"));
  EXPECT_FALSE(*host.files().Exists("/agent/" + Newest().id() + ".allocation"));
}

TEST_F(AgentScenariosTest, TemplatesWaitOrRenderOnce) {
  SetKey("0");
  Deploy(ScenarioJob(
      "templates { text: '{{key `n`}}' destination: 'local/a' once: true } "
      "templates { text: '{{key `n`}}' destination: 'local/b' change_mode: "
      "CHANGE_MODE_NOOP wait_min_ns: 4000000000 wait_max_ns: 7000000000 }"));
  for (int i = 1; i <= 6; ++i) {
    SetKey(absl::StrCat(i));
    Wait(2);
  }
  Wait(4);
  EXPECT_EQ(Log(), "+t=4=6");
  Restart("web");
  Wait(2);
  EXPECT_EQ(spec_.files.at(0).bytes + spec_.files.at(1).bytes, "06");
}

TEST_F(AgentScenariosTest, EveryTaskReportsItsTemplateError) {
  SetKey("x");
  const std::string broken =
      "templates { text: '{{key `n` | parseInt}}' destination: 'local/a' }";
  jobs::Job job = ScenarioJob(broken);
  AddScenarioTask(job, "name: 'u' " + broken);
  Deploy(job, 1);
  EXPECT_TRUE(Newest().tasks(0).failed());
  EXPECT_TRUE(Newest().tasks(1).failed());
}

TEST_F(AgentScenariosTest, ChangeScriptCanFailItsTask) {
  SetKey("0");
  Deploy(ScenarioJob(
      "templates { text: '{{key `n`}}' destination: 'local/a' change_mode: "
      "CHANGE_MODE_SCRIPT change_script { command: 'reload' timeout_ns: "
      "1000000000 fail_on_error: true } }"));
  SetKey("1");
  Wait(2);
  EXPECT_THAT(Events(), HasSubstr("reload succeeded"));
  checks_pass = false;
  SetKey("2");
  Wait(2);
  EXPECT_EQ(Log(), "+t=1=2-t");
  EXPECT_EQ(Newest().status(), jobs::CLIENT_STATUS_FAILED);
}

TEST_F(AgentScenariosTest, CheckNeedsSeveralResultsToChange) {
  checks_pass = false;
  Deploy(
      ScenarioJob(
          "",
          "services { name: 'web' port: '80' checks { name: 'c' interval_ns: "
          "1000000000 timeout_ns: 1000000000 initially_passing: true "
          "failures_before_critical: 3 success_before_passing: 4 "
          "ignored_on_update: true } }"),
      3);
  EXPECT_EQ(Passing("web"), 1);
  Wait(1);
  EXPECT_EQ(Passing("web"), 0);
  EXPECT_TRUE(Newest().healthy());
  checks_pass = true;
  Wait(3);
  EXPECT_EQ(Passing("web"), 0);
  Wait(2);
  EXPECT_EQ(Passing("web"), 1);
}

TEST_F(AgentScenariosTest, OldAndNewVersionsNeverShareANamedVolume) {
  jobs::Job job = ScenarioJob(
      "driver: 'docker' image: 'db' command: 'slow' kill_timeout_ns: "
      "5000000000 "
      "container { network_mode: 'host' "
      "mounts { kind: KIND_VOLUME source: 'data' target: '/d' } }");
  jobs::Group& group = *job.mutable_groups(0);
  Deploy(job);
  group.mutable_tasks(0)->add_args("updated");
  Deploy(job, 6);
  Command(absl::StrCat("allocation_stop { id: '", Newest().id(), "' }"));
  Wait(6);
  group.set_name("renamed");
  Deploy(job, 6);
  EXPECT_THAT(Events(), HasSubstr("to stop writing to volume data"));
  Command("job_stop { job_id: 'web' purge: true }");
  job.set_id("other");
  Deploy(job, 6);
  EXPECT_EQ(Log(), "+t-t+t-t+t-t+t-t+t");
  group.mutable_update()->set_canaries(1);
  EXPECT_THAT(jobs::DescribeProblems(jobs::ValidationErrorsOf(job)),
              HasSubstr("would both write"));
}

TEST_F(AgentScenariosTest, OnlyARestartOfAllTasksRepeatsHooks) {
  jobs::Job job = JobWithHooks(kBridgedGroup);
  job.mutable_groups(0)->mutable_tasks(0)->set_command("slow");
  job.mutable_groups(0)->mutable_tasks(0)->set_kill_timeout_ns(
      Seconds(5).nanoseconds());
  Deploy(job);
  Log();
  Restart("web");
  Wait(5);
  EXPECT_EQ(Log(), "-side+side-t+t");
  for (const bool restarts_agent : {false, true}) {
    SendToAgent("restart: true all_tasks: true");
    Wait(1);
    if (restarts_agent) RestartAgents();
    Wait(8);
    EXPECT_EQ(Log(), "-side-t+side+init-init+t+warm-warm");
    EXPECT_TRUE(Newest().healthy());
  }
}

TEST_F(AgentScenariosTest, ReplacementWaitsForAPoststopTask) {
  jobs::Job job = ScenarioJob("");
  AddScenarioTask(job, "name: 'last' lifecycle { hook: HOOK_POSTSTOP }");
  Deploy(job);
  Deploy(ScenarioJob("args: 'new'"), 10);
  EXPECT_EQ(Log(), "+t-t+last");
  SendToAgent("task: 'last' signal: 'SIGHUP'");
  Wait(1);
  EXPECT_EQ(signals, 1);
}

TEST_F(AgentScenariosTest, RenderTemplatesRefreshesFilesOnRestart) {
  SetKey("0");
  Deploy(ScenarioJob(
      "renders_on_restart: true "
      "templates { text: '{{key `n`}}' destination: 'local/a' once: true }"));
  SetKey("1");
  Wait(3);
  EXPECT_EQ(Log(), "+t");
  Restart("web");
  Wait(3);
  EXPECT_EQ(spec_.files.at(0).bytes, "1");
}

TEST_F(AgentScenariosTest, UnhealthyAllocationsMigrateOneAtATime) {
  const auto drain = [this](int host, bool enable) {
    Command(absl::StrCat(
        "host_drain { mark_eligible: true enable: ", enable ? "true" : "false",
        " host_id: '", hosts[host]->host_id(), "' }"));
    Wait(5);
  };
  checks_pass = false;
  jobs::Job job = ScenarioJob(
      "",
      "migrate { max_parallel: 1 } services { name: 'web' port: '80' "
      "checks { name: 'c' interval_ns: 1000000000 timeout_ns: 1000000000 } }");
  job.mutable_groups(0)->set_count(2);
  drain(1, true);
  Deploy(job);
  drain(1, false);
  drain(0, true);
  EXPECT_EQ(Log(), "+t+t-t+t");
  checks_pass = true;
  Wait(5);
  EXPECT_EQ(Log(), "-t+t");
}

// The test plays the agents of two more nodes. Only "owner" can run the job.
TEST_F(AgentScenariosTest, ANodeGetsOnlyItsOwnSecretsAndDisks) {
  const auto call_as = [this](const std::string& name, jobs::AgentCall call) {
    if (call.host_id().empty()) call.set_host_id(UuidOf(0, name.size()));
    call.set_secret(name + std::string(64, 's'));
    const auto response = std::make_shared<absl::StatusOr<jobs::Work>>();
    Leader().Get<jobs::Jobs>().Serve(
        server::Caller::Local(), std::move(call),
        [response](absl::StatusOr<jobs::Work> work) {
          *response = std::move(work);
        });
    Site::Run(Milliseconds(100));
    return *response;
  };
  const auto poll = [&] {
    for (const std::string name : {"owner", "stranger"}) {
      auto call =
          Parsed<jobs::AgentCall>("poll { start_count: 1 empty: true }");
      jobs::HostFacts& facts = *call.mutable_poll()->mutable_facts();
      facts = hosts[0]->facts();
      facts.set_name(name);
      if (name != "owner") jobs::WithdrawDrivers(&facts);
      EXPECT_TRUE(call_as(name, call).ok());
    }
  };
  Deploy(ScenarioJob("identities { file: true }",
                     "sticky_disk: true migrate_disk: true"));
  const std::string previous = Newest().id();
  poll();
  for (const size_t host : {1 - HostOf("web"), HostOf("web")}) {
    Command(absl::StrCat("host_drain { enable: true host_id: '",
                         hosts[host]->host_id(), "' }"));
  }
  for (int i = 0; i < 10; ++i) poll();

  jobs::AgentCall lookup;
  // Knowing the other node's ID does not help.
  lookup.set_host_id(Newest().host_id());
  for (const auto& [kind, name] :
       {std::pair(jobs::Input::KIND_VARIABLE, "nomad/jobs/web"),
        {jobs::Input::KIND_VARIABLES, ""},
        {jobs::Input::KIND_IDENTITY, ""},
        {jobs::Input::KIND_STATE_KEY, ""}}) {
    jobs::Input& input = *lookup.mutable_lookup()->add_known();
    input.set_kind(kind);
    input.set_name(absl::StrCat(Newest().id(), "/t/", name));
  }
  EXPECT_EQ(call_as("owner", lookup).value().inputs_size(), 4);
  EXPECT_EQ(call_as("stranger", lookup).value().inputs_size(), 0);
  EXPECT_EQ(CodeOf(call_as("unknown", lookup).status()),
            ErrorCode::kPermissionDenied);

  poll();
  auto read = Parsed<jobs::AgentCall>("disk_request { disk { bytes_max: 4 } }");
  read.set_host_id(Newest().host_id());
  read.mutable_disk_request()->set_allocation_id(previous);
  EXPECT_EQ(call_as("owner", read).value().result().data(),
            previous.substr(0, 4));
  for (const char* name : {"stranger", "unknown"}) {
    EXPECT_EQ(CodeOf(call_as(name, read).status()),
              ErrorCode::kPermissionDenied);
  }
  read.mutable_disk_request()->mutable_log();
  EXPECT_EQ(CodeOf(call_as("owner", read).status()),
            ErrorCode::kPermissionDenied);
}

TEST_F(AgentScenariosTest, ChangingACheckedAddressReplacesTheAllocation) {
  for (const std::string address : {"a.test", "b.test"}) {
    Deploy(ScenarioJob(
        "",
        "services { name: 'web' port: '80' address: '" + address +
            "' checks { name: 'c' address_mode: 'auto' interval_ns: 1000000000 "
            "timeout_ns: 1000000000 } }"));
  }
  EXPECT_EQ(Log(), "+t-t+t");
}

// Each job is out of service for longer than the other needs to restart.
TEST_F(AgentScenariosTest, JobsThatRestartForEachOtherSettle) {
  for (const auto& [own, other] : {std::pair("a", "b"), std::pair("b", "a")}) {
    Deploy(ScenarioJob(
        absl::StrCat(
            "templates { destination: 'local/x' text: '{{ len (service `",
            other, "`) }}' }"),
        absl::StrCat("services { name: '", own,
                     "' port: '80' checks { name: 'c' interval_ns: 1000000000 "
                     "timeout_ns: 1000000000 success_before_passing: 3 } }"),
        own));
  }
  Wait(90);
  EXPECT_GT(starts, 8);
  Log();
  Wait(60);
  EXPECT_EQ(Log(), "");
  EXPECT_EQ(Passing("a") + Passing("b"), 2);
  EXPECT_EQ(spec_.files.at(0).bytes, "1");
}

}  // namespace
}  // namespace jaco::sim
