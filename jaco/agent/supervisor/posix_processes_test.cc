#include "jaco/agent/supervisor/posix_processes_test.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <fstream>
#include <string>
#include <thread>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/supervisor/supervisor.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {
namespace {

using Kind = ProcessEnd::Kind;
using ::testing::HasSubstr;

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
  const env::Descriptor leaked(open("/dev/null", O_RDONLY));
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

TEST_F(PosixProcessesTest, ReportsWhyACommandDoesNotStart) {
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

TEST_F(PosixProcessesTest, StartsOnceAndKeepsExitStatusAcrossAgentRestart) {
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

TEST_F(PosixProcessesTest, ATaskThatIsStoppedBeforeItsStartDoesNotSucceed) {
  processes_->Start(id_, Shell("exit 7"), Observe());
  processes_->Stop(id_, {"SIGTERM", Seconds(1)});
  EXPECT_NE(AwaitEnd().exit_code, 0);
}

TEST_F(PosixProcessesTest, StopsByTheSignalAndThenByForce) {
  Begin(Shell("trap 'echo no' TERM; echo up; while :; do sleep 0.02; done"));
  processes_->Stop(id_, {"SIGTERM", Seconds(1)});
  const ProcessEnd end = AwaitEnd();
  EXPECT_EQ(end.kind, Kind::kStopped);
  EXPECT_EQ(end.signal, SIGKILL);
  EXPECT_EQ(Output(), "up\nno\n");
}

// The supervisor cannot reap a traced descendant before its tracer has, so it
// is still running when the stop arrives.
TEST_F(PosixProcessesTest, AStopJustAfterTheExitKeepsTheExitCode) {
  const int runaway = std::stoi(Begin(Shell(absl::StrCat(
      "trap 'exit 7' HUP;", kRunaway, "while :; do sleep 0.02; done"))));
  if (ptrace(PTRACE_SEIZE, runaway, nullptr, nullptr) != 0)
    GTEST_SKIP() << "needs ptrace";
  processes_->Signal(id_, "SIGHUP");
  ASSERT_TRUE(Until([runaway] { return !Lives(runaway); }));
  processes_->Stop(id_, {"SIGTERM", Seconds(1)});
  // The supervisor refuses this script after it has read the stop.
  EXPECT_FALSE(Ask(Script("true")).passed);
  EXPECT_FALSE(end_.has_value());
  waitpid(runaway, nullptr, __WALL);
  EXPECT_EQ(AwaitEnd().exit_code, 7);
}

TEST_F(PosixProcessesTest, AShutdownStopsASidecarAfterTheMainTask) {
  const auto until_stopped = [](absl::string_view last_command) {
    ProcessSpec spec = Shell(
        absl::StrCat("trap '", last_command,
                     "; exit' INT; echo $PPID; while :; do sleep 0.02; done"));
    spec.stop.timeout = Seconds(60);
    return spec;
  };
  const int first =
      std::stoi(Begin(until_stopped("sleep 0.3; echo done >../alloc/x")));
  Reopen();
  id_.task = "sidecar";
  ProcessSpec sidecar = until_stopped("cat ../alloc/x");
  sidecar.stops_after = {{"never started", Seconds(60)}, {"web", Seconds(60)}};
  kill(std::stoi(Begin(sidecar)), SIGTERM);
  kill(first, SIGTERM);
  EXPECT_EQ(AwaitEnd().kind, Kind::kVanished);
  EXPECT_THAT(Output(), HasSubstr("done"));
}

TEST_F(PosixProcessesTest, LeavesNoDescendant) {
  EXPECT_EQ(Run(Shell(kRunaway)).exit_code, 0);
  EXPECT_FALSE(Lives(std::stoi(Output())));
}

TEST_F(PosixProcessesTest, LeaseExpiresWithoutAgent) {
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
    return std::stoi(*env::ReadAt(
        AT_FDCWD, processes_->DirectoryOf("a1") + "/web/" + name, 99));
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
  kill(std::stoi(*env::ReadAt(AT_FDCWD, root_ + "/alloc/a1/web/boss", 99)),
       SIGKILL);
  Remove();
  EXPECT_FALSE(Lives(runaway));
}

TEST_F(PosixProcessesTest, OnlyTheUsersOfItsTasksGetIntoAnAllocation) {
  if (!HasOtherUsers()) GTEST_SKIP() << "needs root";
  EXPECT_EQ(RunAs("root", "echo a >../alloc/data/a").exit_code, 0);
  EXPECT_FALSE(GetsIntoA1("nobody"));
  if (getxattr(root_.c_str(), "system.posix_acl_access", nullptr, 0) < 0 &&
      errno == EOPNOTSUPP) {
    GTEST_SKIP() << "no ACLs";
  }
  RunAs("nobody", "cat ../alloc/data/a");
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
      "/secret ../../../secret; ls ../../../tasks/a1;"
      "touch ../alloc/logs/x && echo logs; touch local/x ../alloc/x && "
      "echo open")));
  EXPECT_EQ(Output(), "nobody\n65534\nnobody\nNoNewPrivs:\t1\nlogs\nopen\n");
}

// Drops CAP_SYS_ADMIN in a separate thread, so that other tests keep it.
TEST_F(PosixProcessesTest, WithoutANamespaceTheTaskStartsInItsDirectory) {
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

TEST_F(PosixProcessesTest, AnInputFileRunsAsTheCommand) {
  ProcessSpec spec = Shell("");
  spec.files = {{"local/run", "#!/bin/sh\nrm local/run; exit 7"}};
  const std::string absolute = processes_->DirectoryOf("a1") + "/web/local/run";
  for (const char* command :
       {"run", "local/run", "./local//run", absolute.c_str()}) {
    spec.command = command;
    EXPECT_EQ(Run(spec).exit_code, 7) << command << ": " << end_->message;
  }
}

TEST_F(PosixProcessesTest, TheCommandStaysExecutableWhenItIsWrittenAgain) {
  ProcessSpec spec = Shell("");
  spec.command = "local/run";
  spec.files = {{"local/run", "#!/bin/sh\necho up; exec sleep 99", 0640},
                {"local/other", "#!/bin/sh"}};
  Begin(spec);
  Reopen();
  processes_->Attach(id_, Observe());
  spec.files[0].bytes = "#!/bin/sh\nstat -c %a local/run local/other";
  EXPECT_TRUE(Write(spec.files).ok());
  EXPECT_EQ(Ask(Script("local/run")).output, "750\n644");
}

TEST_F(PosixProcessesTest, AConfigurationFileDoesNotHideAProgram) {
  ProcessSpec spec = Shell("exit 7");
  spec.files = {{"local/sh", "a = b"}};
  EXPECT_EQ(Run(spec).exit_code, 7) << end_->message;
}

TEST_F(PosixProcessesTest, ACommandOutsideTheTaskDirectoryKeepsItsMode) {
  Run(Shell("echo '#!/bin/sh' >../alloc/x; ln -s ../../alloc/x local/run"));
  ProcessSpec spec = Shell("");
  for (const char* command : {"../alloc/x", "local/run"}) {
    spec.command = command;
    EXPECT_THAT(Run(spec).message, HasSubstr("Permission denied")) << command;
  }
  spec.files = {{"local/run", "#!/bin/sh\nstat -c %a ../alloc/x"}};
  Run(spec);
  EXPECT_EQ(Output(), "644\n");
}

}  // namespace
}  // namespace jaco::agent

int main(int argc, char** argv) {
  jaco::agent::SuperviseIfAsked(argc, argv);
  testing::InitGoogleMock(&argc, argv);
  return RUN_ALL_TESTS();
}
