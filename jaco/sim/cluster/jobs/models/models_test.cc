// Tests that each reference model accepts the right result and rejects a wrong
// one.

#include <boost/json/value.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/cron.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/model/validate.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/sim/cluster/jobs/files/cron_model.h"
#include "jaco/sim/cluster/jobs/files/invalid_jobs.h"
#include "jaco/sim/cluster/jobs/files/job_document.h"
#include "jaco/sim/cluster/jobs/files/job_features.h"
#include "jaco/sim/cluster/jobs/files/job_text.h"
#include "jaco/sim/cluster/jobs/http/dry_run_model.h"
#include "jaco/sim/cluster/jobs/http/job_requests.h"
#include "jaco/sim/cluster/jobs/job_rules.h"
#include "jaco/sim/cluster/jobs/launch_rules.h"
#include "jaco/sim/cluster/jobs/models/command_model.h"
#include "jaco/sim/cluster/jobs/models/garbage_model.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"
#include "jaco/sim/cluster/jobs/models/object_models.h"
#include "jaco/sim/cluster/jobs/models/placement_model.h"
#include "jaco/sim/cluster/jobs/models/plan_model.h"
#include "jaco/sim/cluster/jobs/models/timer_model.h"
#include "jaco/sim/cluster/jobs/random_jobs.h"
#include "jaco/sim/cluster/run/simulation.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {
namespace {

// Keeps the state before and after each command.
class JobModelsTest : public ::testing::Test {
 protected:
  JobModelsTest() {
    for (jobs::testing::JobRig* rig : {&before_, &after_}) {
      rig->AddHosts(2);
      rig->Register(
          jobs::testing::JobOf("a", 2,
                               "update { max_parallel: 1 healthy_deadline_ns: "
                               "1 progress_deadline_ns: 5000000000 }"));
    }
  }

  void Place() {
    before_.Settle();
    after_.Settle();
  }

  JobEntry Apply(const std::string& text) {
    const jobs::Outcome outcome = after_.Do(text);
    return {.before = before_.tables,
            .after = after_.tables,
            .command = jobs::testing::Parsed<jobs::Command>(text),
            .index = outcome.index(),
            .unix_ms = after_.now_ms,
            .outcome = outcome};
  }

  const jobs::Deployment& deployment() const {
    return before_.tables.deployments().begin()->second;
  }

