#include "jaco/compose/cli/compose_commands.h"

#include <boost/json/serialize.hpp>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/binds/deploy.h"
#include "jaco/compose/cli/deletion.h"
#include "jaco/compose/cli/form_choice.h"
#include "jaco/compose/cli/images/deployed_images.h"
#include "jaco/compose/cli/images/image_choice.h"
#include "jaco/compose/cli/job_inputs.h"
#include "jaco/compose/cli/project_command.h"
#include "jaco/compose/cli/registry_auth.h"
#include "jaco/compose/cli/revisions.h"
#include "jaco/compose/cli/secret_store.h"
#include "jaco/compose/cli/stack_changes.h"
#include "jaco/compose/cli/stack_namespace.h"
#include "jaco/compose/cli/stack_source.h"
#include "jaco/compose/cli/uploads/project_uploads.h"
#include "jaco/compose/cli/workstation.h"
#include "jaco/compose/compose.h"
#include "jaco/jobs/cli/job_input_files.h"
#include "jaco/jobs/cli/output/command_monitor.h"
#include "jaco/jobs/cli/output/command_plan.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/requirements.h"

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

std::string JobMember(const jobs::Job& job) {
  return R"("Job":)" + boost::json::serialize(jobs::JobToJson(job));
}

// Checks that every name belongs to a node. Returns false after printing an
// error.
bool KnowsHosts(jobs::cli::JobClient& client, std::set<std::string> names) {
  const auto hosts =
      names.empty() ? cmd::Json() : jobs::cli::HostsIfAllowed(client);
  if (!hosts || hosts->IsNull()) return hosts.has_value();
  for (const cmd::Json& host : hosts->Items()) names.erase(host["Name"].Text());
  if (names.empty()) return true;
  client.Fail(ErrorCode::kNodeNotFound,
              absl::StrCat("the overlay lists the host \"", *names.begin(),
                           "\", but no node with an agent has that name; `jaco "
                           "node status` lists them"));
  return false;
}

int ShowPlan(jobs::cli::JobClient& client, const jobs::Job& job,
             const cmd::Json& was) {
  const std::string body =
      absl::StrCat(R"({"Diff":true,)", JobMember(job), "}");
  const auto plan =
      client.Put(jobs::cli::PathOf("job", job.id(), "/plan"), body);
  if (!plan) return 1;
  if (!jobs::cli::ChangesAnything(*plan)) return client.Say("No changes\n");
  const cmd::Json unplaced = (*plan)["FailedTGAllocs"];
  const auto hosts = unplaced.Members().empty()
                         ? cmd::Json()
                         : jobs::cli::HostsIfAllowed(client);
  if (!hosts) return 1;
  const cmd::Json wanted = cmd::Json::Parse(body).value_or(cmd::Json())["Job"];
  return client.Say(absl::StrCat(
      DescribeStackChanges(was, wanted, "these files"), "\n",
      jobs::cli::FormatDiff((*plan)["Diff"]), "\n",
      jobs::cli::FormatDryRunResult(*plan, jobs::cli::JobTerms(wanted)),
      jobs::cli::WhyUnplaced(unplaced, wanted, *hosts)));
}

int RegisterCompose(jobs::cli::JobClient& client, const ComposeOptions& options,
                    const ComposedJob& composed, const cmd::Json& was) {
  const jobs::Job& job = composed.job;
  const auto before = AllocationsBefore(client, options.wait, job.id());
  if (!before) return 1;
  const auto answer = client.Put(
      "/v1/jobs", absl::StrCat("{", JobMember(job), R"(,"Submission":)",
                               SubmissionOfStack(client, composed), "}"));
  const auto is =
      answer ? client.Get(jobs::cli::PathOf("job", job.id())) : std::nullopt;
  if (!is) return 1;
  const bool same = !was.IsNull() && was["JobModifyIndex"].Number() ==
                                         (*is)["JobModifyIndex"].Number();
  if (!same) TellWarnings(client, DescribeStandIns(was, *is));
  if (client.Say(same ? cmd::Line("No changes")
                      : cmd::Line("Applied revision: ",
                                  RevisionOf((*is)["Version"]))) != 0)
    return 1;
  return FollowChange(client, options.wait, job.id(), *answer, *before);
}

bool HasPlaceholders(const ComposedJob& composed) {
  return !composed.packs.empty() || !composed.binds.empty() ||
         !composed.builds.empty() || !composed.secrets.empty();
}

// Finds problems such as a domain in use before anything is built or stored.
// Returns true after printing an error.
bool IsRefused(jobs::cli::JobClient& client, const jobs::Job& job) {
  const auto outcome =
      client.Repeat({"PUT", jobs::cli::PathOf("job", job.id(), "/plan"),
                     absl::StrCat("{", JobMember(job), "}")});
  // A token may be allowed to submit jobs but not to plan them.
  return !jobs::cli::HasCode(outcome, ErrorCode::kPermissionDenied) &&
         !client.Read(outcome);
}

