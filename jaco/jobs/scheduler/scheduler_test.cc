#include "jaco/jobs/scheduler/scheduler.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/scheduler/reschedule.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

using ::testing::ElementsAre;
using testing::JobOf;
using testing::Parsed;

constexpr char kOneAtATime[] =
    "update { max_parallel: 1 } migrate { max_parallel: 1 } ";

class SchedulerTest : public ::testing::Test, public testing::JobRig {
 protected:
  static Job Changed(Job job) {
    job.mutable_groups(0)->mutable_tasks(0)->add_args("new");
    return job;
  }
  std::string Reason() const {
    const EvaluationQueue& blocked = tables.index().blocked;
    return blocked.empty() ? "none"
                           : (*blocked.begin())->unplaced(0).ShortDebugString();
  }
  void Drain(int host, int64_t deadline_ns = 0) {
    Do(absl::StrCat("host_drain { enable: true host_id: '", HostId(host),
                    "' deadline_ns: ", deadline_ns, " }"));
    Settle();
  }
  // Starts an update in which the first of two allocations has stopped to make
  // way for the new version. Returns the old job.
  Job BeginUpdate() {
    AddHosts(2);
    Job job = JobOf("a", 2, kOneAtATime);
    Launch(job);
    Obey();
    Launch(Changed(job));
    Report(*tables.AllocationsIn("a", "g", 0)[0],
           "status: CLIENT_STATUS_COMPLETE");
    return job;
  }
};

TEST_F(SchedulerTest, SpreadsAGroupFirstAndThenTheLoad) {
  AddHosts(3);
  Launch(JobOf("a", 4));
  EXPECT_EQ(Layout("a"), "h1 h2 h3 h1");
  Launch(JobOf("b", 3));
  EXPECT_EQ(Layout("b"), "h2 h3 h1");
}

TEST_F(SchedulerTest, SpreadsWithoutRegardToAllocationsThatAreStopping) {
  AddHosts(1);
  Launch(JobOf("a", 2));
  AddHosts(1);
  Do("job_stop { job_id: 'a' }");
  Settle();
  Launch(JobOf("a", 2));
  EXPECT_EQ(Layout("a"), "h2* h1*");
}

TEST_F(SchedulerTest, PlansOfOneRoundKnowOfEachOther) {
  AddHosts(2, /*memory_mb=*/100);
  for (const char* id : {"a", "b", "c"}) Register(JobOf(id, 1));
  Round round(tables, 1, 256);
  EXPECT_EQ(Schedule("a", {}, &round).placements(0).host_id(), HostId(1));
  EXPECT_EQ(Schedule("b", {}, &round).placements(0).host_id(), HostId(2));
  EXPECT_EQ(Schedule("c", {}, &round).unplaced(0).exhausted(0).hosts(), 2);
}

TEST_F(SchedulerTest, LooksAtNoMoreHostsThanItNeeds) {
  AddHosts(500);
  Register(JobOf("a", 3));
  Round round(tables, 1, 256);
  EXPECT_EQ(Schedule("a", {}, &round).placements_size(), 3);
  EXPECT_EQ(round.effort(), 3);
}

TEST_F(SchedulerTest, ALargeJobComesInPieces) {
  AddHosts(2);
  const std::string id = Register(JobOf("a", 5)).evaluation_ids(0);
  Do(PlanFor(*tables.FindEvaluation(id), /*changes=*/3));
  EXPECT_EQ(Layout("a"), "h1 h2 h1");
  EXPECT_TRUE(IsOpen(*tables.FindEvaluation(id)));
  Settle();
  EXPECT_EQ(Layout("a"), "h1 h2 h1 h2 h1");
}

TEST_F(SchedulerTest, ReportsExhaustedResourcesAndResumesWithCapacity) {
  AddHosts(2, /*memory_mb=*/150);
  Launch(JobOf("a", 3));
  EXPECT_EQ(Reason(),
            "group: \"g\" count: 1 hosts: 2 evaluated: 2 datacenters { name: "
            "\"dc1\" hosts: 2 } exhausted { name: \"memory\" hosts: 2 }");
  AddHosts(1);
  Settle();
  EXPECT_EQ(Layout("a"), "h1 h2 h3");
  EXPECT_EQ(Reason(), "none");
}

