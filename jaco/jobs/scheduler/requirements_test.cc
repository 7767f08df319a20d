// Tests what jobs require of nodes, tokens and the cluster, and which changes
// replace allocations or repeat work.

#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/state/garbage.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using testing::JobOf;
using testing::Parsed;
using testing::WithTask;

class RequirementsTest : public ::testing::Test, public testing::JobRig {
 protected:
  std::string ErrorOfJob(const Job& job, const std::string& fields = "") {
    return ErrorOf("job_register { job {" + job.DebugString() + "} }" + fields);
  }
  const Deployment& DeploymentOf(const std::string& job) const {
    return *tables.FindDeployment(*tables.FindCurrent(job));
  }
  static Job SystemJob() {
    Job job = JobOf("a", 1,
                    "update { max_parallel: 1 healthy_deadline_ns: 1000000000 "
                    "auto_revert: true }");
    job.set_type(JOB_TYPE_SYSTEM);
    return job;
  }
  // Starts an update of a system job on four nodes, and returns the new job.
  Job UpdateWithCanaries(uint32_t percent) {
    AddHosts(4);
    Job job = SystemJob();
    job.mutable_groups(0)->set_sticky_disk(true);
    job.mutable_groups(0)->mutable_update()->set_canaries(percent);
    job.mutable_groups(0)->mutable_update()->set_max_parallel(3);
    Launch(job);
    Obey();
    job = WithTask(job, "args: '2'");
    EXPECT_THAT(DryRun(tables, job, now_ms, feature_level).warnings,
                ElementsAre());
    Register(job);
    return job;
  }
  // Runs the scheduler and the agents. Returns each node's job version, with a
  // "c" for a canary.
  std::string SettledVersions() {
    for (int i = 0; i < 3; ++i) {
      Settle();
      Obey();
    }
    std::string text;
    for (const Allocation* one : tables.AllocationsOf("a")) {
      if (!IsLive(*one)) continue;
      absl::StrAppend(&text, tables.VersionOf(*one).number(),
                      one->canary() ? "c " : " ");
    }
    return text;
  }
  void Steer(const std::string& change) {
    Do("deployment_change { id: '" + DeploymentOf("a").id() + "' " + change +
       " }");
  }
};

TEST_F(RequirementsTest, ExplainsWhatANodeLacks) {
  AddHostWith("attributes { key: 'driver.docker' value: '1' }");
  const Job docker = WithTask(JobOf("a", 1), "driver: 'docker' image: 'app'");
  const Job on_host = WithTask(docker, "container { network_mode: 'host' }");
  const std::pair<Job, const char*> cases[] = {
      {WithTask(docker, "driver: 'podman'"), "missing drivers"},
      {docker, "bridge"},
      {WithTask(on_host, "container { privileged: true }"), "allow_privileged"},
      {WithTask(on_host, "container { mounts { source: '/a' target: '/a' } }"),
       "allow_host_paths"},
      {WithTask(on_host, "vault {}"), "Vault"},
      {JobOf("a", 1, "ports { label: 'p' host_network: 'lan' }"), "\"lan\""}};
  for (const auto& [job, reason] : cases) {
    Launch(job);
    EXPECT_THAT(WhyBlocked("a"), HasSubstr(reason));
  }
  AddHostWith("networks { name: 'lan' address: '10.0.0.2' }");
  Settle();
  EXPECT_EQ(Layout("a"), "h2");
}

TEST_F(RequirementsTest, NewFeaturesNeedNewServersAndAgents) {
  Command old_agent = RegisterHostCommand(1);
  old_agent.mutable_host_register()
      ->mutable_facts()
      ->mutable_attributes()
      ->DeleteSubrange(1, 1);
  Do(old_agent);
  const Job job = JobOf("a", 1, "sticky_disk: true");
  Launch(job);
  EXPECT_THAT(WhyBlocked("a"), HasSubstr("a newer agent"));
  feature_level = 7;
  EXPECT_THAT(ErrorOfJob(job), HasSubstr("needs feature level 8"));
}

TEST_F(RequirementsTest, JobsStayInTheirPool) {
  Job job = JobOf("a", 2);
  job.set_node_pool("gpu");
  EXPECT_THAT(ErrorOfJob(job), HasSubstr("nonexistent node pool"));
  AddHosts(1);
  AddHostWith("node_pool: 'gpu'");
  Launch(job);
  EXPECT_EQ(Layout("a"), "h2 h2");
  job.clear_node_pool();
  Launch(job);
  EXPECT_EQ(Layout("a"), "h1* h1*");
  EXPECT_THAT(ErrorOf("pool_delete: 'gpu'"), HasSubstr("has nodes"));
  EXPECT_THAT(ErrorOf("pool_put { name: 'all' }"), HasSubstr("not allowed"));
}

TEST_F(RequirementsTest, ANodeOfAnotherPoolGetsNoJobsBeforeTheUpgrade) {
  for (const int number : {1, 2}) {
    Command command = RegisterHostCommand(number);
    HostFacts* facts = command.mutable_host_register()->mutable_facts();
    facts->set_node_pool(number == 1 ? "gpu" : "");
    DropLevel8Facts(facts);
    Do(command);
  }
  Launch(JobOf("a", 2));
  EXPECT_EQ(Layout("a"), "h2 h2");
}

