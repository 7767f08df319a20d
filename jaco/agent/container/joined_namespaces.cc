#include "jaco/agent/container/joined_namespaces.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/stat.h>

#include <boost/json/parse.hpp>
#include <cerrno>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/agent/container/task_bundle.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/mounts.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/images/image_root.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

// Returns 0 if the container has stopped.
int64_t MainProcessOf(const std::string& bundle) {
  boost::json::error_code error;
  boost::json::value state = boost::json::parse(
      RunTool({"runc", "--root", bundle + "/runc", "state", "task"})
          .value_or(""),
      error);
  if (!state.is_object() || state.get_object()["status"] != "running") return 0;
  return state.get_object()["pid"].to_number<int64_t>(error);
}

// Opens a task's directory in /proc. The second query shows that the pid was
// not reused in between.
env::Descriptor OpenSibling(LaunchSpec launch_spec, const std::string& task) {
  launch_spec.id.task = task;
  const std::string bundle = BundlePath(launch_spec);
  const int64_t pid = MainProcessOf(bundle);
  env::Descriptor process =
      env::OpenDirectoryAt(AT_FDCWD, absl::StrCat("/proc/", pid));
  if (MainProcessOf(bundle) != pid) return {};
  return process;
}

env::Descriptor OpenNamespaceAt(int directory, const char* path) {
  return env::Descriptor(openat(directory, path, O_RDONLY | O_CLOEXEC));
}

absl::Status SiblingIsDown(const std::string& task) {
  return absl::UnavailableError(absl::StrCat(
      "cannot join the namespace of task ", task, ", which is not running"));
}

// A mount can only be copied from within its namespace.
absl::Status ShareMemory(const env::Descriptor& process,
                         LaunchSpec& launch_spec) {
  absl::Status status = EnterMountNamespace();
  if (!status.ok()) return status;
  const env::Descriptor own = OpenNamespaceAt(AT_FDCWD, "/proc/self/ns/mnt");
  const env::Descriptor other = OpenNamespaceAt(process.get(), "ns/mnt");
  if (setns(other.get(), CLONE_NEWNS) != 0)
    return SiblingIsDown(launch_spec.spec.isolation->docker->ipc_task());
  const env::Descriptor tree =
      NewBindMount(FindInRoot("/", "/dev/shm"), 0, /*follows_host=*/false);
  if (setns(own.get(), CLONE_NEWNS) != 0)
    return env::ErrnoStatus("return to", "its mount namespace", errno);
  const std::string path = BundlePath(launch_spec) + "/shm";
  mkdir(BundlePath(launch_spec).c_str(), 0700);
  mkdir(path.c_str(), 0700);
  if (!AttachMount(tree, env::OpenDirectoryAt(AT_FDCWD, path)))
    return env::ErrnoStatus("share", "/dev/shm", errno);
  auto& mounts = launch_spec.spec.isolation->mounts;
  mounts.insert(mounts.begin(),
                TaskMount{TaskMount::Kind::kVolume, path, "/dev/shm"});
  return absl::OkStatus();
}

}  // namespace

absl::Status JoinedNamespaces::Open(LaunchSpec& launch_spec) {
  const auto& docker = launch_spec.spec.isolation->docker;
  if (!docker) return absl::OkStatus();
  if (!docker->pid_task().empty()) {
    pid_ = OpenNamespaceAt(OpenSibling(launch_spec, docker->pid_task()).get(),
                           "ns/pid");
    if (!pid_.ok()) return SiblingIsDown(docker->pid_task());
    launch_spec.spec.isolation->pid_namespace = SharedPathOf(pid_);
  }
  if (docker->ipc_task().empty()) return absl::OkStatus();
  const env::Descriptor process = OpenSibling(launch_spec, docker->ipc_task());
  ipc_ = OpenNamespaceAt(process.get(), "ns/ipc");
  if (!ipc_.ok()) return SiblingIsDown(docker->ipc_task());
  launch_spec.spec.isolation->ipc_namespace = SharedPathOf(ipc_);
  return ShareMemory(process, launch_spec);
}

}  // namespace jaco::agent
