#include "jaco/compose/cli/compose_commands.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/deletion.h"
#include "jaco/compose/cli/project_command.h"
#include "jaco/compose/cli/services/service_commands.h"
#include "jaco/compose/cli/stack_namespace.h"
#include "jaco/compose/cli/stack_update.h"
#include "jaco/compose/cli/workstation.h"
#include "jaco/compose/compose.h"
#include "jaco/jobs/cli/job_input_files.h"
#include "jaco/jobs/cli/output/command_monitor.h"
#include "jaco/jobs/cli/output/command_problems.h"

namespace jaco::compose::cli {
namespace {

struct ComposeOptions {
  std::string overlay;
  std::string overlay_by_flag;
  std::string compose;
  ProjectOptions project;
  std::vector<std::string> recreate;
  std::string pull;
  bool dry_run = false;
  bool wait = false;
  bool with_registry_auth = false;
  bool quiet = false;
  bool lists_services = false;
  bool lists_volumes = false;
};

ComposeFiles ComposeFilesOf(jobs::cli::JobClient& client,
                            const ComposeOptions& options) {
  ComposeFiles files{.overlay = options.overlay + options.overlay_by_flag,
                     .project = options.project,
                     .workstation = WorkstationOf(client.world())};
  if (options.compose.empty()) return files;
  files.project.files.insert(files.project.files.begin(), options.compose);
  if (files.overlay.empty() &&
      jobs::cli::JobInputFiles("").Exists(kUsualOverlay).value_or(true))
    files.overlay = kUsualOverlay;
  return files;
}

// Prints the error or the warnings from reading a project.
template <typename Result>
std::optional<Result> ReportCompose(jobs::cli::JobClient& client,
                                    absl::StatusOr<Result> result) {
  std::optional<Result> composed = client.Take(std::move(result));
  if (composed) TellWarnings(client, composed->warnings);
  return composed;
}

int Apply(jobs::cli::JobClient& client, const ComposeOptions& options) {
  if (options.dry_run && options.wait) {
    return client.Fail(ErrorCode::kValidationFailed,
                       "give either --dry-run or --wait");
  }
  StackUpdate update(&client, ComposeFilesOf(client, options),
                     {.images = {.pull = options.pull,
                                 .sends_logins = options.with_registry_auth,
                                 .dry_run = options.dry_run},
                      .recreate = options.recreate});
  if (!update.Translate() || !update.Prepare()) return 1;
  if (options.dry_run) return update.ShowPlan();
  const std::string id = update.composed().job.id();
  const auto before = AllocationsBefore(client, options.wait, id);
  const auto answer = before ? update.Submit(update.deployed()) : std::nullopt;
  return answer ? FollowChange(client, options.wait, id, *answer, *before) : 1;
}

int Validate(jobs::cli::JobClient& client, const ComposeOptions& options) {
  if (!options.overlay.empty() && !options.overlay_by_flag.empty()) {
    return client.Fail(
        ErrorCode::kValidationFailed,
        "give the overlay either as an argument or with --jaco, not both");
  }
  ComposeFiles files = ComposeFilesOf(client, options);
  files.standalone = !options.compose.empty() && options.overlay.empty() &&
                     options.overlay_by_flag.empty();
  const auto composed = ReportCompose(
      client, client.wants_table() ? CheckCompose(files) : ReadCompose(files));
  if (!composed) return 1;
  if (client.wants_table()) {
    int64_t services = 0;
    for (const jobs::Group& group : composed->job.groups())
      services += group.tasks_size();
    return client.Say(cmd::Line("Valid: ", cmd::Counted(services, "service")));
  }
  if (HasPlaceholders(*composed)) {
    TellWarnings(client, {"the job has placeholders for files, images or "
                          "secrets, which only `jaco apply` fills in"});
  }
  return client.session().PrintBody(
      absl::StrCat("{", JobMember(composed->job), "}"));
}

int PrintProject(jobs::cli::JobClient& client, const ComposeOptions& options) {
  const auto config =
      ReportCompose(client, ReadComposeConfig(ComposeFilesOf(client, options)));
  if (!config || options.quiet) return config ? 0 : 1;
  if (!options.lists_services && !options.lists_volumes)
    return client.session().PrintBody(config->json);
  std::string names;
  for (const auto& [name, value] :
       cmd::Json::Parse(config->json)
           .value_or(
               cmd::Json())[options.lists_services ? "services" : "volumes"]
           .Members())
    names += cmd::Line(name);
  return client.Say(names);
}

cmd::Command WithProjectOptions(cmd::Command command, ComposeOptions& options) {
  ProjectOptions& project = options.project;
  return command
      .Option("overlay", &options.overlay,
              "Path of the overlay (default: the project's jaco.yaml, if any)")
      .Each("-f,--file", &project.files,
            "Read this compose file; repeat to merge several (default: "
            "compose.yaml and its override file)")
      .Option("-p,--project-name", &project.name,
              "Set the name of the project and its stack")
      .Option("--project-directory", &project.directory,
              "Resolve relative paths here (default: the directory of the "
              "first compose file)")
      .Each("--env-file", &project.env_files,
            "Read variables from this file instead of .env; repeatable")
      .Each("--profile", &project.profiles,
            "Enable the services of this profile; repeatable");
}

}  // namespace

std::optional<cmd::Json> FindComposed(jobs::cli::JobClient& client,
                                      const std::string& name) {
  auto job = name.empty() ? cmd::Json()
                          : client.GetIfAny(jobs::cli::PathOf("job", name));
  if (!job || jobs::cli::IsComposed(*job)) return job;
  client.Fail(ErrorCode::kNotFound,
              absl::StrCat("there is no deployment \"", name, "\"; ",
                           job->IsNull()
                               ? "`jaco status` lists them"
                               : "the job with that name was not created from "
                                 "a compose file; manage it with `jaco job`"));
  return std::nullopt;
}

void TellWarnings(jobs::cli::JobClient& client,
                  const std::vector<std::string>& warnings) {
  for (const std::string& warning : warnings)
    client.session().Tell(cmd::Line("Warning: ", warning));
}

std::optional<cmd::Json> AllocationsBefore(jobs::cli::JobClient& client,
                                           bool wait, const std::string& id) {
  return wait ? client.GetIfAny(jobs::cli::PathOf("job", id, "/allocations"))
              : cmd::Json();
}

int FollowChange(jobs::cli::JobClient& client, bool wait, const std::string& id,
                 const cmd::Json& answer, const cmd::Json& before) {
  const std::string evaluation = answer["EvalID"].Text();
  if (!wait || evaluation.empty()) return 0;
  return jobs::cli::FollowEvaluation(client, id, evaluation, before,
                                     jobs::cli::WaitScope::kOutcome);
}

void AddComposeCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<ComposeOptions>();
  const auto project_name = [options](jobs::cli::JobClient& client) {
    const auto config = ReadComposeConfig(ComposeFilesOf(client, *options));
    return config.ok() ? config->name : "";
  };
  WithProjectOptions(
      AddStackCommand(line, "apply",
                      "Deploy a compose file, or update its stack",
                      "apply jaco.yaml", jobs::cli::WithOptions(options, Apply),
                      project_name),
      *options)
      .Option(
          "--compose", &options->compose,
          "Read this compose file, with the overlay of the working directory")
      .Flag("--with-registry-auth", &options->with_registry_auth,
            "Store your Docker logins in the cluster to pull private images")
      .Each("--recreate", &options->recreate,
            "Restart this service with new replicas, even if it is unchanged; "
            "repeatable")
      .Choice(
          "--pull", &options->pull, {"always", "missing", "never"},
          "Pull images with this policy instead of each service's pull_policy")
      .Flag("--dry-run", &options->dry_run, "Only show what would change")
      .Flag("--wait", &options->wait, "Wait until the replicas are healthy");
  WithProjectOptions(
      line.Add("validate",
               "Check a compose file and its overlay, without a server",
               "validate jaco.yaml", jobs::cli::WithClient(options, Validate)),
      *options)
      .Option("--jaco", &options->overlay_by_flag,
              "Give the overlay as an option instead of an argument")
      .Option("--compose", &options->compose,
              "Check this compose file, with an overlay only if one is named")
      .Output()
      .ThisHost();
  AddComposeGroup(line);
  AddServiceCommands(line);
  WithProjectOptions(
      line.Add(
          "compose config",
          "Print the merged and normalized compose project, without a server",
          "compose config --profile debug",
          jobs::cli::WithClient(options, PrintProject)),
      *options)
      .Flag("-q,--quiet", &options->quiet, "Only check the files")
      .Flag("--services", &options->lists_services,
            "Print the names of the services")
      .Flag("--volumes", &options->lists_volumes,
            "Print the names of the volumes")
      .Output()
      .ThisHost();
  AddComposeViewCommands(line);
  AddRollbackCommand(line);
  const auto deletion = std::make_shared<DeleteOptions>();
  AddStackCommand(line, "delete", "Stop and delete a compose stack",
                  "delete shop",
                  jobs::cli::WithOptions(deletion, DeleteComposed),
                  StackIn(&deletion->deployment))
      .Required("stack", &deletion->deployment, "Name of the stack")
      .Flag("--wait", &deletion->wait, "Wait until the replicas have stopped")
      .Flag("--volumes", &deletion->volumes,
            "Also delete its volumes, except those of bind mounts");
}

}  // namespace jaco::compose::cli