TEST_F(SchedulerTest, NamesConstraintsDatacentersAndPorts) {
  AddHosts(2);
  Launch(JobOf("a", 1,
               "constraints { left: '${meta.x}' operand: '=' right: 'y' }"));
  EXPECT_THAT(Reason(), ::testing::HasSubstr("\"${meta.x} = y\" hosts: 2"));
  Job job = JobOf("a", 1);
  job.set_datacenters(0, "dc9");
  Launch(job);
  EXPECT_THAT(Reason(), ::testing::EndsWith("datacenters { name: \"dc9\" }"));
  Launch(JobOf("a", 3, "ports { label: 'http' number: 80 }"));
  EXPECT_THAT(Reason(), ::testing::HasSubstr("port collision http=80"));
  Launch(JobOf("a", 3, "constraints { operand: 'distinct_hosts' }"));
  EXPECT_THAT(Reason(), ::testing::HasSubstr("\"distinct_hosts\" hosts: 2"));
}

TEST_F(SchedulerTest, ReasonsStaySmallWhateverTheJob) {
  AddHosts(1);
  Job job = JobOf("a", 1);
  for (int i = 0; i < 63; ++i) {
    job.add_datacenters(absl::StrCat(i, std::string(120, 'd')));
  }
  for (int i = 1; i < 256; ++i) {
    *job.add_groups() = job.groups(0);
    job.mutable_groups(i)->set_name(absl::StrCat("g", i));
  }
  *job.add_constraints() = Parsed<Constraint>("left: 'a' operand: '='");
  for (int i = 0; i < 20'000; ++i)
    *job.mutable_constraints(0)->mutable_right() += "€";
  Launch(job);
  const Evaluation& blocked = **tables.index().blocked.begin();
  EXPECT_EQ(blocked.unplaced_size(), 256);
  EXPECT_LT(blocked.ByteSizeLong(), 100 << 10);
  EXPECT_TRUE(Evaluation().ParseFromString(blocked.SerializeAsString()));
}

TEST_F(SchedulerTest, ACountChangesInPlaceAndTheHighestGoFirst) {
  AddHosts(3);
  Launch(JobOf("a", 3));
  const std::string first = Newest("a").id();
  Launch(JobOf("a", 1));
  EXPECT_EQ(Layout("a"), "h1");
  EXPECT_EQ(Newest("a").id(), first);
  EXPECT_EQ(tables.VersionOf(Newest("a")).number(), 1);
}

TEST_F(SchedulerTest, AnUpdateRollsOnFullHostsWithTheirOwnPorts) {
  AddHosts(2, /*memory_mb=*/100);
  const Job job = JobOf(
      "a", 2, absl::StrCat(kOneAtATime, "ports { label: 'p' number: 80 }"));
  Launch(job);
  Obey();
  Launch(Changed(job));
  EXPECT_EQ(Layout("a"), "h1* h2");
  Obey();
  Settle();
  EXPECT_EQ(Layout("a"), "h1 h2*");
}

TEST_F(SchedulerTest, AVersionThatFailsGetsNoFurther) {
  const Job job = BeginUpdate();
  Report(Newest("a"), "status: CLIENT_STATUS_FAILED");
  Settle();
  EXPECT_EQ(Layout("a"), "h2");
  Drain(2);
  EXPECT_EQ(Layout("a"), "h2");
  Do(absl::StrCat("host_drain { host_id: '", HostId(2), "' }"));
  Launch(job);
  EXPECT_EQ(Layout("a"), "h1 h2");
}

TEST_F(SchedulerTest, ADrainOfTheNewAllocationDoesNotHurryAnUpdate) {
  BeginUpdate();
  Report(Newest("a"), "status: CLIENT_STATUS_RUNNING");
  Drain(1);
  // The new allocation moves, and the old one on h2 is not replaced.
  EXPECT_EQ(Layout("a"), "h2* h2");
}

TEST_F(SchedulerTest, ADrainCountsAnUnhealthyAllocationAndItsReplacementOnce) {
  AddHosts(1);
  Launch(JobOf("a", 3, "migrate { max_parallel: 2 }"));
  Obey();
  Report(Newest("a"), "status: CLIENT_STATUS_RUNNING");
  AddHosts(1);
  Drain(1);
  EXPECT_EQ(Layout("a"), "h2* h2* h1");
}

TEST_F(SchedulerTest, NoRescheduleWaitsForAClockThatWasAhead) {
  AddHosts(1);
  Launch(JobOf("a", 2, "reschedule { unlimited: true delay_ns: 5000000000 }"));
  for (const uint32_t slot : {0, 1}) {
    now_ms += 1'000;
    Report(Newest("a", slot), "status: CLIENT_STATUS_FAILED");
  }
  Round round(tables, 1, 256);
  const Plan plan = Schedule(
      "a", {.now_unix_ms = 1, .waited_until_unix_ms = now_ms + 4'000}, &round);
  EXPECT_EQ(plan.placements_size(), 2);
}

TEST_F(SchedulerTest, AClockThatIsALittleBehindSkipsNoDelay) {
  AddHosts(1);
  Launch(JobOf("a", 1, "reschedule { unlimited: true delay_ns: 1000000000 }"));
  Report(Newest("a"), "status: CLIENT_STATUS_FAILED");
  now_ms -= 2'000;
  Settle();
  EXPECT_EQ(Layout("a"), "");
}

TEST_F(SchedulerTest, AHostWithoutDriversKeepsAllocationsThatChangeInPlace) {
  AddHosts(2);
  Launch(JobOf("a", 2));
  Command request = RegisterHostCommand(1);
  WithdrawDrivers(request.mutable_host_register()->mutable_facts());
  Do(request);
  EXPECT_EQ(tables.FindHost(HostId(1))->events().rbegin()->subsystem(),
            "Driver");
  Launch(JobOf("a", 3));
  EXPECT_EQ(Layout("a"), "h1 h2 h2");
}

TEST_F(SchedulerTest, AFailureIsRescheduledLaterElsewhereAndOnlySoOften) {
  AddHosts(2);
  Launch(JobOf("a", 1,
               "reschedule { attempts: 1 interval_ns: 3600000000000 "
               "delay_ns: 5000000000 }"));
  Report(Newest("a"), "status: CLIENT_STATUS_FAILED");
  Settle();
  EXPECT_EQ(Layout("a"), "");
  EXPECT_EQ(tables.StatusOf("a"), JobStatus::kPending);
  now_ms += 5'000;
  Settle();
  EXPECT_EQ(Layout("a"), "h2");
  Report(Newest("a"), "status: CLIENT_STATUS_FAILED");
  now_ms += 5'000;
  Settle();
  EXPECT_EQ(tables.StatusOf("a"), JobStatus::kDead);
}

TEST_F(SchedulerTest, ADrainStopsNothingThatHasNowhereToGoUntilItsDeadline) {
  AddHosts(1);
  Launch(JobOf("a", 2, kOneAtATime));
  Obey();
  Drain(1);
  EXPECT_EQ(Layout("a"), "h1 h1");
  AddHosts(1, /*memory_mb=*/100);
  Settle();
  EXPECT_EQ(Layout("a"), "h2* h1");
  Drain(1, /*deadline_ns=*/-1);
  EXPECT_EQ(Layout("a"), "h2*");
  EXPECT_TRUE(tables.FindHost(HostId(1))->has_drain());
  Obey();
  EXPECT_EQ(tables.FindHost(HostId(1))->last_drain().status(), "complete");
}

TEST_F(SchedulerTest, ADryRunCountsTheWholeUpdateAndChangesNothing) {
  AddHosts(2, /*memory_mb=*/100);
  Launch(JobOf("a", 2, kOneAtATime));
  Obey();
  const fsm::Digest before = rows.rows().digest();
  const DryRunResult dry_run =
      DryRun(tables, Changed(JobOf("a", 3, kOneAtATime)), now_ms);
  EXPECT_EQ(dry_run.groups.at("g").destructive, 2);
  EXPECT_EQ(dry_run.groups.at("g").place, 1);
  EXPECT_EQ(dry_run.unplaced.at(0).count(), 1);
  EXPECT_EQ(DryRun(tables, JobOf("a", 2, kOneAtATime), 0).groups["g"].ignore,
            2);
  EXPECT_EQ(rows.rows().digest(), before);
}

std::vector<int64_t> Delays(const std::string& function) {
  const auto policy = Parsed<ReschedulePolicy>(
      "unlimited: true delay_ns: 1000000000 max_delay_ns: 6000000000 "
      "delay_function: " +
      function);
  Allocation failed;
  std::vector<int64_t> seconds;
  for (int i = 0; i < 6; ++i) {
    const Duration delay = *RescheduleDelay(policy, failed);
    seconds.push_back(delay.milliseconds() / 1000);
    failed.add_reschedules()->set_delay_ns(delay.nanoseconds());
  }
  failed.set_finish_unix_ms(6'001);
  seconds.push_back(RescheduleDelay(policy, failed)->milliseconds() / 1000);
  return seconds;
}

TEST(RescheduleTest, DelaysAreCappedAndResetAfterLongRun) {
  EXPECT_THAT(Delays("DELAY_FUNCTION_CONSTANT"), ::testing::Each(1));
  EXPECT_THAT(Delays("DELAY_FUNCTION_EXPONENTIAL"),
              ElementsAre(1, 2, 4, 6, 6, 6, 1));
  EXPECT_THAT(Delays("DELAY_FUNCTION_FIBONACCI"),
              ElementsAre(1, 1, 2, 3, 5, 6, 1));
}

}  // namespace
}  // namespace jaco::jobs
