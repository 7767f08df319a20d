// The fixture for tests that run isolated tasks.

#ifndef JACO_AGENT_SUPERVISOR_SANDBOX_TEST_H_
#define JACO_AGENT_SUPERVISOR_SANDBOX_TEST_H_

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/agent/env/testing/host_probes.h"
#include "jaco/agent/supervisor/isolation_trial.h"
#include "jaco/agent/supervisor/posix_processes_test.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/agent/task/task_remains.h"

namespace jaco::agent {

class SandboxTest : public PosixProcessesTest {
 protected:
  // Skips the test only if the host forbids isolation. Any other failure of
  // TryIsolation is a bug.
  void SetUp() override {
    if (!HasOtherUsers()) GTEST_SKIP() << "needs root";
    static const bool kIsAllowed = HostAllowsContainers();
    if (!kIsAllowed) GTEST_SKIP() << "needs runc, namespaces and cgroups";
    static const auto* const kTrial =
        new absl::Status(TryIsolation({root_}, &logger_));
    ASSERT_TRUE(kTrial->ok()) << *kTrial;
  }

  static ProcessSpec Walled(absl::string_view script) {
    ProcessSpec spec = Shell(script);
    spec.isolation = Isolation{.cpu_mhz = 500, .memory_mb = 64};
    return spec;
  }

  // Gives the test its own mount namespace with shared mounts, as under
  // systemd.
  bool TakeSharedMounts() {
    const bool has_them =
        unshare(CLONE_NEWNS) == 0 &&
        mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
        mount(nullptr, "/", nullptr, MS_REC | MS_SHARED, nullptr) == 0;
    Reopen();
    return has_them;
  }

  uint64_t Brand() const {
    const env::Descriptor control = env::OpenDirectoryAt(
        AT_FDCWD, ControlPath(root_, id_.allocation, id_.task));
    return (*ReadLastRecord(control.get()))->brand;
  }

  // Returns the contents of the first of `names` found in the task's cgroups.
  std::string Limit(const std::vector<std::string>& names) const {
    for (const std::string& cgroup : CgroupsOf(Brand())) {
      for (const std::string& name : names) {
        const auto text =
            env::ReadAt(AT_FDCWD, absl::StrCat(cgroup, "/", name), 99);
        if (text) return *text;
      }
    }
    return "";
  }
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_SANDBOX_TEST_H_
