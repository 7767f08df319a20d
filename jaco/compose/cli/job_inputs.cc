#include "jaco/compose/cli/job_inputs.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/compose/cli/images/image_history.h"

namespace jaco::compose::cli {
namespace {

absl::StatusOr<std::string> ReadServiceSecret(
    const ComposeSecretSource& source) {
  if (!source.file.empty())
    return cmd::ReadInput(source.file, cmd::kSecretBytesMax, nullptr);
  if (source.value) return *source.value;
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat("the variable ", source.variable, " is not set"));
}

void CopyDeployedImage(const cmd::Json& deployed, const std::string& service,
                       jobs::Upload& image) {
  for (const cmd::Json& task : ServiceTasksOf(deployed)) {
    if (task["Name"].Text() == service && !BuildOfTask(task).digests().empty())
      image = BuildOfTask(task);
  }
}

jobs::Task& TaskInSlot(jobs::Job& job, const ComposeSlot& slot) {
  return *job.mutable_groups(slot.group)->mutable_tasks(slot.task);
}

}  // namespace

bool AddSecrets(jobs::cli::JobClient& client, SecretStore& store,
                ComposedJob& composed) {
  for (const ComposeSecret& secret : composed.secrets) {
    const auto value = ReadServiceSecret(secret.source);
    if (!value.ok()) {
      client.Fail(CodeOf(value.status()),
                  absl::StrCat("secret \"", secret.name,
                               "\": ", value.status().message()));
      return false;
    }
    jobs::Task& task = TaskInSlot(composed.job, secret.slot);
    const std::string path =
        store.PathFor(composed.job.groups(secret.slot.group), task);
    if (!store.Add(path, secret.name, *value,
                   *task.mutable_templates(secret.slot.index))) {
      return false;
    }
  }
  return true;
}

void SkipBuilds(jobs::cli::JobClient& client, const cmd::Json& deployed,
                ComposedJob& composed) {
  for (const ComposeBuild& build : std::exchange(composed.builds, {})) {
    client.session().Tell(cmd::Line("Note: a dry run does not build ",
                                    build.service,
                                    ", so it shows no change to that image"));
    for (const ComposeSlot& slot : build.uploads) {
      jobs::Task& task = TaskInSlot(composed.job, slot);
      CopyDeployedImage(deployed, task.name(),
                        *task.mutable_uploads(slot.index));
    }
  }
}

}  // namespace jaco::compose::cli
