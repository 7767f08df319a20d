#include "jaco/cli/io/child_process.h"

#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace jaco::cmd {
namespace {

int CodeOf(const std::vector<std::string>& command, int signal = 0) {
  static const TerminationSignals kSignals;
  ChildProcess child(command, {{"JACO_TEST", "7"}});
  if (signal != 0) child.Send(signal);
  while (!child.ExitCode().has_value()) kSignals.Wait(absl::Seconds(1));
  return *child.ExitCode();
}

TEST(ChildProcessTest, ExitCodes) {
  EXPECT_EQ(CodeOf({"true"}), 0);
  EXPECT_EQ(CodeOf({"sh", "-c", "exit $JACO_TEST"}), 7);
  EXPECT_EQ(CodeOf({"sleep", "60"}, SIGTERM), 128 + SIGTERM);
  EXPECT_EQ(CodeOf({"/no/such/program"}), 127);
  EXPECT_EQ(CodeOf({"/etc/passwd"}), 126);
}

// The read end of the pipe sees EOF once the command has exited.
TEST(ChildProcessTest, DiesWithItsParent) {
  int out[2] = {};
  ASSERT_EQ(pipe(out), 0);
  const pid_t parent = fork();
  if (parent == 0) {
    dup2(out[1], STDOUT_FILENO);
    close(out[0]);
    close(out[1]);
    const ChildProcess child({"sh", "-c", "echo begun; exec sleep 600"}, {});
    while (true) pause();
  }
  close(out[1]);
  std::string said(100, '\0');
  ASSERT_EQ(read(out[0], said.data(), said.size()), 6);
  kill(parent, SIGKILL);
  waitpid(parent, nullptr, 0);
  pollfd end = {.fd = out[0], .events = POLLIN, .revents = 0};
  ASSERT_EQ(poll(&end, 1, 30'000), 1) << "the command runs on";
  EXPECT_EQ(read(out[0], said.data(), said.size()), 0);
  close(out[0]);
}

TEST(ChildProcessTest, SignalsAreHeldBack) {
  const TerminationSignals signals;
  // Discard the SIGCHLD signals from the children of earlier tests.
  while (signals.Wait(absl::ZeroDuration()).has_value()) {
  }
  raise(SIGTERM);
  const std::optional<siginfo_t> signal = signals.Wait(absl::ZeroDuration());
  ASSERT_TRUE(signal.has_value());
  EXPECT_EQ(signal->si_signo, SIGTERM);
  EXPECT_TRUE(TerminationSignals::IsTermination(*signal));
}

}  // namespace
}  // namespace jaco::cmd
