#include "jaco/jobs/state/machine.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/state/garbage.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

using ::testing::HasSubstr;
using testing::JobOf;
using testing::Parsed;

constexpr char kSucceeded[] = "status: CLIENT_STATUS_COMPLETE succeeded: true";

class MachineTest : public ::testing::Test, public testing::JobRig {
 protected:
  static Job Batch(const std::string& group = "") {
    Job job = JobOf("a", 1, group);
    job.set_type(JOB_TYPE_BATCH);
    return job;
  }
  Command PlanDue() { return PlanFor(**tables.index().due.begin()); }
  void Silence(int host) {
    Do(absl::StrCat("expiries { silent_hosts: '", HostId(host), "' }"));
    Settle();
  }
  void ForgetAll() {
    Command command;
    Garbage& garbage = *command.mutable_garbage();
    for (const auto& row : tables.allocations())
      garbage.add_allocations(row.first);
    for (const auto& row : tables.evaluations())
      garbage.add_evaluations(row.first);
    Do(command);
  }
  std::string Refusal(const Job& job, const std::string& more = "") {
    Command command = Parsed<Command>("job_register { " + more + " }");
    *command.mutable_job_register()->mutable_job() = job;
    const fsm::Digest before = rows.rows().digest();
    const absl::Status status = Try(command).status();
    EXPECT_EQ(rows.rows().digest(), before);
    return std::string(status.message());
  }
};

TEST_F(MachineTest, OnlyAChangeMakesAVersionAndSixAreKept) {
  const uint64_t first = Register(JobOf("a", 1)).version_index();
  EXPECT_EQ(Register(JobOf("a", 1)).version_index(), first);
  EXPECT_EQ(tables.evaluations().size(), 2);
  for (uint32_t count = 2; count < 10; ++count) Register(JobOf("a", count));
  EXPECT_EQ(tables.FindCurrent("a")->number(), 8);
  EXPECT_EQ(tables.versions().size(), 6);
}

TEST_F(MachineTest, AJobRegisteredAsStoppedWaitsForItsFirstStart) {
  AddHosts(1);
  Command stopped = Parsed<Command>("job_register { stop: true }");
  *stopped.mutable_job_register()->mutable_job() = JobOf("a", 1);
  EXPECT_FALSE(Do(stopped).unchanged());
  EXPECT_TRUE(Do(stopped).unchanged());
  Settle();
  EXPECT_TRUE(tables.allocations().empty());
  EXPECT_EQ(tables.StatusOf("a"), JobStatus::kDead);
  EXPECT_FALSE(IsGarbage(tables, *tables.FindJob("a")));

  Register(JobOf("a", 1));
  EXPECT_FALSE(tables.FindCurrent("a")->stop());
  Do(stopped);
  Settle();
  EXPECT_TRUE(IsGarbage(tables, *tables.FindJob("a")));
}

