#include "jaco/env/posix/posix_processes.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <pwd.h>
#include <sched.h>
#include <sys/fsuid.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/env/posix/posix_disk.h"
#include "jaco/env/posix/posix_event_loop.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/env/posix/supervisor.h"
#include "jaco/env/posix/task_remains.h"

namespace jaco::env {
namespace {

using Kind = ProcessEnd::Kind;
using ::testing::HasSubstr;

bool Lives(int pid) {
  const auto stat = ReadAt(AT_FDCWD, absl::StrCat("/proc/", pid, "/stat"), 999);
  return stat && !stat->empty() && !absl::StrContains(*stat, ") Z ");
}

// The script prints the pid of a process that has left the task's session and
// environment, and goes on.
constexpr absl::string_view kRunaway =
    "(setsid env -i sh -c 'echo $$ >pid; exec sleep 99' &);"
    "until [ -s pid ]; do sleep 0.01; done; cat pid;";

struct KeptLines final : Logger {
  bool Enabled(LogLevel) const override { return true; }
  void Write(LogLevel, absl::string_view, absl::string_view line) override {
    lines.emplace_back(line);
  }
  std::vector<std::string> lines;
};

class PosixProcessesTest : public testing::Test {
 protected:
  PosixProcessesTest() {
    EXPECT_NE(mkdtemp(root_.data()), nullptr);
    Reopen();
  }
  ~PosixProcessesTest() override {
    StopAllTasks(root_, {"SIGKILL"});
    RemoveTree(root_);
  }

  // Root of a user name space may have no other user to become.
  static bool HasOtherUsers() {
    return geteuid() == 0 &&
           absl::StrContains(
               ReadAt(AT_FDCWD, "/proc/self/uid_map", 99).value_or(""),
               "4294967295");
  }

  void Reopen() {
    processes_ = *OpenPosixProcesses({root_, HasOtherUsers() ? "nobody" : ""},
                                     &loop_, &disk_, &logger_);
  }

  static ProcessSpec Shell(absl::string_view script) {
    return {.command = "sh",
            .args = {"-c", std::string(script)},
            .env = {"PATH=/usr/bin:/bin"},
            .log_files = 3,
            .log_file_bytes = 1000};
  }

  Processes::Observer Observe() {
    running_ = false;
    end_.reset();
    return {[this] { running_ = true; },
            [this](ProcessEnd end) { end_ = std::move(end); }};
  }

  bool Until(const std::function<bool()>& holds) {
    const Instant deadline = clock_.Now() + Seconds(20);
    while (!holds() && clock_.Now() < deadline) {
      loop_.After(Milliseconds(5), [this] { loop_.Stop(); });
      loop_.Run();
    }
    return holds();
  }

  ProcessEnd AwaitEnd() {
    EXPECT_TRUE(Until([this] { return end_.has_value(); }));
    return end_.value_or(ProcessEnd{.exit_code = -1});
  }

  ProcessEnd Run(ProcessSpec spec) {
    ++id_.attempt;
    processes_->Start(id_, std::move(spec), Observe());
    return AwaitEnd();
  }

  // Runs the script as the only task of `user` in the allocation.
  ProcessEnd RunAs(const std::string& user, absl::string_view script) {
    id_.task = user;
    ProcessSpec spec = Shell(script);
    spec.user = user;
    return Run(std::move(spec));
  }

  // The result is true when `user` gets from alloc/ into the directory of a1.
  bool GetsIntoA1(const char* user) const {
    const Descriptor all = OpenDirectoryAt(AT_FDCWD, root_ + "/alloc");
    const passwd& entry = *getpwnam(user);
    setfsgid(entry.pw_gid);
    setfsuid(entry.pw_uid);
    const bool gets_in = OpenDirectoryAt(all.get(), "a1/alloc").ok();
    setfsuid(0);
    setfsgid(0);
    return gets_in;
  }

  void Remove() {
    bool removed = false;
    processes_->Remove("a1", [&] { removed = true; });
    ASSERT_TRUE(Until([&] { return removed; }));
    for (const char* name : {"/alloc/a1", "/tasks/a1"}) {
      EXPECT_NE(access((root_ + name).c_str(), F_OK), 0) << name;
    }
  }