TEST_F(RequirementsTest, ANamespaceExistsAsLongAsItsJobsRun) {
  Job job = JobOf("a", 0);
  job.set_id(JobKey("team", "a"));
  EXPECT_THAT(ErrorOfJob(job), HasSubstr("\"a\" is in nonexistent namespace"));
  EXPECT_NE(ErrorOf("namespace_put { name: 'a/b' }"), "");
  Do("namespace_put { name: 'team' }");
  Register(job);
  EXPECT_THAT(ErrorOf("namespace_delete: 'team'"), HasSubstr("non-terminal"));
  Settle();
  EXPECT_EQ(ErrorOf("namespace_delete: 'team'"), "");
}

TEST_F(RequirementsTest, CoresAreReservedOnceAndPassedOn) {
  AddHostWith("cores: 5");
  Job job = WithTask(JobOf("a", 3), "cores: 2");
  job.mutable_groups(0)->mutable_tasks(0)->clear_cpu_mhz();
  Launch(job);
  EXPECT_THAT(Newest("a", 0).cores(), ElementsAre(3, 4));
  EXPECT_THAT(Newest("a", 1).cores(), ElementsAre(1, 2));
  EXPECT_EQ(Newest("a").resources().cpu_mhz(), 400);
  EXPECT_EQ(WhyBlocked("a"), "cores");
  Launch(WithTask(job, "args: '2'"));
  EXPECT_TRUE(Newest("a").held());
  EXPECT_THAT(Newest("a").cores(), ElementsAre(3, 4));
}

TEST_F(RequirementsTest, TasksThatNeverOverlapShareResources) {
  const Resources peak = ResourcesOf(Parsed<Group>(
      "tasks { cpu_mhz: 100 memory_mb: 100 }"
      "tasks { cpu_mhz: 20 lifecycle { hook: HOOK_POSTSTART } }"
      "tasks { cpu_mhz: 3 lifecycle { hook: HOOK_PRESTART sidecar: true } }"
      "tasks { memory_mb: 500 lifecycle { hook: HOOK_PRESTART } }"
      "tasks { cpu_mhz: 110 lifecycle { hook: HOOK_POSTSTOP } }"));
  EXPECT_EQ(peak.cpu_mhz(), 123);
  EXPECT_EQ(peak.memory_mb(), 500);
}

TEST_F(RequirementsTest, OnlyWhatATaskSeesReplacesIt) {
  const Job job = JobOf("a", 1);
  const std::pair<Job, bool> cases[] = {
      {JobOf("a", 1, "scaling { max: 3 }"), false},
      {JobOf("a", 1, "sticky_disk: true"), true},
      {WithTask(job, "actions {} container { force_pull: true }"), false},
      {JobOf("a", 1, "network { mode: 'bridge' }"), true},
      {JobOf("a", 1, "volumes { name: 'v' }"), true},
      {WithTask(job, "container { privileged: true }"), true}};
  for (const auto& [next, replaces] : cases) {
    EXPECT_EQ(NeedsReplacing(job, next, "g"), replaces) << next.DebugString();
  }
}

TEST_F(RequirementsTest, ScalingStaysWithinThePolicy) {
  Register(JobOf("a", 2, "scaling { min: 2 max: 3 }"));
  const std::string scale = "job_scale { job_id: 'a' group: 'g' count: ";
  EXPECT_THAT(ErrorOf(scale + "1 }"), HasSubstr("minimum: 1 < 2"));
  EXPECT_THAT(ErrorOf(scale + "4 }"), HasSubstr("maximum: 4 > 3"));
  EXPECT_EQ(ErrorOf(scale + "3 }"), "");
}

TEST_F(RequirementsTest, OnlyAPrivilegedCallerReplacesAPrivilegedJob) {
  Register(JobOf("a", 1));
  Register(WithTask(JobOf("a", 1), "user: 'root'"));
  const std::string plain = " powers { raw_exec: true }";
  for (const std::string& error :
       {ErrorOfJob(JobOf("a", 1), plain),
        ErrorOf("job_stop { job_id: 'a' purge: true }" + plain),
        ErrorOf("job_revert { job_id: 'a' }" + plain)}) {
    EXPECT_THAT(error, HasSubstr("cannot replace or stop"));
  }
  EXPECT_EQ(
      ErrorOfJob(JobOf("a", 1), "powers { raw_exec: true names_users: true }"),
      "");
}

TEST_F(RequirementsTest, FinishedWorkIsRepeatedOnlyIfItsTasksChange) {
  AddHosts(1);
  for (const uint32_t level : {7U, 8U}) {
    feature_level = level;
    Job job = JobOf(absl::StrCat(level), 1);
    job.set_type(JOB_TYPE_BATCH);
    Launch(job);
    const Allocation& done = Newest(job.id());
    Report(done, "status: CLIENT_STATUS_COMPLETE succeeded: true");
    job.set_priority(60);
    Launch(job);
    job.mutable_groups(0)->set_count(2);
    Launch(job);
    EXPECT_EQ(Layout(job.id()), level == 8 ? "h1" : "h1 h1");
    EXPECT_EQ(IsGarbage(tables, done), level == 7);
    Launch(WithTask(job, "args: '2'"));
    EXPECT_TRUE(IsLive(Newest(job.id())));
  }
}