  jobs::testing::JobRig before_;
  jobs::testing::JobRig after_;
};

TEST_F(JobModelsTest, Command) {
  JobEntry entry = Apply("job_stop { job_id: 'a' }");
  EXPECT_EQ(CheckCommand(entry), "");
  entry.command.mutable_job_stop()->set_purge(true);
  EXPECT_EQ(CheckCommand(entry), "the job still exists");
}

TEST_F(JobModelsTest, Node) {
  JobEntry entry = Apply("host_eligibility { host_id: '" +
                         jobs::testing::JobRig::HostId(1) + "' }");
  EXPECT_EQ(CheckNodeChanges(entry), "");
  entry.command.mutable_host_eligibility()->set_eligible(true);
  EXPECT_NE(CheckNodeChanges(entry), "");
}

TEST_F(JobModelsTest, Allocation) {
  Place();
  JobEntry entry =
      Apply("allocation_stop { id: '" + before_.Newest("a").id() + "' }");
  EXPECT_EQ(CheckAllocationChanges(entry), "");
  entry.command.mutable_allocation_stop()->set_no_shutdown_delay(true);
  EXPECT_NE(CheckAllocationChanges(entry), "");
  entry.command.mutable_allocation_stop()->set_id("other");
  EXPECT_NE(CheckAllocationChanges(entry), "");
}

TEST_F(JobModelsTest, Deployment) {
  JobEntry entry = Apply("deployment_change { pause: true id: '" +
                         deployment().id() + "' }");
  EXPECT_EQ(CheckDeploymentChanges(entry), "");
  entry.command.mutable_deployment_change()->set_pause(false);
  EXPECT_NE(CheckDeploymentChanges(entry), "");
}

TEST_F(JobModelsTest, Evaluation) {
  Place();
  const JobEntry entry = Apply("host_evaluate { host_id: '" +
                               jobs::testing::JobRig::HostId(1) + "' }");
  EXPECT_EQ(CheckEvaluationChanges(entry), "");
  after_.tables.Remove(**after_.tables.index().due.begin());
  EXPECT_THAT(CheckEvaluationChanges(entry),
              ::testing::HasSubstr("no evaluation for node-update"));
}

TEST_F(JobModelsTest, JobRecord) {
  JobEntry entry = Apply("job_stable { job_id: 'a' stable: true }");
  EXPECT_EQ(CheckJobRecordChanges(entry), "");
  ++entry.index;
  EXPECT_NE(CheckJobRecordChanges(entry), "");
}

TEST_F(JobModelsTest, Tag) {
  JobEntry entry = Apply("job_tag { job_id: 'a' name: 'gold' }");
  EXPECT_EQ(CheckCommand(entry) + CheckJobRecordChanges(entry), "");
  entry.command.mutable_job_tag()->set_remove(true);
  EXPECT_NE(CheckCommand(entry), "");
  EXPECT_NE(CheckJobRecordChanges(entry), "");
}

TEST_F(JobModelsTest, NodeMeta) {
  JobEntry entry =
      Apply("host_meta { overrides { key: 'a' value: '' } host_id: '" +
            jobs::testing::JobRig::HostId(1) + "' }");
  EXPECT_EQ(CheckNodeChanges(entry), "");
  entry.command.mutable_host_meta()->mutable_overrides(0)->clear_value();
  EXPECT_NE(CheckNodeChanges(entry), "");
}

TEST_F(JobModelsTest, ModifyIndex) {
  Findings findings;
  JobRules rules(findings, /*clocks_are_right=*/true);
  after_.rows.rows().TakeEdits();
  const uint64_t index = Apply("job_stop { job_id: 'a' }").index;
  const auto changes =
      ReadJobChanges(after_.tables, after_.rows.rows().changes());
  rules.CheckIndexes(index, changes);
  EXPECT_FALSE(findings.first().has_value());
  rules.CheckIndexes(index + 1, changes);
  EXPECT_TRUE(findings.first().has_value());
}

TEST_F(JobModelsTest, MissedLaunchesAreMadeUpOnce) {
  jobs::Job job = jobs::testing::JobOf("p", 1);
  job.set_type(jobs::JOB_TYPE_BATCH);
  job.mutable_periodic()->add_crons("*/5 * * * * * *");
  before_.Register(job);
  const auto launch =
      jobs::testing::Parsed<jobs::Launch>("job_id: 'p' unix_ms: 1005000");
  EXPECT_NE(CheckProposedLaunch(before_.tables, launch, 1'004'999), "");
  EXPECT_EQ(CheckProposedLaunch(before_.tables, launch, 1'009'999), "");
  EXPECT_NE(CheckProposedLaunch(before_.tables, launch, 1'010'000), "");
}

TEST_F(JobModelsTest, PlanOrderAndReasons) {
  jobs::Job job = jobs::testing::JobOf("b", 1);
  job.mutable_groups(0)->set_disk_mb(5000);
  before_.Register(job);
  const auto& due = before_.tables.index().due;
  jobs::Plans plans = before_.PlanFor(**due.rbegin()).plans();
  EXPECT_THAT(CheckPlans(before_.tables, plans, 0),
              ::testing::HasSubstr("more urgent"));
  before_.Do(before_.PlanFor(**due.begin()));
  EXPECT_EQ(CheckPlans(before_.tables, plans, 0), "");
  plans.mutable_plans(0)->mutable_unplaced(0)->mutable_exhausted(0)->set_name(
      "cpu");
  EXPECT_THAT(CheckPlans(before_.tables, plans, 0),
              ::testing::HasSubstr("wrong reasons"));
}

TEST_F(JobModelsTest, DryRun) {
  const jobs::JobVersion& current = *before_.tables.FindCurrent("a");
  jobs::Job job = current.job();
  job.set_priority(60);
  const boost::json::value response = {
      {"JobModifyIndex", current.index()},
      {"NextPeriodicLaunch", nullptr},
      {"Warnings", R"("mbits" has no effect)"},
      {"Diff", jobs::JobDiff(&current.job(), &job)}};
  EXPECT_THAT(CheckDryRun(before_.tables, job, response),
              ::testing::HasSubstr(R"("Place":2)"));
  job.set_name("other");
  EXPECT_EQ(CheckDryRun(before_.tables, job, response),
            "the diff is wrong about Name = a");
  EXPECT_NE(CheckJobWarnings({}, response), "");
}

TEST_F(JobModelsTest, Plan) {
  jobs::Plans plans =
      before_.PlanFor(**before_.tables.index().due.begin()).plans();
  EXPECT_EQ(CheckPlans(before_.tables, plans, 0), "");
  auto& placements = *plans.mutable_plans(0)->mutable_placements();
  placements[1].set_host_id(placements[0].host_id());
  EXPECT_THAT(CheckPlans(before_.tables, plans, 0),
              ::testing::HasSubstr("ranks higher"));
  placements.RemoveLast();
  EXPECT_THAT(CheckPlans(before_.tables, plans, 0),
              ::testing::HasSubstr("is not placed"));
}

TEST_F(JobModelsTest, UnscheduledWork) {
  Place();
  EXPECT_EQ(
      FindUnscheduledWork(after_.tables, PlacementModel(after_.tables), "a"),
      "");
  after_.tables.Remove(after_.Newest("a"));
  EXPECT_NE(
      FindUnscheduledWork(after_.tables, PlacementModel(after_.tables), "a"),
      "");
}

TEST_F(JobModelsTest, EarlyDeadline) {
  TimerModel timers(0, /*clocks_are_right=*/true);
  EXPECT_EQ(timers.OnEntry(Apply("garbage {}"), Instant(), Instant()), "");
  const JobEntry stall = Apply(absl::StrCat(
      "expiries { stalls { group: 'g' deployment_id: '", deployment().id(),
      "' progress_index: ", deployment().create_index(), " } }"));
  EXPECT_EQ(
      TimerModel(timers).OnEntry(stall, Instant(), Instant() + Seconds(5)), "");
  EXPECT_NE(timers.OnEntry(stall, Instant(), Instant() + Seconds(4)), "");
}

TEST_F(JobModelsTest, LateDeadline) {
  TimerModel timers(0, /*clocks_are_right=*/true);
  for (int second = 0; second <= 9; ++second) {
    const Instant now = Instant() + Seconds(second);
    EXPECT_EQ(timers.OnEntry(Apply("garbage {}"), now, now).empty(),
              second < 9);
  }
}

TEST_F(JobModelsTest, EarlyGarbage) {
  const std::string id = jobs::testing::JobRig::HostId(1);
  before_.Do(Apply("expiries { silent_hosts: '" + id + "' }").command);
  JobEntry entry = Apply("garbage { hosts: '" + id + "' }");
  GarbageModel garbage({Seconds(1), Seconds(1), Seconds(1)});
  const jobs::Garbage& listed = entry.command.garbage();
  EXPECT_NE(garbage.CheckProposal(before_.tables, listed, entry.unix_ms), "");
  entry.unix_ms += 1001;
  EXPECT_EQ(garbage.CheckProposal(before_.tables, listed, entry.unix_ms), "");
  EXPECT_EQ(garbage.CheckRemovals(entry), "");
  before_.Do("expiries { silent_hosts: '" + jobs::testing::JobRig::HostId(2) +
             "' }");
  EXPECT_THAT(garbage.CheckProposal(before_.tables, listed, entry.unix_ms),
              ::testing::HasSubstr("is not garbage-collected"));
  entry.command.clear_garbage();
  EXPECT_NE(garbage.CheckRemovals(entry), "");
}

TEST(GeneratedJobFilesTest, MeanWhatTheGeneratorMeant) {
  for (uint64_t seed = 0; seed < 120; ++seed) {
    Prng prng(seed);
    jobs::Job job = seed % 8 == 0
                        ? DrawDraftJob(prng)
                        : DrawFileJob(DrawJobId(prng), true, seed, prng);
    for (uint64_t i = 0; i < seed % 8 * 3; ++i)
      VaryFileJob(job, true, seed, prng);
    ASSERT_THAT(jobs::ValidationErrorsOf(job), ::testing::IsEmpty());
    const JobSetting document = DrawJobDocument(job, prng);
    const JobText text = seed % 3 == 0 ? JobText{WriteJobYaml(document, prng)}
                                       : WriteJobHcl(document, prng);
    jobs::JobVariables variables;
    if (!text.variables.empty())
      variables.files.push_back({"variables", text.variables});
    const auto read = jobs::ReadJobFile("job", text.source, variables);
    ASSERT_TRUE(read.ok()) << read.status() << text.source;
    ASSERT_EQ(FieldDifferences(job, read->job), "") << text.source;
    ASSERT_EQ(FieldDifferences(
                  job, jobs::JobFromJson(jobs::JobToJson(job)).value().job),
              "");
    VaryFileJob(job, true, seed, prng);
    const std::string change = FieldDifferences(read->job, job);
    EXPECT_EQ(jobs::JobDiff(&read->job, &job).at("Type") == "None",
              change.empty())
        << change;
  }
}

TEST(GeneratedJobFilesTest, InvalidOnesAreRefusedForTheirReason) {
  for (size_t i = 0; i < InvalidJobCount(); ++i) {
    const InvalidJob invalid = InvalidJobAt(i);
    jobs::JobVariables variables;
    if (!invalid.text.variables.empty())
      variables.files.push_back({"variables", invalid.text.variables});
    const auto read =
        jobs::ReadJobFile("input.hcl", invalid.text.source, variables);
    EXPECT_THAT(read.ok()
                    ? absl::StrJoin(jobs::ValidationErrorsOf(read->job), " ")
                    : std::string(read.status().message()),
                ::testing::HasSubstr(invalid.reason));
  }
}

TEST(CronModelTest, AgreesWithTheServersAcrossClockChanges) {
  constexpr int64_t kNow = 1'700'000'000;
  for (uint64_t seed = 0; seed < 1000; ++seed) {
    Prng prng(seed);
    const CronModel cron(prng);
    const auto offset = [seed](int64_t time) {
      return (time >= kNow + 10'000) == (seed % 2 == 0) ? 7200 : 3600;
    };
    const std::optional<int64_t> next = cron.Next(kNow, offset);
    if (!next.has_value()) continue;
    jobs::Periodic periodic;
    periodic.add_crons(cron.expression());
    periodic.set_time_zone("zone");
    ASSERT_EQ(jobs::NextMatch(periodic, kNow * 1000,
                              [&](absl::string_view, absl::Time time) {
                                return offset(absl::ToUnixSeconds(time));
                              }),
              *next * 1000)
        << cron.expression();
  }
}

TEST(JobFileWorldTest, Passes) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    SwarmOptions options;
    options.hosts = 3;
    options.job_files = true;
    options.client_pause = Seconds(3);
    options.fault_time = Seconds(15);
    const RunResult result = sim::Run(seed, options, /*trace=*/nullptr);
    EXPECT_FALSE(result.violation.has_value()) << result.violation->detail;
  }
}

TEST(JobResponsesTest, AWrongMemberIsNamed) {
  const boost::json::value actual = {{"A", 1}, {"B", 2}, {"C", 3}};
  EXPECT_EQ(MissingMember({{"A", 1}, {"B", 2}}, actual), "");
  EXPECT_EQ(MissingMember({{"A", 1}, {"B", 3}}, actual),
            ".B is 2 instead of 3");
}

}  // namespace

}  // namespace jaco::sim
