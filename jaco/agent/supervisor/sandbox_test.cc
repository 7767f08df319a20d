// Tests isolated tasks that use the host's programs. Tasks with images are
// tested in task_root_test.cc.

#include "jaco/agent/supervisor/sandbox_test.h"

#include <arpa/inet.h>
#include <elf.h>
#include <poll.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/personality.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/agent/env/testing/host_probes.h"
#include "jaco/agent/host/host_view.h"
#include "jaco/agent/images/image_root.h"
#include "jaco/agent/task/task_remains.h"

namespace jaco::agent {
namespace {

using Kind = ProcessEnd::Kind;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST_F(SandboxTest, KeepsOutputExitCodeAndFiles) {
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

TEST_F(SandboxTest, ReportsWhyATaskDoesNotStart) {
  ProcessSpec spec = Walled("");
  spec.command = "absent";
  EXPECT_THAT(Run(spec).message, HasSubstr("\"absent\": executable file not"));
  EXPECT_EQ(end_->kind, Kind::kNoStart);
  EXPECT_FALSE(running_);
  spec.isolation->image = "oci-archive:/etc/passwd";
  EXPECT_THAT(Run(spec).message, HasSubstr("not within agent_image_dir"));
}

TEST_F(SandboxTest, AnInputFileRunsAsTheCommand) {
  ProcessSpec spec = Walled("");
  spec.files = {{"local/run", "#!/bin/sh\nrm /local/run; exit 7"}};
  for (const char* command : {"run", "local/run", "/local/run"}) {
    spec.command = command;
    EXPECT_EQ(Run(spec).exit_code, 7) << command << ": " << end_->message;
  }
}

TEST_F(SandboxTest, SeesLittleOfTheHost) {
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

TEST_F(SandboxTest, WhatTheHostMountsLaterDoesNotReachATask) {
  ASSERT_TRUE(TakeSharedMounts());
  ASSERT_EQ(mount("early", "/usr/src", "tmpfs", 0, nullptr), 0);
  EXPECT_EQ(mkdir("/usr/src/late", 0755), 0);
  Begin(Walled("echo up; exec sleep 99"));
  EXPECT_EQ(mount("late", "/usr/src/late", "tmpfs", 0, "mode=777"), 0);
  EXPECT_THAT(Ask(Script("touch /usr/src/late/f")).output,
              HasSubstr("Read-only file system"));
  umount2("/usr/src", MNT_DETACH);
}

TEST(HostViewTest, AFileIsHiddenWithItsDirectoryUnlessTasksNeedThat) {
  const HiddenPaths own = HiddenPathsFor("/etc/apt/absent");
  EXPECT_THAT(own.hidden, ElementsAre("/etc/apt/absent", "/etc/apt"));
  EXPECT_TRUE(own.lasts);
  for (const char* file : {"/etc/passwd", "/etc/apt/../key", "/bin/key"}) {
    EXPECT_THAT(HiddenPathsFor(file).hidden, ElementsAre(file));
    EXPECT_FALSE(HiddenPathsFor(file).lasts);
  }
  EXPECT_TRUE(HiddenPathsFor("/var/key").lasts);
  EXPECT_THAT(HiddenPathsFor("").hidden, IsEmpty());
}

TEST_F(SandboxTest, TheLinksOfAnImageStayWithinIt) {
  ASSERT_EQ(symlink("/../..", (root_ + "/up").c_str()), 0);
  MakeDirectoriesInRoot(root_, "/up/srv/app", 1234, 50);
  struct stat info = {};
  ASSERT_EQ(stat((root_ + "/srv/app").c_str(), &info), 0);
  EXPECT_EQ(info.st_uid, 1234);
  env::WriteAll(
      env::OpenRegularAt(AT_FDCWD, root_ + "/srv/users", O_WRONLY | O_CREAT)
          .get(),
      "app");
  ASSERT_EQ(symlink("/srv/users", (root_ + "/passwd").c_str()), 0);
  EXPECT_EQ(ReadInRoot(root_, "/passwd", 99), "app");
  EXPECT_EQ(ReadInRoot(root_, "/up/etc/passwd", 99), "");
}

// Nothing listens on the proxy's port, so the pull fails. The image name uses
// 0.0.0.0 because requests for 127.0.0.1 bypass the proxy.
TEST_F(SandboxTest, AnImageIsFetchedThroughTheProxyOfTheAgent) {
  if (!HostHas("skopeo")) GTEST_SKIP() << "needs skopeo";
  const env::Descriptor port(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
  auto* const plain = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof(address);
  ASSERT_EQ(bind(port.get(), plain, size), 0);
  getsockname(port.get(), plain, &size);
  const int number = ntohs(address.sin_port);
  setenv("HTTPS_PROXY", absl::StrCat("http://127.0.0.1:", number).c_str(), 1);
  ProcessSpec spec = Walled("");
  spec.isolation->image = absl::StrCat("0.0.0.0:", number, "/a:1");
  const std::string message = Run(spec).message;
  unsetenv("HTTPS_PROXY");
  EXPECT_THAT(message, HasSubstr("proxyconnect"));
}

TEST_F(SandboxTest, OnlyListedSystemCallsAreAllowed) {
  const std::pair<std::vector<int64_t>, int> calls[] = {
      {{SYS_socket, AF_INET, SOCK_STREAM}, 0},
      {{SYS_socket, AF_NETLINK, SOCK_RAW}, 0},
      {{SYS_socket, AF_VSOCK, SOCK_STREAM}, EPERM},
      {{SYS_socket, (int64_t{1} << 32) + AF_VSOCK, SOCK_STREAM}, EPERM},
      {{SYS_socket, AF_ALG, SOCK_SEQPACKET}, EPERM},
      {{SYS_personality, PER_LINUX}, 0},
      {{SYS_personality, ADDR_NO_RANDOMIZE}, EPERM},
      {{SYS_clone, CLONE_NEWUSER | CLONE_FS}, EPERM},
      {{SYS_kcmp}, EPERM},
      {{SYS_move_pages}, EPERM},
      {{SYS_pidfd_getfd}, EPERM},
      {{SYS_clone3}, ENOSYS},
      {{SYS_io_uring_setup}, ENOSYS},
      {{999}, ENOSYS}};
  std::string script, expected;
  for (const auto& [call, error] : calls) {
    absl::StrAppend(&script, "print syscall(", absl::StrJoin(call, ","),
                    ",0,0,0,0) < 0 ? $! + 0 : 0;");
    absl::StrAppend(&expected, error, "\n");
  }
  Run(Walled(absl::StrCat("perl -le '", script, "'")));
  EXPECT_EQ(Output(), expected) << Output(true);
}

TEST_F(SandboxTest, TheLegacyProfileAllowsUnlistedSystemCalls) {
  host_.legacy_seccomp = true;
  Reopen();
  Run(Walled("setarch -R echo allowed; unshare -U true || echo refused"));
  EXPECT_EQ(Output(), "allowed\nrefused\n") << end_->message;
}

// Returns an i386 program that exits with the errno of unshare(0).
std::string ProgramOf32Bits() {
  constexpr char kCode[] =
      "\xb8\x36\x01\0\0\x31\xdb\xcd\x80"  // eax = unshare(0)
      "\x29\xc3\xb8\x01\0\0\0\xcd\x80";   // exit(-eax)
  constexpr uint32_t kBase = 0x804'8000;
  constexpr uint32_t kHeads = sizeof(Elf32_Ehdr) + sizeof(Elf32_Phdr);
  constexpr uint32_t kSize = kHeads + sizeof(kCode);
  const Elf32_Ehdr file = {
      .e_ident = {ELFMAG0, 'E', 'L', 'F', ELFCLASS32, ELFDATA2LSB, EV_CURRENT},
      .e_type = ET_EXEC,
      .e_machine = EM_386,
      .e_entry = kBase + kHeads,
      .e_phoff = sizeof(Elf32_Ehdr),
      .e_phentsize = sizeof(Elf32_Phdr),
      .e_phnum = 1};
  const Elf32_Phdr part = {.p_type = PT_LOAD,
                           .p_vaddr = kBase,
                           .p_filesz = kSize,
                           .p_memsz = kSize,
                           .p_flags = PF_R | PF_X};
  const auto bytes = [](const auto& thing) {
    return std::string(reinterpret_cast<const char*>(&thing), sizeof(thing));
  };
  return bytes(file) + bytes(part) + bytes(kCode);
}

TEST_F(SandboxTest, AProgramOf32BitsRunsUnderTheSameFilter) {
  std::ofstream(root_ + "/old") << ProgramOf32Bits();
  if (!HostRuns("cd " + root_ + "; chmod +x old; ./old")) {
    GTEST_SKIP() << "the host runs none for i386";
  }
  ProcessSpec spec = Shell("local/old");
  spec.files = {{"local/old", ProgramOf32Bits(), 0755}};
  ASSERT_EQ(Run(spec).exit_code, 0);
  spec.isolation = Walled("").isolation;
  EXPECT_EQ(Run(spec).exit_code, EPERM);
}

TEST_F(SandboxTest, EachAllocationHasItsOwnUserUnlessOneIsNamed) {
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

TEST_F(SandboxTest, ATaskThatExceedsItsMemoryIsKilledAsAWhole) {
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

TEST_F(SandboxTest, CpuIsSharedByMhzAndCappedWhenAskedFor) {
  host_.core_mhz = 2000;
  Reopen();
  Begin(Walled("echo up; exec sleep 99"));
  EXPECT_THAT(Limit({"cpu.shares", "cpu.weight"}),
              testing::AnyOf("500\n", "19\n"));
  EXPECT_THAT(Limit({"cpu.cfs_quota_us", "cpu.max"}),
              testing::StartsWith("25000"));
}

TEST_F(SandboxTest, AProgramWithoutHandlersEndsByItsSignalAndItsLease) {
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

TEST_F(SandboxTest, ScriptRunsInSandboxAndCleansUp) {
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

TEST_F(SandboxTest, AScriptMountsNothingOnTheHost) {
  ASSERT_TRUE(TakeSharedMounts());
  Begin(Walled("echo up; exec sleep 99"));
  const env::Descriptor mounts(open("/proc/self/mounts", O_RDONLY | O_CLOEXEC));
  ASSERT_TRUE(mounts.ok());
  EXPECT_TRUE(Ask(Script("true")).passed);
  pollfd change = {mounts.get(), POLLPRI};
  EXPECT_EQ(poll(&change, 1, 0), 0);
}

TEST_F(SandboxTest, NothingOutlivesAKilledSupervisorEvenWithoutAnAgent) {
  Begin(Walled("cd /tmp; " + std::string(kRunaway) + "exec sleep 99"));
  Reopen();
  // The supervisor is the only live child of this process.
  KillChildren();
  EXPECT_TRUE(Until([this] { return Limit({"cgroup.procs"}).empty(); }));
  EXPECT_THAT(CgroupsOf(Brand()), testing::Not(IsEmpty()));
  processes_->Attach(id_, Observe());
  EXPECT_EQ(AwaitEnd().kind, Kind::kVanished);
  EXPECT_THAT(CgroupsOf(Brand()), IsEmpty());
}

TEST_F(SandboxTest, RemoveEndsATaskAndItsCgroups) {
  Begin(Walled("trap '' INT; echo up; exec sleep 99"));
  const uint64_t brand = Brand();
  Reopen();
  Remove();
  EXPECT_THAT(CgroupsOf(brand), IsEmpty());
}

}  // namespace
}  // namespace jaco::agent
