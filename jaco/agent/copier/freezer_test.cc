#include "jaco/agent/copier/freezer.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdint>
#include <fstream>
#include <string>
#include <thread>

#include "jaco/agent/copier/child.h"
#include "jaco/agent/task/task_remains.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/posix_clock.h"

namespace jaco::agent::copier {
namespace {

// Has threads when it calls execve, as `runc exec` has. Writes a byte first.
int ExecWithThreads(int progress) {
  for (int i = 0; i < 8; ++i) {
    std::thread([] {
      while (true) usleep(100);
    }).detach();
  }
  env::WriteAll(progress, ".");
  return execl("/bin/true", "true", nullptr);
}

// Without a freezer of cgroup v1, the task is frozen by signals.
int RunTaskThatExecs(uint64_t brand, int progress) {
  const std::string cgroup = "/sys/fs/cgroup/freezer/" + CgroupName(brand);
  if (mkdir(cgroup.c_str(), 0700) == 0)
    std::ofstream(cgroup + "/cgroup.procs") << getpid();
  TakeBrand(brand);
  while (true)
    Child::Fork([&] { return ExecWithThreads(progress); }).Finish(Seconds(60));
}

bool AwaitFrozen(Freezer& freezer) {
  const env::PosixClock clock;
  const Instant start = clock.Now();
  while (!freezer.Freeze(clock.Now() - start)) {
    if (clock.Now() - start > Seconds(30)) return false;
    usleep(1000);
  }
  return true;
}

// Consumes the bytes that arrive within the time.
bool HasProgress(int progress, Duration time) {
  pollfd readable = {progress, POLLIN};
  char bytes[4096];
  return poll(&readable, 1, static_cast<int>(time.milliseconds())) == 1 &&
         read(progress, bytes, sizeof(bytes)) > 0;
}

TEST(FreezerTest, FreezesATaskWhoseThreadsCallExec) {
  const uint64_t brand = NewBrand();
  const auto ends = NewSocketPair();
  const int progress = ends[0].get();
  const Child task =
      Child::Fork([&] { return RunTaskThatExecs(brand, ends[1].get()); });
  for (int i = 0; i < 40 && !HasFailure(); ++i) {
    EXPECT_TRUE(HasProgress(progress, Seconds(30)));
    Freezer freezer(brand);
    usleep(i * 10);
    EXPECT_TRUE(AwaitFrozen(freezer));
    HasProgress(progress, Duration());
    EXPECT_FALSE(HasProgress(progress, Milliseconds(10)));
    freezer.Thaw();
  }
  while (!CleanUpLeftovers(brand)) usleep(1000);
}

}  // namespace
}  // namespace jaco::agent::copier