TEST_F(MachineTest, RefusesWithTheReason) {
  Register(JobOf("a", 1));
  EXPECT_THAT(Refusal(Batch()),
              HasSubstr("from type \"service\" to \"batch\""));
  EXPECT_THAT(Refusal(JobOf("a", 2), "enforce_index: true"),
              HasSubstr("index 0: job already exists"));
  EXPECT_THAT(Refusal(JobOf("a b", 50'001)),
              ::testing::AllOf(HasSubstr("2 errors"), HasSubstr("a space"),
                               HasSubstr("greater than 50000")));
  Job job = JobOf("b", 1, "ports { label: 'p' } ports { label: 'p' }");
  job.mutable_groups(0)->mutable_tasks(0)->set_name("..");
  EXPECT_THAT(Refusal(job), ::testing::AllOf(HasSubstr("p already in use"),
                                             HasSubstr("cannot be named")));
}

TEST_F(MachineTest, PreservedCountIsExemptFromLimits) {
  Register(JobOf("a", 1));
  Command command = Parsed<Command>("job_register { preserve_counts: true }");
  *command.mutable_job_register()->mutable_job() =
      JobOf("a", kAllocationsMax + 2);
  EXPECT_EQ(Try(command).status(), absl::OkStatus());
}

TEST_F(MachineTest, APlanFromAnOldStateLosesWhatNoLongerFits) {
  AddHosts(1, /*memory_mb=*/200);
  Register(JobOf("a", 2));
  const Command late = PlanDue();
  const std::string other = Register(JobOf("b", 1)).evaluation_ids(0);
  Do(PlanFor(*tables.FindEvaluation(other)));
  Do(late);
  EXPECT_EQ(Layout("a"), "h1");
  EXPECT_EQ(tables.index().due.size(), 1);
  Do(late);
  EXPECT_EQ(Layout("a"), "h1");
}

TEST_F(MachineTest, APlanForAnotherVersionDoesNothing) {
  AddHosts(1);
  Register(JobOf("a", 1));
  const Command late = PlanDue();
  Do("job_stop { job_id: 'a' }");
  Do(late);
  EXPECT_TRUE(tables.allocations().empty());
}

TEST_F(MachineTest, AChangeDuringAPlanKeepsItsEvaluationOpen) {
  AddHosts(2);
  Launch(JobOf("a", 2));
  Report(Newest("a", 0), "status: CLIENT_STATUS_LOST");
  const Command late = PlanDue();
  Report(Newest("a", 1), "status: CLIENT_STATUS_LOST");
  Do(late);
  Settle();
  EXPECT_EQ(Layout("a"), "h1 h2");
}

TEST_F(MachineTest, AHostThatWasDownIsReadyWhenItKnowsAndIsEmpty) {
  AddHosts(2);
  Launch(JobOf("a", 1));
  Silence(1);
  EXPECT_EQ(Layout("a"), "h2");
  const Host& host = *tables.FindHost(HostId(1));
  Command request = RegisterHostCommand(1);
  Do(request);
  EXPECT_FALSE(IsReady(host));
  request.mutable_host_register()->set_down_index(host.down_index());
  request.mutable_host_register()->set_empty(false);
  Do(request);
  EXPECT_FALSE(IsReady(host));
  request.mutable_host_register()->set_empty(true);
  Do(request);
  EXPECT_TRUE(IsReady(host));
}

TEST_F(MachineTest, AHostBelongsToItsSecretAndItsLatestStart) {
  AddHosts(2);
  Command request = RegisterHostCommand(1);
  request.mutable_host_register()->set_start_nonce(7);
  EXPECT_EQ(CodeOf(Try(request).status()), ErrorCode::kConflict);
  request = RegisterHostCommand(2);
  request.mutable_host_register()->set_host_id(HostId(1));
  EXPECT_EQ(CodeOf(Try(request).status()), ErrorCode::kPermissionDenied);
  Launch(JobOf("a", 1));
  request = RegisterHostCommand(1);
  request.mutable_host_register()->set_start_count(2);
  Do(request);
  Report(Newest("a"), "status: CLIENT_STATUS_FAILED");
  EXPECT_TRUE(IsLive(Newest("a")));
}

TEST_F(MachineTest, TheDrainOfAnIdleHostEndsInAnEntryOfItsOwn) {
  AddHosts(1);
  const uint64_t index =
      Do("host_drain { enable: true host_id: '" + HostId(1) + "' }").index();
  EXPECT_TRUE(tables.FindHost(HostId(1))->has_drain());
  Do(absl::StrCat("expiries { drains: ", index, " }"));
  EXPECT_EQ(tables.FindHost(HostId(1))->last_drain().status(), "complete");
}

TEST_F(MachineTest, FenceReservesNameAndLateCompletionIsNotRerun) {
  AddHosts(2);
  Launch(Batch("stop_on_client_after_ns: 8000000000"));
  const Allocation& first = Newest("a");
  Silence(1);
  EXPECT_EQ(Layout("a"), "h2*");
  EXPECT_EQ(first.fence_ns(), Seconds(10).nanoseconds());
  Report(first, kSucceeded);
  Settle();
  EXPECT_EQ(first.status(), CLIENT_STATUS_LOST);
  EXPECT_EQ(tables.StatusOf("a"), JobStatus::kDead);
}

TEST_F(MachineTest, CompletionSurvivesGarbageCollection) {
  AddHosts(1);
  Launch(Batch());
  Report(Newest("a"), kSucceeded);
  ForgetAll();
  Launch(Batch());
  EXPECT_EQ(Layout("a"), "");
  Do("job_stop { job_id: 'a' purge: true }");
  Settle();
  ForgetAll();
  EXPECT_TRUE(tables.versions().empty());
  EXPECT_TRUE(tables.index().jobs.empty());
}

TEST_F(MachineTest, PurgedJobWaitsForOldAllocationsWhenRerun) {
  AddHosts(1);
  Launch(JobOf("a", 1));
  Do("job_stop { job_id: 'a' purge: true }");
  Launch(JobOf("a", 1));
  EXPECT_EQ(Layout("a"), "h1*");
  Obey();
  EXPECT_EQ(Layout("a"), "h1");
}

TEST_F(MachineTest, TheIndexComesAlongWithASnapshot) {
  AddHosts(2);
  Launch(JobOf("a", 3));
  std::vector<fsm::KeyValue> copies;
  for (const auto& row : rows.rows().Capture()) copies.push_back(*row);
  testing::JobRig other;
  other.AddHosts(5);
  {
    testing::JobRig loaded;
    ASSERT_TRUE(loaded.rows.Load(copies).ok());
    other.rows.ReplaceBy(loaded.rows);
  }
  EXPECT_EQ(other.Layout("a"), "h1 h2 h1");
  EXPECT_EQ(other.tables.index().by_load.size(), 2);
  EXPECT_EQ(other.tables.index().by_load.begin()->index->used.memory_mb, 100);
}

TEST(ConstraintTest, Operands) {
  const auto host = Parsed<Host>(
      "facts { meta { key: 'n' value: '10' } meta { key: 's' value: 'a, b' } "
      "}");
  const auto holds = [&](const char* left, const char* operand,
                         const char* right) {
    Constraint constraint;
    constraint.set_left(left);
    constraint.set_operand(operand);
    constraint.set_right(right);
    return Holds(constraint, host);
  };
  EXPECT_TRUE(holds("${meta.n}", ">", "9"));
  EXPECT_TRUE(holds("${meta.n}", "<=", "10.5"));
  EXPECT_FALSE(holds("${meta.s}", "<", "a"));
  EXPECT_TRUE(holds("${meta.none}", "!=", "x"));
  EXPECT_FALSE(holds("${meta.none}", "=", "${meta.none}"));
  EXPECT_TRUE(holds("${meta.s}", "set_contains", "b,a"));
  EXPECT_FALSE(holds("${meta.s}", "set_contains", "b,c"));
  EXPECT_TRUE(holds("${meta.s}", "set_contains_any", "b,c"));
  EXPECT_TRUE(holds("${attr.n}", "is_not_set", ""));
  EXPECT_TRUE(MatchesWildcards("eu-*-*1", "eu-west-a1"));
  EXPECT_FALSE(MatchesWildcards("ab*ba", "aba"));
}

}  // namespace
}  // namespace jaco::jobs