TEST_F(RequirementsTest, AgentsOnOneMachineShareItsPorts) {
  const std::string name = "attributes { key: 'unique.hostname' value: 'm' }";
  AddHostWith(name);
  AddHostWith(name);
  AddHostWith(name + " address: '10.0.0.3'");
  Launch(JobOf("a", 3, "ports { label: 'p' number: 80 }"));
  EXPECT_EQ(Layout("a"), "h1 h3");
  Do("host_drain { enable: true host_id: '" + HostId(1) + "' }");
  Settle();
  EXPECT_EQ(Layout("a"), "h2* h3");
}

TEST_F(RequirementsTest, ApplyLeavesRegularExpressionsToTheLeader) {
  AddHosts(2);
  const auto matching = [](const std::string& pattern) {
    return JobOf(
        "a", 1,
        "constraints { left: '${node.unique.name}' operand: 'regexp' right: '" +
            pattern + "' }");
  };
  EXPECT_FALSE(CheckJob(matching("("), feature_level).ok());
  EXPECT_EQ(ErrorOfJob(matching("(")), "");
  Command plan = PlanFor(
      *tables.FindEvaluation(Register(matching("1$")).evaluation_ids(0)));
  Do(RegisterHostCommand(1, /*memory_mb=*/900));
  Do(plan);
  EXPECT_EQ(Layout("a"), "");
  // The leader's RE2 may have come to another result.
  Placement& placement =
      *plan.mutable_plans()->mutable_plans(0)->mutable_placements(0);
  placement.set_host_id(HostId(2));
  placement.set_matched_index(tables.FindHost(HostId(2))->modify_index());
  Do(plan);
  EXPECT_EQ(Layout("a"), "h2");
}

TEST_F(RequirementsTest, ASystemDeploymentFollowsTheNodes) {
  Launch(SystemJob());
  EXPECT_TRUE(IsActive(DeploymentOf("a")));
  AddHosts(3);
  AddHosts(1, /*memory_mb=*/10);
  Settle();
  EXPECT_EQ(DeploymentOf("a").groups(0).desired_total(), 3);
  Do("expiries { silent_hosts: '" + HostId(3) + "' }");
  Obey();
  Settle();
  EXPECT_EQ(DeploymentOf("a").status(), DEPLOYMENT_STATUS_SUCCESSFUL);
}

TEST_F(RequirementsTest, SystemCanariesReplaceAPercentageOfTheAllocations) {
  Job job = UpdateWithCanaries(30);
  EXPECT_EQ(SettledVersions(), "1c 1c 0 0 ");
  EXPECT_EQ(DeploymentOf("a").groups(0).desired_canaries(), 2);
  EXPECT_EQ(tables.AllocationsOf("a")[1]->disk_sources_size(), 1);
  job.set_priority(60);
  Register(job);
  EXPECT_EQ(SettledVersions(), "2c 2c 0 0 ");
  Steer("promote {}");
  EXPECT_EQ(SettledVersions(), "2 2 2 2 ");
  EXPECT_EQ(DeploymentOf("a").status(), DEPLOYMENT_STATUS_SUCCESSFUL);
}

TEST_F(RequirementsTest, SystemCanariesObeyPausesAndMaxParallel) {
  UpdateWithCanaries(100);
  const Command stale = PlanFor(**tables.index().due.begin());
  Steer("pause: true");
  Do(stale);
  EXPECT_EQ(SettledVersions(), "0 0 0 0 ");
  Steer("pause: false");
  EXPECT_EQ(SettledVersions(), "1c 1c 1c 0 ");
  Steer("fail: true");
  EXPECT_EQ(SettledVersions(), "2 2 2 2 ");
}

TEST_F(RequirementsTest, SystemCanariesFollowTheNodes) {
  UpdateWithCanaries(1);
  EXPECT_EQ(SettledVersions(), "1c 0 0 0 ");
  Do("expiries { silent_hosts: '" + HostId(1) + "' }");
  EXPECT_EQ(SettledVersions(), "1c 0 0 ");
  AddHosts(1);
  EXPECT_EQ(SettledVersions(), "1c 0 0 1c ");
}

TEST_F(RequirementsTest, AFailedSystemDeploymentReverts) {
  AddHosts(2);
  Launch(SystemJob());
  Obey();
  Launch(WithTask(SystemJob(), "args: 'broken'"));
  EXPECT_EQ(Layout("a"), "h1* h2");
  Do("deployment_change { fail: true id: '" + DeploymentOf("a").id() + "' }");
  Settle();
  Obey();
  EXPECT_EQ(DeploymentOf("a").version_number(), 2);
  EXPECT_EQ(DeploymentOf("a").status(), DEPLOYMENT_STATUS_SUCCESSFUL);
}

}  // namespace
}  // namespace jaco::jobs
