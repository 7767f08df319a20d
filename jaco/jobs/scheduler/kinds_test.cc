// Tests system jobs, parent jobs, preferences, preemption and rebalancing.

#include <algorithm>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using testing::JobOf;
using testing::Parsed;
using ::testing::StartsWith;

class KindsTest : public ::testing::Test, public testing::JobRig {
 protected:
  static Job With(Job job, const std::string& fields) {
    job.MergeFrom(Parsed<Job>(fields));
    return job;
  }
  // Adds nodes. Odd-numbered nodes are in rack 1 and the others in rack 0.
  void AddRacks(int first, int last) {
    for (int i = first; i <= last; ++i) {
      Command request = RegisterHostCommand(i);
      SetValue(
          "rack", absl::StrCat(i % 2),
          request.mutable_host_register()->mutable_facts()->mutable_meta());
      Do(request);
    }
  }
  // Rebalances until nothing moves. Returns the number of rounds with a move.
  int Balance() {
    for (int rounds = 0; rounds < 100; ++rounds) {
      const size_t before = tables.allocations().size();
      for (const std::string& id : tables.index().rebalancing) {
        Do("job_evaluate { job_id: '" + id + "' }");
      }
      Settle();
      Obey();
      if (tables.allocations().size() == before) return rounds;
    }
    return -1;
  }
  int InRack(const std::string& job, int rack) const {
    const auto all = tables.AllocationsOf(job);
    return static_cast<int>(
        std::count_if(all.begin(), all.end(), [&](const Allocation* one) {
          return IsLive(*one) &&
                 tables.FindHost(one->host_id())->facts().meta(0).value() ==
                     absl::StrCat(rack);
        }));
  }
  std::string Refusal(const std::string& command) {
    return std::string(Try(Parsed<Command>(command)).status().message());
  }
};

TEST_F(KindsTest, ASystemJobComesToEveryHostAndRollsOverThem) {
  AddHosts(2);
  Job job = With(JobOf("s", 1, "update { max_parallel: 1 }"),
                 "type: JOB_TYPE_SYSTEM");
  Launch(job);
  AddHosts(1);
  Settle();
  EXPECT_EQ(Layout("s"), "h1 h2 h3");
  Obey();
  job.mutable_groups(0)->mutable_tasks(0)->add_args("new");
  Launch(job);
  Launch(job);
  EXPECT_EQ(Layout("s"), "h1* h2 h3");
}

TEST_F(KindsTest, AJobThatRunsAtMostOnceIsNotReplaced) {
  AddHosts(1);
  for (const char* id : {"once", "plain"}) {
    Job job = With(JobOf(id, 1), "type: JOB_TYPE_BATCH");
    if (job.id() == "once")
      SetValue(kAtMostOnceMeta, "true", job.mutable_meta());
    Launch(job);
  }
  AddHosts(1);
  Do("host_purge { host_id: '" + HostId(1) + "' }");
  Settle();
  EXPECT_EQ(tables.AllocationsOf("plain").size(), 2U);
  EXPECT_EQ(tables.AllocationsOf("once").size(), 1U);
  EXPECT_EQ(tables.StatusOf("once"), JobStatus::kDead);
}

TEST_F(KindsTest, ASystemJobLeavesADrainingHostLast) {
  AddHosts(2);
  Launch(JobOf("web", 1));
  Launch(With(JobOf("s", 1), "type: JOB_TYPE_SYSTEM"));
  Do("host_drain { enable: true host_id: '" + HostId(1) + "' }");
  Settle();
  EXPECT_EQ(Layout("s"), "h1 h2");
  Obey();
  Settle();
  EXPECT_EQ(Layout("s"), "h2");
  Obey();
  EXPECT_FALSE(tables.FindHost(HostId(1))->has_drain());
}

TEST_F(KindsTest, ASysbatchJobThatHasEndedDoesNotComeToNewHosts) {
  AddHosts(1);
  Launch(With(JobOf("s", 1), "type: JOB_TYPE_SYSBATCH"));
  Report(*tables.AllocationsOf("s")[0],
         "status: CLIENT_STATUS_COMPLETE succeeded: true");
  AddHosts(1);
  Settle();
  EXPECT_EQ(Layout("s"), "");
  Do("job_evaluate { job_id: 's' }");
  Settle();
  EXPECT_EQ(Layout("s"), "h2");
}

