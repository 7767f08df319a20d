// Isolated tasks among the host's programs. jaco/cmd/e2e_isolation_test.py has
// those with images.

#include <csignal>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/env/posix/isolation_trial.h"
#include "jaco/env/posix/posix_processes_test.h"
#include "jaco/env/posix/task_protocol.h"
#include "jaco/env/posix/task_remains.h"

namespace jaco::env {
namespace {

using Kind = ProcessEnd::Kind;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class TaskWallsTest : public PosixProcessesTest {
 protected:
  // Only the host's refusals skip: any other failure of the trial is ours.
  void SetUp() override {
    if (!HasOtherUsers()) GTEST_SKIP() << "needs root";
    static const auto* const kTrial =
        new absl::Status(TryIsolation({root_}, &logger_));
    for (const char* refusal : {"not installed", "not permitted", "read-only",
                                "permission denied", "cgroup"}) {
      if (absl::StrContains(kTrial->message(), refusal))
        GTEST_SKIP() << *kTrial;
    }
    ASSERT_TRUE(kTrial->ok()) << *kTrial;
  }

  static ProcessSpec Walled(absl::string_view script) {
    ProcessSpec spec = Shell(script);
    spec.isolation = Isolation{.cpu_mhz = 500, .memory_mb = 64};
    return spec;
  }

  uint64_t Brand() const {
    const Descriptor control =
        OpenDirectoryAt(AT_FDCWD, ControlPath(root_, id_.allocation, id_.task));
    return (*ReadLastRecord(control.get()))->brand;
  }

  // The first of its files that a hierarchy of the task's cgroups has.
  std::string Limit(const std::vector<std::string>& names) const {
    for (const std::string& cgroup : CgroupsOf(Brand())) {
      for (const std::string& name : names) {
        const auto text = ReadAt(AT_FDCWD, absl::StrCat(cgroup, "/", name), 99);
        if (text) return *text;
      }
    }
    return "";
  }
};

TEST_F(TaskWallsTest, KeepsOutputExitCodeAndFiles) {
  ProcessSpec spec = Walled(
      "cat /secrets/s; echo b >/dev/stderr; pwd; id -un;"
      "touch /alloc/data/a /local/b /secrets/c /tmp/d && exit 3");
  spec.files = {{"secrets/s", "a\n", 0600}};
  EXPECT_EQ(Run(spec).exit_code, 3) << end_->message;
  EXPECT_TRUE(running_);
  EXPECT_EQ(Output(), "a\n/\njaco-task\n");
  EXPECT_EQ(Output(true), "b\n");
  EXPECT_THAT(CgroupsOf(Brand()), IsEmpty());
  EXPECT_EQ(Run(Walled("test -f /local/b && kill -USR1 $$")).signal, SIGUSR1);
  Remove();
}

TEST_F(TaskWallsTest, SaysWhyATaskDoesNotStart) {
  ProcessSpec spec = Walled("");
  spec.command = "absent";
  EXPECT_THAT(Run(spec).message, HasSubstr("\"absent\": executable file not"));
  EXPECT_EQ(end_->kind, Kind::kNoStart);
  EXPECT_FALSE(running_);
  spec.files = {{"beside", ""}};
  EXPECT_THAT(Run(spec).message, HasSubstr("would not see beside"));
  spec.isolation->image = "oci-archive:/etc/passwd";
  EXPECT_THAT(Run(spec).message, HasSubstr("not within agent_image_dir"));
}

TEST_F(TaskWallsTest, SeesLittleOfTheHost) {
  host_.hidden = {"/etc/os-release", "/usr/share"};
  Reopen();
  Run(Walled(absl::StrCat(
      "test -e ", root_,
      " || echo gone; cat /etc/os-release; ls /usr/share; ls -d /proc/[0-9]* |"
      "grep -c '^/proc/1$'; grep -E 'CapBnd|NoNewPrivs|SigBlk' "
      "/proc/self/status; unshare -U true || echo refused; ls /proc/self/fd")));
  EXPECT_EQ(Output(),
            "gone\n0\nSigBlk:\t0000000000000000\nCapBnd:\t0000000000000400\n"
            "NoNewPrivs:\t1\nrefused\n0\n1\n2\n3\n");
}

TEST_F(TaskWallsTest, EachAllocationHasItsOwnUserUnlessOneIsNamed) {
  Run(Walled("id -u"));
  const std::string first = Output();
  id_.allocation = "a2";
  Run(Walled("id -u"));
  EXPECT_NE(Output(), first);
  EXPECT_GT(std::stoi(Output()), 65'535);
  id_.allocation = "a3";
  ProcessSpec spec =
      Walled("id -u; for d in / /etc /usr; do test -w $d && echo $d; done");
  spec.user = "root";
  Run(spec);
  EXPECT_EQ(Output(), "0\n");
}

TEST_F(TaskWallsTest, ATaskThatExceedsItsMemoryIsKilledAsAWhole) {
  for (const char* script :
       {"exec tail /dev/zero", "tail /dev/zero; sleep 99"}) {
    const ProcessEnd end = Run(Walled(script));
    EXPECT_TRUE(end.oom_killed);
    EXPECT_EQ(end.signal, SIGKILL);
  }
  processes_->Attach(id_, Observe());
  EXPECT_TRUE(AwaitEnd().oom_killed);
  EXPECT_FALSE(Run(Walled("kill -KILL $$")).oom_killed);
}

TEST_F(TaskWallsTest, TheProcessorIsSharedByMhzAndCappedWhenAskedFor) {
  host_.core_mhz = 2000;
  Reopen();
  Begin(Walled("echo up; exec sleep 99"));
  EXPECT_THAT(Limit({"cpu.shares", "cpu.weight"}),
              testing::AnyOf("500\n", "19\n"));
  EXPECT_THAT(Limit({"cpu.cfs_quota_us", "cpu.max"}),
              testing::StartsWith("25000"));
}

TEST_F(TaskWallsTest, AProgramWithoutHandlersEndsByItsSignalAndItsLease) {
  Begin(Walled("echo up; exec sleep 99"));
  Reopen();
  processes_->Attach(id_, Observe());
  processes_->Stop(id_, {"SIGTERM", Seconds(60)});
  EXPECT_EQ(AwaitEnd().signal, SIGTERM);
  EXPECT_EQ(end_->kind, Kind::kStopped);
  id_.task = "other";
  ProcessSpec spec = Walled("echo up; exec sleep 99");
  spec.stop.timeout = Seconds(60);
  Begin(spec);
  processes_->Renew(id_, clock_.Now());
  EXPECT_EQ(AwaitEnd().kind, Kind::kLeaseOver);
  EXPECT_EQ(end_->signal, SIGINT);
}

TEST_F(TaskWallsTest, AScriptRunsWithinTheWallsAndLeavesNothing) {
  constexpr absl::string_view kSelf =
      "echo $(id) $PWD $(readlink /proc/self/ns/pid /proc/self/ns/mnt)";
  const std::string of_task =
      Begin(Walled(absl::StrCat(kSelf, "; exec sleep 99")));
  EXPECT_EQ(Ask(Script(kSelf)).output + "\n", of_task);
  EXPECT_TRUE(Write({{"local/f", "new", 0600}}).ok());
  EXPECT_EQ(Ask(Script("cat /local/f; exit 4")).output, "exit code 4: new");
  const std::string pid =
      Ask(Script(absl::StrCat("cd /tmp;", kRunaway))).output;
  EXPECT_TRUE(
      Ask(Script(absl::StrCat("test ", pid, " -gt 1 -a ! -e /proc/", pid)))
          .passed);
  EXPECT_THAT(Ask({.kind = Probe::Kind::kScript, .command = "absent"}).output,
              HasSubstr("not found"));
}

TEST_F(TaskWallsTest, NothingOutlivesAKilledSupervisorEvenWithoutAnAgent) {
  Begin(Walled("cd /tmp; " + std::string(kRunaway) + "exec sleep 99"));
  Reopen();
  // The supervisor is the only child of this process that lives.
  KillChildren();
  EXPECT_TRUE(Until([this] { return Limit({"cgroup.procs"}).empty(); }));
  EXPECT_THAT(CgroupsOf(Brand()), testing::Not(IsEmpty()));
  processes_->Attach(id_, Observe());
  EXPECT_EQ(AwaitEnd().kind, Kind::kVanished);
  EXPECT_THAT(CgroupsOf(Brand()), IsEmpty());
}

TEST_F(TaskWallsTest, RemoveEndsATaskAndItsCgroups) {
  Begin(Walled("trap '' INT; echo up; exec sleep 99"));
  const uint64_t brand = Brand();
  Reopen();
  Remove();
  EXPECT_THAT(CgroupsOf(brand), IsEmpty());
}

}  // namespace
}  // namespace jaco::env
