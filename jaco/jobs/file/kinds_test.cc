#include <boost/json/value.hpp>
#include <string>

#include "absl/strings/match.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/file/testing/reading.h"

namespace jaco::jobs {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

std::string OfType(absl::string_view type, absl::string_view text) {
  return InJob(absl::StrCat(text, "\ntype = \"", type, "\""));
}

TEST(KindsTest, DefaultsOfASystemJob) {
  EXPECT_THAT(
      Read(OfType("system", "group g {}")),
      EndsWith(
          "restart { attempts: 2 interval_ns: 1800000000000 delay_ns: "
          "15000000000 } reschedule { delay_ns: 30000000000 delay_function: "
          "DELAY_FUNCTION_EXPONENTIAL max_delay_ns: 3600000000000 unlimited: "
          "true } update { max_parallel: 1 min_healthy_time_ns: 10000000000 } "
          "}"));
}

TEST(KindsTest, ASystemJobHasDeploymentsIfItHasAnUpdateBlock) {
  for (const std::string key :
       {"", "max_parallel = 2", "auto_revert = true",
        "health_check = \"manual\"", "healthy_deadline = \"5m\"",
        "progress_deadline = \"1h\""}) {
    EXPECT_THAT(Read(OfType("system", "group g { update { " + key + " } }")),
                HasSubstr("healthy_deadline_ns: 300000000000"));
    EXPECT_THAT(Read(OfType("system", "update { " + key + " }\ngroup g {}")),
                HasSubstr("healthy_deadline_ns: 300000000000"));
  }
}

TEST(KindsTest, ASystemJobCanRollWithoutDeployments) {
  for (const std::string key : {"healthy_deadline = \"0s\"", "max_parallel = 0",
                                "min_healthy_time = \"5m\""}) {
    const std::string job =
        Read(OfType("system", "group g { update { " + key + " } }"));
    EXPECT_THAT(job, HasSubstr("min_healthy_time_ns"));
    EXPECT_THAT(job, ::testing::Not(HasSubstr("deadline")));
  }
  // The API returns such a job in this form.
  EXPECT_EQ(Read(R"({"ID": "j", "Type": "system", "TaskGroups": [{"Name": "g",
    "Update": {"MaxParallel": 1, "HealthyDeadline": 0}}]})"),
            Read(OfType("system", "group g {}")));
}

TEST(KindsTest, DefaultsOfASysbatchJob) {
  EXPECT_THAT(Read(OfType("sysbatch", "group g {}")),
              EndsWith("restart { attempts: 3 interval_ns: 86400000000000 "
                       "delay_ns: 15000000000 } reschedule { } }"));
}

TEST(KindsTest, JsonOfASystemJobMayHaveNomadsDefaults) {
  EXPECT_EQ(Read(R"({"ID": "j", "Type": "system", "TaskGroups": [{"Name": "g",
    "ReschedulePolicy": {"Attempts": 0, "DelayFunction": "", "Unlimited": false},
    "Update": {"MinHealthyTime": 10000000000, "Canary": 0}}]})"),
            Read(OfType("system", "update {}\ngroup g {}")));
}

TEST(KindsTest, Parents) {
  EXPECT_THAT(
      Read(InJob(R"(periodic = {
      crons = ["@daily", "0 12 * * *"], time_zone = "Europe/Oslo"
      prohibit_overlap = true, enabled = false
    }
    parameterized = { payload = "required", meta_required = ["b", "a", "b"] })")),
      EndsWith(
          R"(periodic { crons: "@daily" crons: "0 12 * * *" )"
          R"(time_zone: "Europe/Oslo" prohibit_overlap: true disabled: true } )"
          R"(parameterized { payload: PAYLOAD_RULE_REQUIRED )"
          R"(meta_required: "a" meta_required: "b" })"));
  EXPECT_TRUE(JobOf(R"({"ParameterizedJob": {}})").has_parameterized());
  EXPECT_THAT(Read(InTask("dispatch_payload { file = \"in\" }")),
              HasSubstr("payload_file: \"in\""));
}

