#include "jaco/compose/cli/job_inputs.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/compose/cli/deployed_job.h"

namespace jaco::cmd {
namespace {

absl::StatusOr<std::string> ReadServiceSecret(
    const jobs::ComposeSecretSource& source) {
  if (!source.file.empty())
    return ReadInput(source.file, kSecretBytesMax, nullptr);
  if (source.value) return *source.value;
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat("the variable ", source.variable, " is not set"));
}

void CopyDeployedImage(const Json& deployed, const std::string& service,
                       jobs::Upload& image) {
  for (const Json& task : ServiceTasksOf(deployed)) {
    if (task["Name"].Text() != service) continue;
    for (const Json& upload : task["Uploads"].Items()) {
      if (upload["Type"].Text() != "image") continue;
      image.clear_digests();
      for (const Json& one : upload["Digests"].Items())
        image.add_digests(one.Text());
    }
  }
}

jobs::Task& TaskInSlot(jobs::Job& job, const jobs::ComposeSlot& slot) {
  return *job.mutable_groups(slot.group)->mutable_tasks(slot.task);
}

}  // namespace

bool AddSecrets(JobClient& client, SecretStore& store,
                jobs::ComposedJob& composed) {
  for (const jobs::ComposeSecret& secret : composed.secrets) {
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

void SkipBuilds(JobClient& client, const Json& deployed,
                jobs::ComposedJob& composed) {
  for (const jobs::ComposeBuild& build : std::exchange(composed.builds, {})) {
    client.session().Tell(Line("Note: a dry run does not build ", build.service,
                               ", so it shows no change to that image"));
    for (const jobs::ComposeSlot& slot : build.uploads) {
      jobs::Task& task = TaskInSlot(composed.job, slot);
      CopyDeployedImage(deployed, task.name(),
                        *task.mutable_uploads(slot.index));
    }
  }
}

}  // namespace jaco::cmd
