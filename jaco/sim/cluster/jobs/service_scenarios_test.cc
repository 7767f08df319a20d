// Tests templates, restarts and health checks, using real servers and agents.

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/jobs/state/catalog.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/server/permissions.h"
#include "jaco/sim/cluster/jobs/testing/site.h"

namespace jaco::sim {
namespace {

using jobs::testing::JobOf;
using Outage = AgentHost::Outage;

TEST(ServiceScenariosTest, ATemplateReadsKeysOnlyForThoseWhoMayReadAll) {
  Site site;
  jobs::Job job = JobOf("web", 1);
  jobs::Template& one =
      *job.mutable_groups(0)->mutable_tasks(0)->add_templates();
  one.set_destination("local/x");
  one.set_text("{{ key `x` }}");
  for (const char* role : {"shop", "root"}) {
    site.Submit(
        job,
        {.identity = "alice",
         .rights = std::make_shared<server::Permissions>(server::Permissions{
             .granted = server::kRunRawExec, .key_roles = {role}})});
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

TEST(ServiceScenariosTest, ALeadingSlashIsIgnoredUnlessAKeyHasIt) {
  Site site;
  site.SetKey("1", "a");
  site.SetKey("2", "b");
  site.SetKey("3", "/b");
  site.SetKey("4", "c/d");
  site.Run(Seconds(1));
  jobs::Job job = JobOf("web", 1);
  jobs::Template& one =
      *job.mutable_groups(0)->mutable_tasks(0)->add_templates();
  one.set_destination("local/x");
  one.set_text(
      "{{ if print (key `/a`) (key `/b`) (index (ls `/c`) 0).Key | ne `13d` }}"
      "{{ key `missing` }}{{ end }}");
  site.Submit(job);
  site.Run(Seconds(3));
  EXPECT_EQ(site.starts, 1);
}

TEST(ServiceScenariosTest, ARestartLeavesTheCatalogForItsShutdownDelayFirst) {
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

TEST(ServiceScenariosTest, ARestartThatWasAskedForOutlastsItsAgent) {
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

// Returns a job with a three-second shutdown delay and a template that restarts
// its tasks.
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

TEST(ServiceScenariosTest,
     ChangedKeysTakeOneAllocationOfThreeOutOfServiceAtATime) {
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

TEST(ServiceScenariosTest, AnAllocationThatWaitsForItsWaveGetsSignals) {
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

TEST(ServiceScenariosTest, NoTemplateStopsATaskThatLacksAServiceToStartAgain) {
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

TEST(ServiceScenariosTest, ARestartIsCalledOffWhenItsTemplateFailsMeanwhile) {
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

TEST(ServiceScenariosTest,
     AnAllocationIsAsHealthyAfterARestartOfItsAgentAsBefore) {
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

TEST(ServiceScenariosTest,
     DeploymentWithoutDeadlineFailsOnUnhealthyAllocation) {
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

TEST(ServiceScenariosTest, AMovedAllocationThatHasProvedItselfIsNotMovedBack) {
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

}  // namespace
}  // namespace jaco::sim
