#include "jaco/agent/container/task_hooks.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/agent/container/runc_config.h"
#include "jaco/agent/container/task_bundle.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/mounts.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/images/image_root.h"
#include "jaco/agent/task/task_remains.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr size_t kHookFileBytesMax = 32 << 20;

// The description is a file in memory, because it has the environment. The
// input is a pipe, because runc would give the host's /dev/null to the
// container.
absl::Status RunHook(const LaunchSpec& launch_spec, pid_t task,
                     const TaskHook& hook, int out) {
  const auto text = DescribeHook(launch_spec, task, hook);
  if (!text.ok()) return text.status();
  const env::Descriptor file(memfd_create("hook", MFD_CLOEXEC));
  int ends[2];
  if (!env::WriteAll(file.get(), *text) || pipe2(ends, O_CLOEXEC) != 0)
    return env::ErrnoStatus("make", "its input", errno);
  close(ends[1]);
  const env::Descriptor input(ends[0]);
  const auto pid =
      RunDetached(BundlePath(launch_spec), "exec", {}, {input.get(), out, out},
                  {"--process", SharedPathOf(file)});
  if (!pid.ok()) return pid.status();
  int status = 0;
  if (waitpid(*pid, &status, 0) != *pid)
    return env::ErrnoStatus("wait for", "its process", errno);
  if (status == 0) return absl::OkStatus();
  return absl::UnknownError(
      absl::StrCat("exit code ", WIFEXITED(status) ? WEXITSTATUS(status)
                                                   : 128 + WTERMSIG(status)));
}

}  // namespace

absl::StatusOr<std::string> DescribeHook(const LaunchSpec& launch_spec,
                                         pid_t task, const TaskHook& hook) {
  ProcessSpec spec = launch_spec.spec;
  if (hook.privileged()) spec.isolation->docker->set_privileged(true);
  const auto privileges =
      PrivilegesOf(spec, /*is_root=*/true, launch_spec.host);
  if (!privileges.ok()) return privileges.status();
  std::optional<Account> account;
  if (!hook.user().empty()) {
    const std::string root = absl::StrCat("/proc/", task, "/root/.");
    const auto found = FindAccount(
        hook.user(), ReadInRoot(root, "/etc/passwd", kHookFileBytesMax),
        ReadInRoot(root, "/etc/group", kHookFileBytesMax));
    if (!found.ok()) return found.status();
    account = *found;
    account->groups.push_back(account->gid);
  }
  const std::string path = BundlePath(launch_spec) + "/config.json";
  const env::Descriptor config(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!config.ok()) return env::ErrnoStatus("open", path, errno);
  return HookProcessOf(env::ReadRest(config.get(), kHookFileBytesMax), hook,
                       account, privileges->capabilities);
}

// Forking is safe for the same reason as in ForkScript.
pid_t ForkHooks(const LaunchSpec& launch_spec, const TaskLaunch& launch,
                pid_t task, const TaskHooks& hooks) {
  if (const pid_t pid = fork(); pid != 0) return pid;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  if (getppid() != launch.supervisor) _exit(1);
  env::KeepOnly({launch.err});
  TakeBrand(launch.brand);
  umask(022);
  EnterMountNamespace().IgnoreError();
  // runc gives the pipe to the hook's user, but the task must still be able to
  // open it as /dev/stderr.
  fchmod(launch.err, 0666);
  for (int i = 0; i < hooks.size(); ++i) {
    const absl::Status status =
        RunHook(launch_spec, task, hooks[i], launch.err);
    if (status.ok()) continue;
    env::WriteAll(launch.err, absl::StrCat("jaco: hook ", i + 1, " failed: ",
                                           status.message(), "\n"));
    _exit(1);
  }
  _exit(0);
}

}  // namespace jaco::agent
