#include "jaco/agent/supervisor/task_home.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/supervisor/secrets_directory.h"
#include "jaco/agent/task/task_inputs.h"

namespace jaco::agent {
namespace {

absl::Status MakeSecrets(const LaunchSpec& launch_spec, TaskHome& home) {
  const ProcessSpec& spec = launch_spec.spec;
  const env::Descriptor previous =
      env::OpenDirectoryAt(kPreviousSecretsFd, ".");
  close(kPreviousSecretsFd);
  if (launch_spec.host.secrets_on_disk) return absl::OkStatus();
  auto secrets =
      MountSecrets(HomeOf(launch_spec),
                   {.size_mb = spec.secrets_mb,
                    .previous = previous.get(),
                    .shares_mounts = !spec.isolation && home.user.uid == 0});
  if (secrets.ok()) home.secrets = std::move(*secrets);
  if (!absl::IsUnimplemented(secrets.status())) return secrets.status();
  if (std::ranges::any_of(spec.files, [](const TaskFile& file) {
        return absl::StartsWith(file.path, "secrets/");
      })) {
    home.warning = absl::StrCat(
        "the secrets/ directories of tasks are on disk, because the agent "
        "cannot ",
        secrets.status().message());
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<TaskHome> MakeTaskHome(const LaunchSpec& launch_spec) {
  const ProcessSpec& spec = launch_spec.spec;
  const auto user = FindTaskUser(spec.isolation ? "" : spec.user);
  if (!user.ok()) return user.status();
  TaskHome home;
  home.user = *user;
  absl::Status status = MakeTaskDirectories(launch_spec, home.user);
  if (status.ok()) status = MakeSecrets(launch_spec, home);
  if (!status.ok()) return status;
  // A durable container does not have the directory.
  if (!spec.isolation || !spec.isolation->durable)
    home.api = ListenForTaskApi(HomeOf(launch_spec));
  if (spec.isolation) return home;
  const TaskDirectory directory(
      AllocationPath(launch_spec.root, launch_spec.id.allocation),
      launch_spec.id.task);
  status = directory.GiveToUser(spec.chown_paths);
  if (status.ok()) status = directory.Write(spec.files);
  if (!status.ok()) return status;
  return home;
}

}  // namespace jaco::agent