// Completes and submits a job that may have secrets and uploads.
int ApplyContainers(jobs::cli::JobClient& client, const ComposeOptions& options,
                    ComposedJob& composed, const cmd::Json& was) {
  jobs::Job& job = composed.job;
  SecretStore secrets(&client, job.id());
  if (!secrets.LoadRevisions(was) || !AddSecrets(client, secrets, composed))
    return 1;
  if (!options.with_registry_auth) {
    KeepRegistryLogins(client, secrets, job);
  } else if (!SendRegistryLogins(client, secrets, job)) {
    return 1;
  }
  MarkRetried(client, was, job);
  if (options.dry_run) {
    SkipBuilds(client, was, composed);
  } else if (HasPlaceholders(composed) && IsRefused(client, job)) {
    return 1;
  }
  const auto blobs = client.Take(PrepareUploads(client.session(), composed));
  if (!blobs || !DeployBinds(client, was, options.dry_run, composed)) return 1;
  if (options.dry_run) return ShowPlan(client, job, was);
  if (!SendUploads(client, *blobs) || !secrets.Save()) return 1;
  return RegisterCompose(client, options, composed, was);
}

// Translates the files again with what their images declare. Returns false
// after printing an error.
bool PinImages(jobs::cli::JobClient& client, const ComposeOptions& options,
               ComposeFiles files, ChosenForm& chosen) {
  ComposedJob& composed = chosen.composed;
  if (!chosen.keeps_data ||
      !jobs::IsContainer(composed.job.groups(0).tasks(0))) {
    if (options.pull.empty() || options.pull == "missing") return true;
    client.Fail(ErrorCode::kConfigMismatch,
                "--pull needs `network: mesh`, and feature level 10 on all "
                "servers and nodes");
    return false;
  }
  if (!options.dry_run && !composed.builds.empty() &&
      IsRefused(client, composed.job))
    return false;
  ImageChoice choice(
      &client, {options.pull, options.with_registry_auth, options.dry_run},
      chosen.deployed);
  if (!choice.Choose(composed)) return false;
  if (choice.images().empty()) return true;
  files.images = choice.images();
  files.deployed_containers = DeployedContainersOf(chosen.deployed);
  auto second = ChooseForm(client, std::move(files));
  if (!second) return false;
  composed = std::move(second->composed);
  return choice.Deliver(composed);
}

int Apply(jobs::cli::JobClient& client, const ComposeOptions& options) {
  if (options.dry_run && options.wait) {
    return client.Fail(ErrorCode::kValidationFailed,
                       "give either --dry-run or --wait");
  }
  const ComposeFiles files = ComposeFilesOf(client, options);
  auto chosen = ChooseForm(client, files);
  if (!chosen || !KnowsHosts(client, chosen->composed.hosts) ||
      !PinImages(client, options, files, *chosen))
    return 1;
  ComposedJob& composed = chosen->composed;
  const cmd::Json& was = chosen->deployed;
  const jobs::Job& job = composed.job;
  TellWarnings(client, composed.warnings);
  if (!was.IsNull() && was["Type"].Text() != jobs::TypeName(job.type())) {
    return client.Fail(ErrorCode::kConflict,
                       absl::StrCat("a deployment cannot switch between global "
                                    "and replicated; run `jaco delete ",
                                    job.id(), "` first"));
  }
  if (const absl::Status status =
          MarkRecreated(was, options.recreate, composed.job);
      !status.ok()) {
    return client.Fail(CodeOf(status), status.message());
  }
  const auto wanted =
      cmd::Json::Parse(boost::json::serialize(jobs::JobToJson(job)));
  if (wanted) TellWarnings(client, DescribeRemovals(was, *wanted));
  if (jobs::IsContainer(job.groups(0).tasks(0))) {
    return ApplyContainers(client, options, composed, was);
  }
  if (options.with_registry_auth) {
    return client.Fail(
        ErrorCode::kValidationFailed,
        "--with-registry-auth needs `network: mesh`; on the host's network, "
        "set agent_registry_auth_file on the nodes");
  }
  return options.dry_run ? ShowPlan(client, job, was)
                         : RegisterCompose(client, options, composed, was);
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
  return config ? client.session().PrintBody(config->json) : 1;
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
  WithProjectOptions(
      line.Add(
          "compose config",
          "Print the merged and normalized compose project, without a server",
          "compose config --profile debug",
          jobs::cli::WithClient(options, PrintProject)),
      *options)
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