TEST_F(KindsTest, ATimeIsLaunchedOnceAndSkippedForOverlap) {
  const Outcome parent = Register(With(JobOf("p", 1),
                                       "type: JOB_TYPE_BATCH periodic { crons: "
                                       "'@daily' prohibit_overlap: true }"));
  EXPECT_THAT(parent.evaluation_ids(), ElementsAre());
  for (const int64_t time : {2'000'000, 2'000'000, 3'000'000}) {
    Do(absl::StrCat("launch { job_id: 'p' version_index: ",
                    parent.version_index(), " unix_ms: ", time, " }"));
  }
  EXPECT_EQ(tables.FindJob("p")->skipped_unix_ms(), 3'000'000);
  Do("job_force { job_id: 'p' }");
  Do("job_force { job_id: 'p' }");
  EXPECT_THAT(
      tables.ChildrenOf("p"),
      ElementsAre("p/periodic-1000-1", "p/periodic-1000-2", "p/periodic-2000"));
  EXPECT_EQ(tables.index().due.size(), 3);
}

TEST_F(KindsTest, ADispatchKeepsToItsParentsRulesAndItsToken) {
  Register(With(JobOf("p", 1),
                "type: JOB_TYPE_BATCH parameterized { meta_required: 'a' "
                "payload: PAYLOAD_RULE_REQUIRED }"));
  EXPECT_THAT(Refusal("job_dispatch { job_id: 'p' }"),
              StartsWith("Payload is not provided"));
  EXPECT_THAT(Refusal("job_dispatch { job_id: 'p' payload: 'x' }"),
              HasSubstr("required meta keys: [a]"));
  const std::string request =
      "job_dispatch { job_id: 'p' payload: 'x' meta { key: 'a' value: '1' } "
      "idempotency_token: 't' }";
  const std::string child = Do(request).child_id();
  EXPECT_EQ(Do(request).child_id(), child);
  EXPECT_EQ(tables.FindCurrent(child)->job().meta(0).value(), "1");
  EXPECT_EQ(tables.StatusOf("p"), JobStatus::kRunning);
  EXPECT_EQ(tables.StatusOf(child), JobStatus::kPending);
}

TEST_F(KindsTest, AffinitiesSpreadsAndDistinctPropertiesChooseRacks) {
  AddRacks(1, 5);
  Launch(JobOf("a", 4,
               "affinities { weight: -50 condition { left: '${meta.rack}' "
               "operand: '=' right: '1' } }"));
  EXPECT_EQ(Layout("a"), "h2 h4 h2 h4");
  Launch(JobOf("b", 10,
               "spreads { attribute: '${meta.rack}' weight: 50 targets { "
               "value: '0' percent: 70 } }"));
  EXPECT_EQ(InRack("b", 0), 7);
  Launch(JobOf("c", 6, "spreads { attribute: '${meta.rack}' weight: 50 }"));
  EXPECT_EQ(InRack("c", 0), 3);
  Launch(JobOf(
      "d", 3,
      "constraints { left: '${meta.rack}' operand: 'distinct_property' }"));
  EXPECT_EQ(InRack("d", 0), 1);
  EXPECT_EQ(
      (*tables.index().blocked.begin())->unplaced(0).constraints(0).hosts(), 5);
}

TEST_F(KindsTest, BinpackFillsOneHostAfterTheOther) {
  AddHosts(2, /*memory_mb=*/300);
  Do("scheduler_change { config { binpack: true } }");
  Launch(JobOf("a", 4));
  EXPECT_EQ(Layout("a"), "h1 h1 h1 h2");
}

TEST_F(KindsTest, PreemptionTakesTheLowestAndWaitsForItsEnd) {
  AddHosts(1, /*memory_mb=*/300);
  Launch(With(JobOf("low", 1), "priority: 10 type: JOB_TYPE_BATCH"));
  Launch(With(JobOf("mid", 1), "priority: 40"));
  Launch(With(JobOf("near", 1), "priority: 41"));
  Launch(JobOf("top", 3));
  EXPECT_EQ(Layout("top"), "");
  Do("scheduler_change { config { service_preempts: true } }");
  Settle();
  EXPECT_EQ(Layout("top"), "h1* h1*");
  EXPECT_EQ(Newest("low").preempted_by(), Newest("top").id());
  EXPECT_EQ(Layout("near"), "h1");
  Obey();
  EXPECT_EQ(Layout("top"), "h1 h1");
  AddHosts(1);
  Settle();
  EXPECT_EQ(Layout("low"), "h2");
}

TEST_F(KindsTest, AllocationsMoveToANewHostAFewAtATimeIfTheyMay) {
  AddHosts(1);
  Launch(JobOf("a", 6, "rebalance: true migrate { max_parallel: 2 }"));
  Launch(JobOf("b", 2));
  Obey();
  AddHosts(2);
  EXPECT_EQ(Balance(), 2);
  EXPECT_EQ(Layout("a"), "h2 h3 h2 h3 h1 h1");
  EXPECT_EQ(Layout("b"), "h1 h1");
}

