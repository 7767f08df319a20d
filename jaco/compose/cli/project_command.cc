#include "jaco/compose/cli/project_command.h"

#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/compose/cli/stack_namespace.h"
#include "jaco/compose/cli/workstation.h"

namespace jaco::compose::cli {
namespace {

absl::StatusOr<std::string> ReadProjectName(const ComposeFiles& files) {
  if (!files.project.name.empty()) return files.project.name;
  const auto config = ReadComposeConfig(files);
  if (config.ok()) return config->name;
  const Environment& variables = files.workstation.environment;
  const auto name = variables.find("COMPOSE_PROJECT_NAME");
  if (CodeOf(config.status()) == ErrorCode::kNotFound &&
      files.project.files.empty() && name != variables.end() &&
      !name->second.empty())
    return name->second;
  return config.status();
}

}  // namespace

void AddComposeGroup(cmd::CommandLine& line) {
  line.Group("compose", "Run the compose project in the working directory");
}

cmd::Command AddProjectCommand(cmd::CommandLine& line, const std::string& name,
                               const std::string& help,
                               const std::string& example, RunInProject run) {
  AddComposeGroup(line);
  const auto chosen = std::make_shared<ComposeFiles>();
  // All reads share one workstation, because a pipe can be read only once.
  const auto files = [chosen](jobs::cli::JobClient& client) {
    if (!chosen->workstation.read)
      chosen->workstation = WorkstationOf(client.world());
    return *chosen;
  };
  ProjectOptions& project = chosen->project;
  return AddStackCommand(
             line, "compose " + name, help, example,
             [files, run = std::move(run)](jobs::cli::JobClient& client) {
               return run(client, files(client));
             },
             [files](jobs::cli::JobClient& client) {
               return ReadProjectName(files(client)).value_or("");
             })
      .Each("--file", &project.files,
            "Read this compose file; repeatable (also `jaco compose -f FILE`)")
      .Option("--project-name", &project.name,
              "Use this project and stack (also `jaco compose -p NAME`)")
      .Option("--project-directory", &project.directory,
              "Resolve relative paths here (default: the directory of the "
              "first compose file)")
      .Each("--env-file", &project.env_files,
            "Read variables from this file instead of .env; repeatable")
      .Each("--profile", &project.profiles,
            "Enable the services of this profile; repeatable")
      .Option("--overlay", &chosen->overlay,
              "Read this overlay (default: the project's jaco.yaml, if any)");
}

std::optional<std::string> ProjectName(jobs::cli::JobClient& client,
                                       const ComposeFiles& files) {
  return client.Take(ReadProjectName(files));
}

std::optional<cmd::Json> FindProjectStack(jobs::cli::JobClient& client,
                                          const ComposeFiles& files) {
  const auto name = ProjectName(client, files);
  const auto job =
      name ? client.GetIfAny(jobs::cli::PathOf("job", *name)) : std::nullopt;
  if (!job) return std::nullopt;
  if (!job->IsNull()) return FindComposed(client, *name);
  client.Fail(ErrorCode::kNotFound,
              absl::StrCat("the project \"", *name,
                           "\" is not deployed; `jaco compose up` deploys it"));
  return std::nullopt;
}

}  // namespace jaco::compose::cli