  std::string Output(bool is_stderr = false) {
    std::optional<LogPiece> piece;
    processes_->ReadLog(
        id_.allocation, id_.task, {.is_stderr = is_stderr, .bytes_max = 9999},
        [&](absl::StatusOr<LogPiece> read) { piece = *std::move(read); });
    Until([&] { return piece.has_value(); });
    return piece->data;
  }

  // Starts the process and waits for its first line.
  std::string Begin(ProcessSpec spec) {
    processes_->Start(id_, std::move(spec), Observe());
    EXPECT_TRUE(Until(
        [this] { return running_ && absl::StrContains(Output(), "\n"); }));
    return Output();
  }

  std::string root_ = testing::TempDir() + "/tasks-XXXXXX";
  PosixClock clock_;
  KeptLines logger_;
  PosixFileSystem files_;
  PosixEventLoop loop_;
  PosixDisk disk_{&loop_, &files_};
  std::unique_ptr<Processes> processes_;
  ProcessId id_ = {"a1", "web", 0};
  bool running_ = false;
  std::optional<ProcessEnd> end_;
};

TEST_F(PosixProcessesTest, KeepsOutputAndExitCode) {
  const ProcessEnd end = Run(Shell("echo a; echo b >/dev/stderr; exit 3"));
  EXPECT_EQ(end.kind, Kind::kExited);
  EXPECT_EQ(end.exit_code, 3);
  EXPECT_TRUE(running_);
  EXPECT_EQ(Run(Shell("echo c; kill -USR1 $$")).exit_code, 128 + SIGUSR1);
  EXPECT_EQ(Output(), "a\nc\n");
  EXPECT_EQ(Output(true), "b\n");
}

TEST_F(PosixProcessesTest, TheTaskInheritsNothing) {
  const Descriptor leaked(open("/dev/null", O_RDONLY));
  Run(
      Shell("ls /proc/$$/fd; umask; ls . ../alloc; pwd;"
            "exec grep -E 'SigBlk|SigIgn' /proc/self/status"));
  EXPECT_EQ(Output(),
            absl::StrCat("0\n1\n2\n0022\n.:\nlocal\nsecrets\ntmp\n\n../alloc:\n"
                         "data\nlogs\ntmp\n",
                         processes_->DirectoryOf("a1"),
                         "/web\nSigBlk:\t0000000000000000\n"
                         "SigIgn:\t0000000000000000\n"));
}

TEST_F(PosixProcessesTest, SaysWhyACommandDoesNotStart) {
  const auto reason = [this](ProcessSpec spec) {
    const ProcessEnd end = Run(std::move(spec));
    EXPECT_EQ(end.kind, Kind::kNoStart);
    EXPECT_FALSE(running_);
    return end.message;
  };
  EXPECT_THAT(reason({.command = "absent"}),
              HasSubstr("no command \"absent\""));
  EXPECT_THAT(reason({.command = "/etc/passwd"}), HasSubstr("denied"));
  EXPECT_THAT(reason({.command = "true", .user = "no-such"}),
              HasSubstr("no user \"no-such\""));
  EXPECT_THAT(reason({.command = "true", .work_dir = "/absent"}),
              HasSubstr("work_dir /absent"));
  Run(
      Shell("printf '#!/bin/sh\\r\\ntrue\\r\\n' >dos;"
            "echo '#! /absent/sh -e' >odd; chmod +x dos odd"));
  EXPECT_THAT(reason({.command = "dos"}), HasSubstr("CRLF"));
  EXPECT_THAT(reason({.command = "odd"}),
              HasSubstr("interpreter \"/absent/sh\" "));
  EXPECT_THAT(reason({.command = "/absent"}), HasSubstr("No such file"));
}

TEST_F(PosixProcessesTest, FindsCommandsInLocal) {
  Run(Shell("printf '#!/bin/sh\\nexit 9' >local/true; chmod +x local/true"));
  EXPECT_EQ(Run({.command = "true", .work_dir = "/"}).exit_code, 9);
}

TEST_F(PosixProcessesTest, StartsOnceAndKeepsTheEndForALaterProgram) {
  processes_->Attach(id_, Observe());
  EXPECT_EQ(AwaitEnd().kind, Kind::kUnknown);
  const ProcessSpec spec =
      Shell("trap 'exit 7' HUP; echo once; while :; do sleep 0.02; done");
  Begin(spec);
  Reopen();
  Begin(spec);
  processes_->Signal(id_, "SIGHUP");
  Reopen();
  for (int i = 0; i < 2; ++i) {
    processes_->Start(id_, spec, Observe());
    EXPECT_EQ(AwaitEnd().exit_code, 7);
  }
  EXPECT_EQ(Output(), "once\n");
}

TEST_F(PosixProcessesTest, StopsByTheSignalAndThenByForce) {
  Begin(Shell("trap 'echo no' TERM; echo up; while :; do sleep 0.02; done"));
  processes_->Stop(id_, {"SIGTERM", Seconds(1)});
  const ProcessEnd end = AwaitEnd();
  EXPECT_EQ(end.kind, Kind::kStopped);
  EXPECT_EQ(end.signal, SIGKILL);
  EXPECT_EQ(Output(), "up\nno\n");
}

TEST_F(PosixProcessesTest, LeavesNoDescendant) {
  EXPECT_EQ(Run(Shell(kRunaway)).exit_code, 0);
  EXPECT_FALSE(Lives(std::stoi(Output())));
}

TEST_F(PosixProcessesTest, TheLeaseEndsWithNobodyThere) {
  ProcessSpec spec = Shell("echo $$; exec sleep 99");
  spec.lease = clock_.Now() + Seconds(60);
  spec.stop.timeout = Seconds(30);
  const int pid = std::stoi(Begin(spec));
  const Instant lease = clock_.Now() + Milliseconds(300);
  processes_->Renew(id_, lease);
  Reopen();
  EXPECT_TRUE(Until([pid] { return !Lives(pid); }));
  EXPECT_GE(clock_.Now(), lease);
  processes_->Attach(id_, Observe());
  EXPECT_EQ(AwaitEnd().kind, Kind::kLeaseOver);
  EXPECT_EQ(end_->signal, SIGINT);
  spec.lease = lease;
  EXPECT_EQ(Run(spec).kind, Kind::kLeaseOver);
  EXPECT_FALSE(running_);
}

TEST_F(PosixProcessesTest, NothingOutlivesAKilledSupervisor) {
  const int runaway = std::stoi(Begin(Shell(
      absl::StrCat("echo $PPID >boss; echo $$ >self;", kRunaway, "sleep 99"))));
  const auto pid = [this](const char* name) {
    return std::stoi(
        *ReadAt(AT_FDCWD, processes_->DirectoryOf("a1") + "/web/" + name, 99));
  };
  Reopen();
  kill(pid("boss"), SIGKILL);
  EXPECT_TRUE(Until([&] { return !Lives(pid("self")); }));
  EXPECT_TRUE(Lives(runaway));
  processes_->Start(id_, Shell("echo again"), Observe());
  EXPECT_EQ(AwaitEnd().kind, Kind::kVanished);
  EXPECT_FALSE(Lives(runaway));
}

TEST_F(PosixProcessesTest, ATaskEndsWithItsDirectory) {
  const int pid = std::stoi(Begin(Shell("echo $$; exec sleep 99")));
  RemoveTree(root_);
  EXPECT_EQ(AwaitEnd().kind, Kind::kVanished);
  EXPECT_FALSE(Lives(pid));
}

TEST_F(PosixProcessesTest, RemovesAllFiles) {
  Run(Shell("echo a; mkdir -p local/x/y; chmod 0 local/x"));
  Remove();
}

TEST_F(PosixProcessesTest, RemoveEndsATaskThatStillWrites) {
  const int pid = std::stoi(Begin(Shell(
      "trap '' INT; echo $$; while :; do echo >&2; : >f; sleep 0.01; done")));
  Reopen();
  Remove();
  EXPECT_FALSE(Lives(pid));
}

TEST_F(PosixProcessesTest, RemoveEndsTheChildrenOfAKilledSupervisor) {
  const int runaway = std::stoi(
      Begin(Shell(absl::StrCat("echo $PPID >boss;", kRunaway, "sleep 99"))));
  Reopen();
  kill(std::stoi(*ReadAt(AT_FDCWD, root_ + "/alloc/a1/web/boss", 99)), SIGKILL);
  Remove();
  EXPECT_FALSE(Lives(runaway));
}

TEST_F(PosixProcessesTest, OnlyTheUsersOfItsTasksGetIntoAnAllocation) {
  if (!HasOtherUsers()) GTEST_SKIP() << "needs root";
  EXPECT_EQ(RunAs("root", "echo a >../alloc/data/a").exit_code, 0);
  EXPECT_FALSE(GetsIntoA1("nobody"));
  const ProcessEnd second = RunAs("nobody", "cat ../alloc/data/a");
  if (absl::StrContains(second.message, "no ACLs")) GTEST_SKIP() << "no ACLs";
  EXPECT_EQ(Output(), "a\n");
  EXPECT_FALSE(GetsIntoA1("daemon"));
  RunAs("daemon",
        "cat ../alloc/data/a; chmod 777 .. || mv ../root ../x || id -un");
  EXPECT_EQ(Output(), "a\ndaemon\n");
  EXPECT_TRUE(GetsIntoA1("nobody"));
  EXPECT_FALSE(GetsIntoA1("bin"));
}

TEST_F(PosixProcessesTest, WithoutAclsAnAllocationHasOneUser) {
  if (!HasOtherUsers() || unshare(CLONE_NEWNS) != 0 ||
      mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0 ||
      mount("plain", root_.c_str(), "ramfs", 0, nullptr) != 0) {
    GTEST_SKIP() << "no disk can be mounted here";
  }
  Reopen();
  RunAs("nobody", "id -un >../alloc/data/a");
  EXPECT_FALSE(GetsIntoA1("daemon"));
  for (const char* user : {"daemon", "root"}) {
    EXPECT_THAT(RunAs(user, "true").message, HasSubstr("has no ACLs"));
    EXPECT_EQ(end_->kind, Kind::kNoStart);
  }
  RunAs("nobody",
        "cat ../alloc/data/a; chmod 700 ..; mv ../nobody ../x;"
        "ln -s /etc ../nobody");
  EXPECT_EQ(Output(), "nobody\n");
  EXPECT_EQ(RunAs("nobody", "true").kind, Kind::kNoStart);
  umount2(root_.c_str(), MNT_DETACH);
}

TEST_F(PosixProcessesTest, RootRunsTasksAsAnotherUserBelowAClosedDirectory) {
  if (!HasOtherUsers()) GTEST_SKIP() << "needs root";
  std::ofstream(root_ + "/secret") << "secret";
  Run(Shell(absl::StrCat(
      "id -un; id -G; [ $HOME = $PWD ] && echo $USER; grep NoNewPrivs "
      "/proc/self/status; cat ",
      root_,
      "/secret ../../../secret; ls ../../../tasks/a1; mv ../alloc/logs gone;"
      "touch ../alloc/logs/x || echo closed; touch local/x ../alloc/x && "
      "echo open")));
  EXPECT_EQ(Output(), "nobody\n65534\nnobody\nNoNewPrivs:\t1\nclosed\nopen\n");
}

// The thread keeps the loss of the capability from the other tests.
TEST_F(PosixProcessesTest, WithoutANameSpaceTheTaskStartsInItsDirectory) {
  if (!HasOtherUsers()) GTEST_SKIP() << "needs root";
  std::thread([this] {
    ASSERT_EQ(prctl(PR_CAPBSET_DROP, CAP_SYS_ADMIN), 0);
    Run(Shell("printf '#!/bin/sh\\nexit 9' >local/x; chmod +x local/x"));
    EXPECT_EQ(Run({.command = "x"}).exit_code, 9);
  }).join();
  EXPECT_THAT(logger_.lines, testing::ElementsAre(HasSubstr("relative paths")));
}

TEST_F(PosixProcessesTest, AFullDiskCostsOutputButNeitherTaskNorExitCode) {
  if (unshare(CLONE_NEWNS) != 0 ||
      mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0 ||
      mount("small", root_.c_str(), "tmpfs", 0, "size=64k") != 0) {
    GTEST_SKIP() << "no disk can be mounted here";
  }
  Reopen();
  EXPECT_EQ(Run(Shell("cat /dev/zero >big; seq 300000 && exit 5")).exit_code,
            5);
  processes_->Attach(id_, Observe());
  EXPECT_EQ(AwaitEnd().exit_code, 5);
  umount2(root_.c_str(), MNT_DETACH);
}

}  // namespace
}  // namespace jaco::env

int main(int argc, char** argv) {
  jaco::env::SuperviseIfAsked(argc, argv);
  testing::InitGoogleMock(&argc, argv);
  return RUN_ALL_TESTS();
}
