// The fixture for tests that run real tasks.

#ifndef JACO_AGENT_SUPERVISOR_POSIX_PROCESSES_TEST_H_
#define JACO_AGENT_SUPERVISOR_POSIX_PROCESSES_TEST_H_

#include <fcntl.h>
#include <pwd.h>
#include <sys/fsuid.h>
#include <unistd.h>

#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/supervisor/posix_processes.h"
#include "jaco/agent/task/task_remains.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/env/posix/posix_disk.h"
#include "jaco/env/posix/posix_event_loop.h"
#include "jaco/env/posix/posix_file_system.h"

namespace jaco::agent {

inline bool Lives(int pid) {
  const auto stat =
      env::ReadAt(AT_FDCWD, absl::StrCat("/proc/", pid, "/stat"), 999);
  return stat && !stat->empty() && !absl::StrContains(*stat, ") Z ");
}

// A script that starts a process outside the task's session and environment,
// prints its pid, and continues.
inline constexpr absl::string_view kRunaway =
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

  // Returns true if tasks can run as other users. Root in a user namespace may
  // have no other user to switch to.
  static bool HasOtherUsers() {
    return geteuid() == 0 &&
           absl::StrContains(
               env::ReadAt(AT_FDCWD, "/proc/self/uid_map", 99).value_or(""),
               "4294967295");
  }

  void Reopen() {
    processes_ =
        *OpenPosixProcesses({root_, HasOtherUsers() ? "nobody" : "", host_},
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

  // Runs `script` as `user`, in a task that is named after the user.
  ProcessEnd RunAs(const std::string& user, absl::string_view script) {
    id_.task = user;
    ProcessSpec spec = Shell(script);
    spec.user = user;
    return Run(std::move(spec));
  }

  // Returns true if `user` can enter the directory of allocation a1 from
  // alloc/.
  bool GetsIntoA1(const char* user) const {
    const env::Descriptor all =
        env::OpenDirectoryAt(AT_FDCWD, root_ + "/alloc");
    const passwd& entry = *getpwnam(user);
    setfsgid(entry.pw_gid);
    setfsuid(entry.pw_uid);
    const bool gets_in = env::OpenDirectoryAt(all.get(), "a1/alloc").ok();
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

  // Starts the process and waits for its first line of output.
  std::string Begin(ProcessSpec spec) {
    processes_->Start(id_, std::move(spec), Observe());
    EXPECT_TRUE(Until(
        [this] { return running_ && absl::StrContains(Output(), "\n"); }));
    return Output();
  }

  ProbeResult Ask(Probe probe) {
    if (probe.timeout == Duration()) probe.timeout = Seconds(15);
    std::optional<ProbeResult> result;
    processes_->Ask(id_, std::move(probe),
                    [&](ProbeResult told) { result = std::move(told); });
    EXPECT_FALSE(result.has_value());
    EXPECT_TRUE(Until([&] { return result.has_value(); }));
    return result.value_or(ProbeResult{});
  }

  static Probe Script(absl::string_view script, Duration timeout = {}) {
    return {.kind = Probe::Kind::kScript,
            .timeout = timeout,
            .command = "sh",
            .args = {"-c", std::string(script)}};
  }

  absl::Status Write(std::vector<TaskFile> files) {
    std::optional<absl::Status> status;
    processes_->Write(id_, std::move(files),
                      [&](absl::Status told) { status = std::move(told); });
    Until([&] { return status.has_value(); });
    return status.value_or(absl::UnknownError("no answer"));
  }

  std::string root_ = testing::TempDir() + "/tasks-XXXXXX";
  IsolationOptions host_;
  env::PosixClock clock_;
  KeptLines logger_;
  env::PosixFileSystem files_;
  env::PosixEventLoop loop_;
  env::PosixDisk disk_{&loop_, &files_};
  std::unique_ptr<Processes> processes_;
  ProcessId id_ = {"a1", "web", 0};
  bool running_ = false;
  std::optional<ProcessEnd> end_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_POSIX_PROCESSES_TEST_H_