TEST_F(KindsTest, NothingMovesBackToWhereItHasFailedOrWasNeverHealthy) {
  AddRacks(2, 2);
  Launch(JobOf(
      "a", 1,
      "rebalance: true reschedule { unlimited: true delay_ns: 1000000000 } "
      "affinities { weight: 9 condition { left: '${meta.rack}' operand: '=' "
      "right: '1' } }"));
  for (const int host : {1, 3}) {
    Obey();
    AddRacks(host, host);
    Do("job_evaluate { job_id: 'a' }");
    Settle();
    Report(*tables.FindAllocation(Newest("a").previous_id()),
           "status: CLIENT_STATUS_COMPLETE");
    ASSERT_EQ(Layout("a"), absl::StrCat("h", host));
    Do(absl::StrCat("host_eligibility { host_id: '", HostId(1), "' }"));
    Report(Newest("a"), host == 1 ? "status: CLIENT_STATUS_FAILED"
                                  : absl::StrCat("overdue_version: ",
                                                 Newest("a").version_index()));
    now_ms += 2000;
    Settle();
    Do(absl::StrCat("host_eligibility { eligible: true host_id: '", HostId(1),
                    "' }"));
    Obey();
    EXPECT_EQ(Balance(), 0);
    EXPECT_EQ(Layout("a"), "h2");
  }
}

TEST_F(KindsTest, AMoveThatIsTakenBackUsesUpNoAttempt) {
  AddRacks(2, 2);
  Launch(JobOf("a", 1,
               "rebalance: true reschedule { attempts: 1 delay_ns: 1000000000 "
               "interval_ns: 1000000000000 } affinities { weight: 9 condition "
               "{ left: '${meta.rack}' operand: '=' right: '1' } }"));
  Obey();
  AddRacks(1, 1);
  Do("job_evaluate { job_id: 'a' }");
  Settle();
  Report(*tables.FindAllocation(Newest("a").previous_id()),
         "status: CLIENT_STATUS_COMPLETE");
  Report(Newest("a"),
         absl::StrCat("overdue_version: ", Newest("a").version_index()));
  Settle();
  Obey();
  ASSERT_EQ(Newest("a").reschedules_size(), 1);
  for (const bool is_replaced : {true, false}) {
    Report(Newest("a"), "status: CLIENT_STATUS_FAILED");
    now_ms += 2000;
    Settle();
    EXPECT_EQ(IsLive(Newest("a")), is_replaced);
  }
}

TEST_F(KindsTest, ASuccessorIsNotMovedForTheOneThatItFollows) {
  AddHosts(1);
  Job job = JobOf("a", 1,
                  "rebalance: true constraints { operand: 'distinct_hosts' }");
  Launch(job);
  job.mutable_groups(0)->mutable_tasks(0)->add_args("new");
  Launch(job);
  Launch(job);
  EXPECT_EQ(tables.allocations().size(), 2);
}

TEST_F(KindsTest, AnAllocationLeavesAHostThatNoLongerMeetsItsConstraints) {
  AddRacks(1, 3);
  Launch(JobOf("a", 1,
               "rebalance: true constraints { left: '${meta.rack}' operand: "
               "'=' right: '1' }"));
  Obey();
  Do(RegisterHostCommand(1));
  Balance();
  EXPECT_EQ(Layout("a"), "h3");
}

TEST(RebalanceTest, AlwaysTerminates) {
  struct Rig : KindsTest {
    void TestBody() override {}
    int Run(Prng prng) {
      AddRacks(1, 2);
      for (int i = 0; i < 6; ++i) {
        const auto count = static_cast<uint32_t>(prng.Between(1, 4));
        const uint64_t max_parallel = prng.Below(3);
        Launch(JobOf(
            absl::StrCat("j", i), count,
            absl::StrCat(
                "rebalance: true migrate { max_parallel: ", max_parallel, " } ",
                prng.Chance(1, 3)
                    ? "spreads { attribute: '${meta.rack}' weight: 9 }"
                    : "")));
      }
      Obey();
      AddRacks(3, static_cast<int>(prng.Between(3, 8)));
      return Balance();
    }
  };
  for (uint64_t seed = 0; seed < 100; ++seed)
    EXPECT_GT(Rig().Run(Prng(seed)), 0) << seed;
}

}  // namespace
}  // namespace jaco::jobs
