#include "jaco/agent/copier/freezer.h"

#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/task/task_remains.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/process_table.h"

namespace jaco::agent::copier {
namespace {

// A process cannot stop while it waits for the stopped child of its vfork.
constexpr Duration kStopSignalTimeout = Seconds(2);

bool HasStopped(pid_t pid) {
  const std::string threads = absl::StrCat("/proc/", pid, "/task/");
  return absl::c_all_of(NamesInPath(threads), [&](const std::string& name) {
    const env::Descriptor thread =
        env::OpenDirectoryAt(AT_FDCWD, threads + name);
    return absl::StrContains("TtZX",
                             env::StatFields(thread.get())[env::kStateField]);
  });
}

void SetCgroupFile(const std::string& path, absl::string_view value) {
  env::WriteAll(env::OpenRegularAt(AT_FDCWD, path, O_WRONLY).get(), value);
}

}  // namespace

Freezer::Freezer(uint64_t brand) : brand_(brand) {
  for (const std::string& cgroup : CgroupsOf(brand)) {
    if (access((cgroup + "/freezer.state").c_str(), W_OK) == 0) v1_ = cgroup;
    if (access((cgroup + "/cgroup.freeze").c_str(), W_OK) == 0) v2_ = cgroup;
  }
}

bool Freezer::Freeze(Duration elapsed) {
  if (!v1_.empty()) return FreezeInCgroupV1(elapsed);
  if (!v2_.empty()) {
    SetCgroupFile(v2_ + "/cgroup.freeze", "1");
    return !absl::StrContains(ReadOrEmpty(v2_ + "/cgroup.events"), "frozen 0");
  }
  // A process may fork just before it stops, so the list must be stable.
  const bool have_stopped =
      absl::c_all_of(pids_, HasStopped) || elapsed > kStopSignalTimeout;
  const std::vector<pid_t> before = std::exchange(pids_, SignalAll(SIGSTOP));
  return have_stopped && before == pids_;
}

// A thread in execve waits for the other threads of its process to exit, and
// cannot be frozen meanwhile. If those are frozen already, only a thaw ends the
// deadlock. `runc exec`, and so each script check, has such a thread. The thaws
// become rarer, so that a task which waits for a slow disk does freeze.
bool Freezer::FreezeInCgroupV1(Duration elapsed) {
  SetCgroupFile(v1_ + "/freezer.state", "FROZEN");
  const std::string state = ReadOrEmpty(v1_ + "/freezer.state");
  if (state.empty() || absl::StartsWith(state, "FROZEN")) return true;
  if (elapsed >= next_thaw_) {
    next_thaw_ = elapsed + elapsed / 2;
    Thaw();
  }
  return false;
}

void Freezer::Thaw() const {
  if (!v1_.empty()) return SetCgroupFile(v1_ + "/freezer.state", "THAWED");
  if (!v2_.empty()) return SetCgroupFile(v2_ + "/cgroup.freeze", "0");
  SignalAll(SIGCONT);
}

std::vector<pid_t> Freezer::SignalAll(int number) const {
  std::vector<pid_t> pids = BrandedProcesses()[brand_];
  for (const pid_t pid : pids) kill(pid, number);
  return pids;
}

}  // namespace jaco::agent::copier
