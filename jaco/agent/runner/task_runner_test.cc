#include "jaco/agent/runner/task_runner.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "jaco/agent/runner/alloc_runner.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/kv/service/testing/manual_loop.h"

namespace jaco::agent {
namespace {

using enum TaskRunState;

// Acts as the supervisor, the disk and the agent of an allocation with one
// task.
class TaskRunnerTest : public ::testing::Test,
                       public Processes,
                       public env::Disk,
                       public AgentServices {
 protected:
  using Kind = ProcessEnd::Kind;

  std::string DirectoryOf(absl::string_view) const override { return "/a"; }
  void Start(const ProcessId& id, ProcessSpec spec,
             Observer observer) override {
    spec_ = std::move(spec);
    Attach(id, std::move(observer));
  }
  void Attach(const ProcessId&, Observer observer) override {
    observer_ = std::move(observer);
  }
  void Stop(const ProcessId&, const StopPolicy&) override { ++stops_; }
  void Signal(const ProcessId&, absl::string_view) override { ++signals_; }
  void Renew(const ProcessId&, Instant) override {}
  void Write(const ProcessId&, std::vector<TaskFile>, Done) override {}
  void Ask(const ProcessId&, Probe,
           absl::AnyInvocable<void(ProbeResult)> done) override {
    probe_ = std::move(done);
  }
  void ReadLog(absl::string_view, absl::string_view, LogRange,
               absl::AnyInvocable<void(absl::StatusOr<LogPiece>)>) override {}
  void Remove(absl::string_view, absl::AnyInvocable<void()>) override {}
  void Submit(env::Lane, Job, Done done) override {
    loop_.Post(
        [this, done = std::move(done)]() mutable { done(disk_status_); });
  }
  void OnInputsWanted() override {}
  void Transfer(jobs::AgentCall, Servers::Done) override {}
  std::set<std::string>& BlobDownloads() override { return downloads_; }
  absl::Status CheckVolume(const std::string&) const override {
    return absl::OkStatus();
  }
  bool IsInMesh(const std::string&) const override { return false; }
  const AllocRunner* FindRunner(const std::string&) override { return nullptr; }
  std::optional<PreviousWriter> FindPreviousWriter(
      const jobs::Assignment&) override {
    return std::nullopt;
  }

  void Launch() {
    runner_.Assign(assignment_);
    EXPECT_EQ(state(), kPending);
    runner_.Confirm(loop_.Now());
    EXPECT_EQ(state(), kPrepared);
    loop_.Run();
  }
  void Exit(Kind kind) { std::exchange(observer_, {}).ended({.kind = kind}); }
  void FailProbe() { std::exchange(probe_, nullptr)({}); }
  jobs::Group& group() { return *assignment_.mutable_job()->mutable_groups(0); }
  TaskRunState state() const { return runner_.StateOf(0); }

  // The restart policy allows no restarts.
  jobs::Assignment assignment_ = jobs::testing::Parsed<jobs::Assignment>(
      "id: 'a' job { groups { shutdown_delay_ns: 5000000000 "
      "services { checks { interval_ns: 1000000000 restart_limit: 1 } } "
      "tasks { name: 't' driver: 'raw_exec' command: 'true' } } }");
  server::testing::ManualLoop loop_;
  NullLogger logger_;
  AgentOptions options_;
  AgentDeps deps_{
      .clock = &loop_, .loop = &loop_, .logger = &logger_, .processes = this};
  AgentFiles files_{this, "/agent"};
  Identity identity_;
  Prng prng_{1};
  jobs::Inputs inputs_;
  RunnerContext context_{options_, deps_,   files_, identity_,
                         prng_,    inputs_, *this};
  AllocRunner runner_{context_, [] {}};
  std::set<std::string> downloads_;
  absl::Status disk_status_;
  ProcessSpec spec_;
  Observer observer_;
  absl::AnyInvocable<void(ProbeResult)> probe_;
  int stops_ = 0;
  int signals_ = 0;
};

TEST(TaskRunStateTest, NoTransitionSkipsTheSaveOrUndoesAStop) {
  for (const TaskRunState other : {kPending, kPrepared, kStarting, kRunning,
                                   kDraining, kRestarting, kStopping, kDead}) {
    EXPECT_FALSE(IsValidTransition(other, other));
    EXPECT_EQ(IsValidTransition(other, kPrepared), other == kPending);
    EXPECT_EQ(IsValidTransition(other, kStarting), other == kPrepared);
    EXPECT_EQ(IsValidTransition(kStopping, other),
              other == kPending || other == kDead);
  }
}

TEST_F(TaskRunnerTest, ARequestedRestartDrainsAndIgnoresALateCheck) {
  Launch();
  EXPECT_EQ(state(), kStarting);
  observer_.running();
  ASSERT_TRUE(runner_.Restart("t").ok());
  EXPECT_EQ(state(), kDraining);
  loop_.Advance(Seconds(5));
  ASSERT_TRUE(runner_.Restart("t").ok());
  EXPECT_EQ(state(), kRestarting);
  EXPECT_EQ(stops_, 1);
  Exit(Kind::kStopped);
  loop_.Run();
  observer_.running();
  FailProbe();
  EXPECT_EQ(state(), kRunning);
}

TEST_F(TaskRunnerTest, AFailingCheckRestartsAtOnceAndCountsAgainstThePolicy) {
  Launch();
  observer_.running();
  FailProbe();
  EXPECT_EQ(state(), kRestarting);
  Exit(Kind::kStopped);
  EXPECT_EQ(runner_.MakeReport().status(), jobs::CLIENT_STATUS_FAILED);
}

TEST_F(TaskRunnerTest, ReportsAFailureAfterASuccessUntilTheTaskExits) {
  group().mutable_services(0)->mutable_checks(0)->clear_restart_limit();
  const auto is_reported = [this] {
    return runner_.MakeReport().checks(0).failed_after_passing();
  };
  Launch();
  observer_.running();
  FailProbe();
  EXPECT_FALSE(is_reported());
  loop_.Advance(Seconds(1));
  std::exchange(probe_, nullptr)({.passed = true});
  loop_.Advance(Seconds(1));
  FailProbe();
  EXPECT_TRUE(is_reported());
  ASSERT_TRUE(runner_.Restart("t").ok());
  loop_.Advance(Seconds(5));
  Exit(Kind::kStopped);
  EXPECT_FALSE(is_reported());
}

TEST_F(TaskRunnerTest, AnInitialStatusIsNotASuccess) {
  jobs::Check& check = *group().mutable_services(0)->mutable_checks(0);
  check.clear_restart_limit();
  check.set_initially_passing(true);
  Launch();
  observer_.running();
  loop_.Advance(Seconds(1));
  FailProbe();
  EXPECT_EQ(runner_.MakeReport().checks(0).status(),
            jobs::CHECK_STATUS_FAILING);
  EXPECT_FALSE(runner_.MakeReport().checks(0).failed_after_passing());
}

TEST_F(TaskRunnerTest, ADrainingTaskDoesNotBecomeHealthy) {
  assignment_.set_min_healthy_time_ns(Seconds(2).nanoseconds());
  Launch();
  observer_.running();
  std::exchange(probe_, nullptr)({.passed = true});
  ASSERT_TRUE(runner_.Restart("t").ok());
  loop_.Advance(Seconds(3));
  EXPECT_EQ(state(), kDraining);
  EXPECT_FALSE(runner_.MakeReport().healthy());
}

TEST_F(TaskRunnerTest, ATemplateRestartWaitsForAFullDisk) {
  group().clear_shutdown_delay_ns();
  *group().mutable_tasks(0)->add_templates() =
      jobs::testing::Parsed<jobs::Template>(
          "destination: 'local/n' text: '{{ key `n` }}'");
  jobs::Input& key = inputs_[{jobs::Input::KIND_KEY, "n"}];
  key = jobs::testing::Parsed<jobs::Input>("name: 'n' mark: 1 value: '1'");
  Launch();
  observer_.running();
  loop_.Run();
  const auto wait = [this] {
    for (int i = 0; i < 10; ++i) loop_.Advance(Seconds(1));
  };

  disk_status_ = absl::InternalError("disk full");
  key = jobs::testing::Parsed<jobs::Input>("name: 'n' mark: 2 value: '2'");
  runner_.OnInputs();
  wait();
  EXPECT_EQ(state(), kRunning);
  EXPECT_TRUE(runner_.FindTask("t")->events().rbegin()->message().ends_with(
      "can write to its disk"));

  disk_status_ = absl::OkStatus();
  runner_.SaveAgain();
  wait();
  EXPECT_EQ(state(), kRestarting);
}

TEST_F(TaskRunnerTest, ARestartWithoutServicesWaitsForTheShutdownDelay) {
  group().clear_services();
  Launch();
  observer_.running();
  ASSERT_TRUE(runner_.Restart("t").ok());
  loop_.Advance(Seconds(4));
  EXPECT_EQ(stops_, 0);
  loop_.Advance(Seconds(1));
  EXPECT_EQ(stops_, 1);
}

TEST_F(TaskRunnerTest, AStoppingTaskTakesASignalButNoRestart) {
  Launch();
  observer_.running();
  runner_.Abandon();
  EXPECT_FALSE(runner_.Restart("t").ok());
  EXPECT_TRUE(runner_.Signal("t", "SIGKILL").ok());
  Exit(Kind::kStopped);
  EXPECT_FALSE(runner_.Signal("t", "SIGKILL").ok());
  EXPECT_EQ(signals_, 1);
}

TEST_F(TaskRunnerTest, OnlyASidecarWaitsForOtherTasksInAShutdown) {
  *group().add_tasks() = jobs::testing::Parsed<jobs::Task>(
      "name: 's' driver: 'raw_exec' command: 'true' "
      "lifecycle { hook: HOOK_POSTSTART sidecar: true }");
  Launch();
  EXPECT_TRUE(spec_.stops_after.empty());
  observer_.running();
  loop_.Run();
  ASSERT_EQ(spec_.stops_after.size(), 1);
  EXPECT_EQ(spec_.stops_after[0].first, "t");
}

TEST_F(TaskRunnerTest, AFailedSaveStartsNoProcess) {
  disk_status_ = absl::InternalError("disk full");
  Launch();
  EXPECT_EQ(state(), kDead);
  EXPECT_TRUE(observer_.ended == nullptr);
}

TEST_F(TaskRunnerTest, AProcessMayReportRunningAfterItWasToldToStop) {
  Launch();
  runner_.Abandon();
  observer_.running();
  EXPECT_EQ(state(), kStopping);
  EXPECT_EQ(stops_, 1);
  Exit(Kind::kStopped);
  EXPECT_EQ(state(), kDead);
}

TEST_F(TaskRunnerTest, AStopDuringARestartKeepsTheTaskOutOfTheCatalog) {
  Launch();
  observer_.running();
  ASSERT_TRUE(runner_.Restart("t").ok());
  runner_.Abandon();
  EXPECT_EQ(state(), kStopping);
  EXPECT_EQ(runner_.MakeReport().tasks(0).phase(), jobs::TASK_PHASE_PENDING);
}

TEST_F(TaskRunnerTest, AcceptsEveryStoredStateAndEveryKindOfExit) {
  for (const Kind kind :
       {Kind::kExited, Kind::kStopped, Kind::kLeaseOver, Kind::kNoStart,
        Kind::kNoImage, Kind::kVanished, Kind::kUnknown}) {
    for (int bits = 0; bits < 16 * jobs::TaskPhase_ARRAYSIZE; ++bits) {
      AllocationRecord record;
      *record.mutable_assignment() = assignment_;
      record.set_stopping((bits & 1) != 0);
      TaskRecord& task = *record.add_tasks();
      task.set_begun((bits & 2) != 0);
      task.set_restart_asked((bits & 4) != 0);
      task.mutable_state()->set_phase(static_cast<jobs::TaskPhase>(bits / 16));
      AllocRunner runner(context_, [] {});
      runner.Restore(record);
      if ((bits & 8) != 0) runner.RestartAll().IgnoreError();
      runner.Confirm(loop_.Now());
      loop_.Advance(Seconds(5));
      if (observer_.ended) Exit(kind);
      runner.Abandon();
      EXPECT_TRUE(runner.IsOver()) << bits;
    }
  }
}

}  // namespace
}  // namespace jaco::agent