TEST(KindsTest, AChildIsWrittenButNotRead) {
  Job child = JobOf(InTask(""));
  child.set_parent_id("p");
  child.set_payload("\xff");
  child.set_dispatched(true);
  child.set_idempotency_token("t");
  const boost::json::object json = JobToJson(child);
  EXPECT_EQ(json.at("ParentID"), "p");
  EXPECT_EQ(json.at("Payload"), "/w==");
  EXPECT_EQ(json.at("Dispatched"), true);
  EXPECT_EQ(json.at("DispatchIdempotencyToken"), "t");
  EXPECT_EQ(JobFromJson(json).status().message(),
            "Job.ParentID: job can't be submitted with 'ParentID' set");
}

TEST(KindsTest, Rebalance) {
  const auto moves = [](const char* text) {
    return absl::StrContains(Read(InJob(text)), "rebalance: true");
  };
  EXPECT_FALSE(moves("group g {}"));
  EXPECT_TRUE(moves("migrate { rebalance = true }\ngroup g {}"));
  EXPECT_TRUE(moves("group g { meta { rebalance = true } }"));
  EXPECT_FALSE(moves(
      "meta { rebalance = true }\ngroup g { meta { rebalance = false } }"));
}

TEST(KindsTest, EqualMeaningGivesEqualBytes) {
  for (const auto& [one, other] : Cases{
           {"periodic = { cron = \"@daily\", time_zone = \"UTC\" }",
            "periodic { crons = [\"@daily\"] }"},
           {"constraint { distinct_property = \"a\" }",
            "constraint = { attribute = \"a\", operator = "
            "\"distinct_property\", value = 1 }"},
           {"constraint { semver = \"> 1\" }",
            "constraint = { operator = \"semver\", value = \"> 1\" }"},
           {"affinity { operator = \"is\" }", "affinity { weight = 50 }"},
       }) {
    EXPECT_EQ(Read(InJob(one)), Read(InJob(other))) << one;
  }
}

TEST(KindsTest, SystemJobsHaveCanariesAndDeviceAffinities) {
  const std::string job = Read(InJob(R"(
    type = "system"
    update { canary = 30 }
    task t {
      resources {
        device "nvidia/gpu" {
          affinity = { attribute = "${device.model}", value = "T4" }
        }
      }
    })"));
  for (const char* part :
       {"canaries: 30", "healthy_deadline_ns", "${device.model}",
        "name: \"nvidia/gpu\" count: 1 affinities"}) {
    EXPECT_THAT(job, HasSubstr(part));
  }
}

TEST(KindsTest, RefusesByNameAndLine) {
  for (const auto& [file, wanted] : Cases{
           {OfType("system", "migrate {}"),
            "Job type \"system\" does not allow migrate"},
           {OfType("system", "reschedule {}"),
            "Job type \"system\" does not allow resch"},
           {OfType("system", "spread {}"),
            "Job type \"system\" does not allow spread"},
           {OfType("system", "task t { affinity {} }"),
            "Job type \"system\" does not allow aff"},
           {OfType("sysbatch", "update {}"),
            "Job type \"sysbatch\" does not allow update"},
           {"type: batch\nupdate: {canary: 1}",
            "Job type \"batch\" does not allow update"},
           {"type: system\nreschedule: {attempts: 1}",
            "Job type \"system\" does not"},
           {InJob("periodic = { cron = \"a\", crons = [\"b\"] }"),
            "Only cron or crons"},
           {InJob("parameterized { payload = \"no\" }"),
            "payload \"no\" is unknown"},
           {InJob("affinity { weight = -101 }"),
            "weight takes a whole number from -100"},
           {InJob("affinity { operator = \"distinct_hosts\" }"),
            "distinct_hosts is only allowed in a constraint"},
           {InTask("constraint { distinct_property = \"a\" }"),
            "distinct_property is only allowed in a job"},
       }) {
    EXPECT_THAT(ErrorOf(file), StartsWith("f:2: " + wanted)) << file;
  }
}

TEST(KindsTest, KeysWithoutEffectGetAWarning) {
  EXPECT_THAT(WarningsOf(OfType("sysbatch", "affinity {}")),
              ElementsAre("f:2: affinity has no effect in a sysbatch job"));
  EXPECT_THAT(WarningsOf(OfType("batch", "meta { rebalance = true }")),
              ElementsAre(StartsWith("f:2: rebalance moves only")));
}

}  // namespace
}  // namespace jaco::jobs
