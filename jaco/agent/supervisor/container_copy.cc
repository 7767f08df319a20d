#include "jaco/agent/supervisor/container_copy.h"

#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/agent/container/task_bundle.h"
#include "jaco/agent/host/mounts.h"
#include "jaco/agent/images/image_root.h"
#include "jaco/agent/supervisor/confined_tar.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/files/copy_paths.h"

namespace jaco::agent {
namespace {

struct TarRun {
  std::string directory;
  std::vector<std::string> command;
};

env::Descriptor OpenNamespaceOf(pid_t pid, const char* kind) {
  const std::string path = absl::StrCat("/proc/", pid, "/ns/", kind);
  return env::Descriptor(open(path.c_str(), O_RDONLY | O_CLOEXEC));
}

// Must run in the container's root directory.
absl::StatusOr<TarRun> PlanTarRun(const jobs::ExecSpec& spec) {
  if (spec.copy == jobs::ExecSpec::kCopyOut) {
    const auto source =
        jobs::files::FindCopySource(spec.path, spec.follows_link);
    if (!source.ok()) return source.status();
    return TarRun{source->directory,
                  jobs::files::PackCommand(source->name,
                                           jobs::files::NameOfCopy(spec.path))};
  }
  const bool is_archive = spec.copy == jobs::ExecSpec::kCopyArchiveIn;
  const auto target = jobs::files::FindCopyTarget(
      spec.path, is_archive ? "." : spec.name,
      /*is_directory=*/spec.copy != jobs::ExecSpec::kCopyFileIn);
  if (!target.ok()) return target.status();
  if (is_archive && target->name != ".") {
    return absl::NotFoundError(absl::StrCat("cannot copy to ", spec.path,
                                            ": the directory does not exist"));
  }
  TarRun run = {target->directory,
                jobs::files::UnpackCommand(target->name, spec.keeps_owners)};
  // Otherwise a service could lose access to its own directory.
  run.command.emplace_back("--no-overwrite-dir");
  return run;
}

bool BecomeMappedRoot(const env::Descriptor& users) {
  return setns(users.get(), CLONE_NEWUSER) == 0 && setgid(0) == 0 &&
         setuid(0) == 0;
}

// The container can change its files at any time. The plan therefore decides
// only what the user gets, while FindInRoot and the jail keep tar inside the
// container. Returns only on failure.
absl::Status BecomeTarInContainer(const LaunchSpec& launch_spec, pid_t task,
                                  const jobs::ExecSpec& spec) {
  absl::Status status = EnterMountNamespace();
  if (!status.ok()) return status;
  const env::Descriptor own = OpenNamespaceOf(getpid(), "mnt");
  const env::Descriptor users = OpenNamespaceOf(task, "user");
  if (setns(OpenNamespaceOf(task, "mnt").get(), CLONE_NEWNS) != 0)
    return env::ErrnoStatus("enter", "the container", errno);
  const auto run = PlanTarRun(spec);
  if (!run.ok()) return run.status();
  const env::Descriptor tree =
      NewInertMount(FindInRoot("/", run->directory),
                    /*writes=*/spec.copy != jobs::ExecSpec::kCopyOut);
  const bool is_mapped = launch_spec.spec.isolation->docker->user_namespace();
  if (!tree.ok() || setns(own.get(), CLONE_NEWNS) != 0 ||
      !EnterTarJail(tree, BundlePath(launch_spec)) ||
      setgroups(0, nullptr) != 0 || (is_mapped && !BecomeMappedRoot(users)) ||
      !KeepOnlyFileCapabilities() || prctl(PR_CAPBSET_DROP, CAP_MKNOD) != 0 ||
      prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
    return env::ErrnoStatus("confine tar to", run->directory, errno);
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  execve(run->command[0].c_str(), env::PointersTo(run->command).data(),
         env::PointersTo({}).data());
  return env::ErrnoStatus("run", "the node's /bin/tar", errno);
}

}  // namespace

absl::StatusOr<ExecProcess> StartContainerCopy(const LaunchSpec& launch_spec,
                                               pid_t task,
                                               const jobs::ExecSpec& spec) {
  if (!launch_spec.spec.isolation || !launch_spec.spec.isolation->docker)
    return absl::FailedPreconditionError("the task is not a container");
  return ForkWithPipes(
      [&] { return BecomeTarInContainer(launch_spec, task, spec); },
      /*failure_code=*/jobs::files::kTarFileChanged + 1);
}

}  // namespace jaco::agent
