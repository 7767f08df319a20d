#include "jaco/agent/supervisor/container_copy.h"

#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/wait.h>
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
#include "jaco/jobs/files/staged_archive.h"

namespace jaco::agent {
namespace {

struct TarRun {
  std::string directory;
  std::vector<std::string> command;
  std::string unpacked_name = {};  // Empty if tar packs.
  bool keeps_owners = false;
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
                jobs::files::UnpackCommand(target->name, spec.keeps_owners),
                target->name, spec.keeps_owners};
  // Otherwise a service could lose access to its own directory.
  run.command.emplace_back("--no-overwrite-dir");
  return run;
}

bool BecomeMappedRoot(const env::Descriptor& users) {
  return setns(users.get(), CLONE_NEWUSER) == 0 && setgid(0) == 0 &&
         setuid(0) == 0;
}

// Returns only on failure.
absl::Status BecomeTar(const TarRun& run) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  execve(run.command[0].c_str(), env::PointersTo(run.command).data(),
         env::PointersTo({}).data());
  return env::ErrnoStatus("run", "the node's /bin/tar", errno);
}

// Sets `result` to tar's wait status.
absl::Status UnpackInStages(TarRun run, int& result) {
  jobs::files::StagedArchive archive(run.unpacked_name, run.keeps_owners);
  for (const std::string& option : archive.TarOptions())
    run.command.push_back(option);
  int ends[2];
  const pid_t tar = pipe2(ends, O_CLOEXEC) == 0 ? fork() : -1;
  if (tar < 0) return env::ErrnoStatus("start", "tar", errno);
  if (tar == 0) {
    dup2(ends[0], STDIN_FILENO);
    return BecomeTar(run);
  }
  close(ends[0]);
  signal(SIGPIPE, SIG_IGN);
  absl::Status status = archive.Feed(STDIN_FILENO, ends[1]);
  close(ends[1]);
  while (waitpid(tar, &result, 0) < 0 && errno == EINTR) continue;
  if (!status.ok() || result != 0) return status;
  status = archive.Install();
  if (status.ok() && archive.has_skipped_devices())
    env::WriteAll(STDERR_FILENO, "device files were left out\n");
  return status;
}

// Exits with tar's code, unless the archive is refused.
absl::Status UnpackWithTar(const TarRun& run) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  int result = -1;
  absl::Status status = UnpackInStages(run, result);
  if (!status.ok() || result == 0) return status;
  _exit(WIFEXITED(result) ? WEXITSTATUS(result) : 128 + WTERMSIG(result));
}

// The container can change its files at any time. The plan therefore decides
// only what the user gets, while FindInRoot and the jail keep tar inside the
// container.
absl::Status RunTarInContainer(const LaunchSpec& launch_spec, pid_t task,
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
  return run->unpacked_name.empty() ? BecomeTar(*run) : UnpackWithTar(*run);
}

}  // namespace

absl::StatusOr<ExecProcess> StartContainerCopy(const LaunchSpec& launch_spec,
                                               pid_t task,
                                               const jobs::ExecSpec& spec) {
  if (!launch_spec.spec.isolation || !launch_spec.spec.isolation->docker)
    return absl::FailedPreconditionError("the task is not a container");
  return ForkWithPipes(
      [&] { return RunTarInContainer(launch_spec, task, spec); },
      /*failure_code=*/jobs::files::kTarFileChanged + 1);
}

}  // namespace jaco::agent
