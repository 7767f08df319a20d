// Implements `jaco compose up`.

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/compose/cli/project_command.h"
#include "jaco/compose/cli/services/attachment.h"
#include "jaco/compose/cli/services/deployed_stack.h"
#include "jaco/compose/cli/services/service_commands.h"
#include "jaco/compose/cli/services/service_watch.h"
#include "jaco/compose/cli/stack_update.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/service_labels.h"

namespace jaco::compose::cli {
namespace {

struct UpOptions {
  std::vector<std::string> services;
  std::vector<std::string> scales;
  std::string pull;
  std::optional<uint64_t> wait_timeout;
  AttachOptions attach;
  bool detach = false;
  bool wait = false;
  bool build = false;
  bool no_build = false;
  bool quiet_pull = false;
  bool force_recreate = false;
  bool no_recreate = false;
  bool no_deps = false;
  bool remove_orphans = false;
  bool dry_run = false;
  bool unused_flag = false;
  bool with_registry_auth = false;
  // If true, the services are only the dependencies of a run.
  bool is_for_run = false;
};

// Returns an empty string if the options fit together.
std::string ConflictOfUpOptions(const UpOptions& options) {
  const AttachOptions& attach = options.attach;
  if (options.build && options.no_build)
    return "give either --build or --no-build";
  if (options.force_recreate && options.no_recreate)
    return "give either --force-recreate or --no-recreate";
  if (options.wait_timeout && !options.wait)
    return "--wait-timeout needs --wait";
  if ((options.detach || options.wait) &&
      (attach.aborts_on_exit || attach.aborts_on_failure ||
       !attach.exit_code_from.empty()))
    return "--abort-on-container-exit, --abort-on-container-failure and "
           "--exit-code-from cannot be used with --detach or "
           "--wait";
  return "";
}

absl::StatusOr<ComposeFiles> FilesForUp(ComposeFiles files,
                                        const UpOptions& options) {
  files.project.services = options.services;
  for (const std::string& scale : options.scales) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(scale, absl::MaxSplits('=', 1));
    if (!absl::SimpleAtoi(parts.second, &files.replicas[parts.first])) {
      return MakeError(ErrorCode::kValidationFailed,
                       absl::StrCat("--scale needs SERVICE=NUMBER, but got \"",
                                    scale, "\""));
    }
  }
  return files;
}

StackUpdate::Options UpdateOptionsOfUp(const UpOptions& options) {
  using Builds = ImageChoice::Builds;
  return {.images = {.pull = options.pull,
                     .sends_logins = options.with_registry_auth,
                     .dry_run = options.dry_run,
                     .takes_pulled = true,
                     .quiet = options.quiet_pull,
                     .builds = options.build      ? Builds::kAndRecord
                               : options.no_build ? Builds::kNever
                                                  : Builds::kIfNeeded},
          .warns = !options.is_for_run,
          .reports_to_stderr = true};
}

// Deploys the chosen services, and leaves the others as they are. Methods that
// return false have printed an error.
class ProjectUp {
 public:
  ProjectUp(jobs::cli::JobClient& client, const ComposeFiles& files,
            const UpOptions& options)
      : client_(client),
        files_(files),
        options_(options),
        update_(&client, files, UpdateOptionsOfUp(options)) {}

  bool Prepare() {
    if (!update_.Translate()) return false;
    stack_ = DeployedStack::Of(client_, wanted().id(), update_.deployed());
    if (!stack_ || !Select()) return false;
    GroupNames updated, kept;
    for (const std::string& name : selected_) {
      if (!options_.no_recreate || jobs::FindGroup(deployed(), name) == nullptr)
        updated.insert(name);
    }
    for (const jobs::Group& group : deployed().groups()) {
      if (!updated.contains(group.name()) && Stays(group.name()))
        kept.insert(group.name());
    }
    for (const std::string& name : named_) {
      if (options_.force_recreate) update_.Recreate(name);
    }
    update_.Restrict(updated, [this, updated, kept](const jobs::Job& job) {
      return Combine(job, updated, kept);
    });
    return update_.Prepare();
  }

  int ShowPlan() { return update_.ShowPlan(); }

  bool Submit() {
    const auto exited = stack_->Exited(ToRunAgain());
    if (!exited) return false;
    // A refusal must come before the first of the two revisions.
    if (!exited->empty() && IsRefused(client_, update_.job())) return false;
    return stack_->SubmitWithReruns(
        *exited, [this] { return update_.Submit(stack_->json()).has_value(); });
  }

  const std::string& name() const { return stack_->name(); }
  const cmd::Json& before() const { return update_.deployed(); }
  const GroupNames& named() const { return named_; }
  const GroupNames& selected() const { return selected_; }

 private:
  const jobs::Job& wanted() const { return update_.composed().job; }
  const jobs::Job& deployed() const { return stack_->job(); }

  bool Select() {
    const auto named =
        client_.Take(GroupsOfServices(wanted(), options_.services));
    if (!named) return false;
    named_ = *named;
    selected_ = options_.no_deps ? named_ : WithDependencies(wanted(), named_);
    for (const auto& [service, count] : files_.replicas) {
      if (!RequireSelected("--scale", service)) return false;
    }
    const std::string& source = options_.attach.exit_code_from;
    return source.empty() || RequireSelected("--exit-code-from", source);
  }

  bool RequireSelected(const char* option, const std::string& service) {
    const jobs::Group* group = GroupOfService(wanted(), service);
    if (group != nullptr && selected_.contains(group->name())) return true;
    client_.Fail(ErrorCode::kNotFound,
                 absl::StrCat(option, ": this command starts no service \"",
                              service, "\""));
    return false;
  }

  // Returns false for a deployed group that is to be removed.
  bool Stays(const std::string& name) const {
    if (GroupOfService(wanted(), name) != nullptr ||
        update_.composed().inactive.contains(name))
      return true;
    if (!options_.remove_orphans && !options_.is_for_run) {
      TellWarnings(client_,
                   {absl::StrCat("the files no longer have the service \"",
                                 name, "\"; --remove-orphans removes it")});
    }
    return !options_.remove_orphans;
  }

  jobs::Job Combine(const jobs::Job& project, const GroupNames& updated,
                    const GroupNames& kept) const {
    jobs::Job job = CombineGroups(project, updated, deployed(), kept);
    for (jobs::Group& group : *job.mutable_groups()) {
      if (!selected_.contains(group.name())) continue;
      jobs::MarkStarted(group);
      if (files_.replicas.contains(group.name()) && !group.every_node())
        group.set_count(files_.replicas.at(group.name()));
    }
    return job;
  }

  // Docker starts exited containers again. That takes an extra revision, so a
  // service that others wait for runs only if it is named or they change.
  GroupNames ToRunAgain() const {
    const jobs::Job& job = update_.job();
    GroupNames groups = options_.is_for_run ? GroupNames() : named_;
    for (const jobs::Group& group : job.groups()) {
      for (const jobs::Dependency& one : group.dependencies()) {
        if (options_.services.empty()) groups.erase(one.group());
      }
    }
    if (const jobs::Group* source =
            GroupOfService(job, options_.attach.exit_code_from))
      groups.insert(source->name());
    // The extra revision is needed for these anyway.
    if (!options_.no_deps) {
      const GroupNames exited = stack_->Exited(groups).value_or(GroupNames());
      groups.merge(WithDependencies(job, exited));
    }
    // A failed group has been marked for a retry already.
    std::erase_if(groups, [&](const std::string& name) {
      const jobs::Group* group = jobs::FindGroup(deployed(), name);
      return group == nullptr || !group->may_complete() ||
             jobs::NeedsReplacing(deployed(), job, name);
    });
    return groups;
  }

  jobs::cli::JobClient& client_;
  const ComposeFiles& files_;
  const UpOptions& options_;
  StackUpdate update_;
  std::optional<DeployedStack> stack_;
  GroupNames named_;     // All groups if no service is named.
  GroupNames selected_;  // With their dependencies.
};

int BringProjectUp(jobs::cli::JobClient& client, const ComposeFiles& given,
                   const UpOptions& options) {
  if (const std::string why = ConflictOfUpOptions(options); !why.empty())
    return client.Fail(ErrorCode::kValidationFailed, why);
  if (options.attach.timeout && (options.detach || options.wait)) {
    TellWarnings(client, {"--timeout has no effect on updates, which allow "
                          "each service its stop_grace_period"});
  }
  const auto files = client.Take(FilesForUp(given, options));
  if (!files) return 1;
  ProjectUp up(client, *files, options);
  if (!up.Prepare()) return 1;
  if (options.dry_run) return up.ShowPlan();
  if (!up.Submit()) return 1;
  if (!options.detach && !options.wait)
    return AttachToServices(client, up.name(), up.before(), up.named(),
                            options.attach);
  return AwaitServices(
      client, up.name(),
      GoalsFor(up.selected(),
               options.wait ? ServiceGoal::kHealthy : ServiceGoal::kStarted),
      options.wait_timeout.value_or(0) == 0
          ? absl::InfiniteDuration()
          : absl::Seconds(*options.wait_timeout));
}

void AddAttachFlags(cmd::Command command, AttachOptions& attach) {
  command
      .Flag("--abort-on-container-exit", &attach.aborts_on_exit,
            "Stop the services when a container exits")
      .Flag("--abort-on-container-failure", &attach.aborts_on_failure,
            "Stop the services when a container exits with an error")
      .Option("--exit-code-from", &attach.exit_code_from,
              "Exit with the code of this service; implies "
              "--abort-on-container-exit")
      .Option("-t,--timeout", &attach.timeout, kStopTimeoutHelp)
      .Flag("--timestamps", &attach.timestamps, "Show the time of each line")
      .Flag("--no-log-prefix", &attach.no_prefix,
            "Do not show the service of each line")
      .Flag("--no-color", &attach.no_color, "Do not color the logs");
}

}  // namespace

bool CreateServices(jobs::cli::JobClient& client, const ComposeFiles& files,
                    const std::vector<std::string>& services,
                    bool sends_logins) {
  UpOptions options;
  options.services = services;
  options.no_recreate = true;
  options.with_registry_auth = sends_logins;
  options.is_for_run = true;
  ProjectUp up(client, files, options);
  return up.Prepare() && up.Submit();
}

void AddUpCommand(cmd::CommandLine& line) {
  const auto options = std::make_shared<UpOptions>();
  AddAttachFlags(
      AddProjectCommand(line, "up", "Deploy or update services, and start them",
                        "compose up -d", InProject(options, BringProjectUp))
          .Option("services", &options->services, kServicesHelp)
          .Flag("-d,--detach", &options->detach,
                "Return once the services have started, instead of following "
                "their logs until Ctrl-C stops them")
          .Flag("--wait", &options->wait,
                "Return once the services are healthy")
          .Option("--wait-timeout", &options->wait_timeout,
                  "Wait at most this many seconds")
          .Flag("--build", &options->build,
                "Build the images, even if the stack has them")
          .Flag("--no-build", &options->no_build, "Build no images")
          .Choice("--pull", &options->pull, {"always", "missing", "never"},
                  "Pull images with this policy instead of pull_policy")
          .Flag("--quiet-pull", &options->quiet_pull, "Do not report pulls")
          .Flag("--with-registry-auth", &options->with_registry_auth,
                "Store your Docker logins in the cluster to pull private "
                "images")
          .Flag("--force-recreate", &options->force_recreate,
                "Replace the containers, even if they are unchanged")
          .Flag("--no-recreate", &options->no_recreate,
                "Do not update services that are deployed already")
          .Flag("--no-deps", &options->no_deps,
                "Do not deploy or start the services' dependencies")
          .Flag("--remove-orphans", &options->remove_orphans,
                "Remove the services that the files no longer have")
          .Flag("-y,--yes", &options->unused_flag, kNoEffectHelp)
          .Each("--scale", &options->scales,
                "Run SERVICE=NUMBER replicas; repeatable")
          .Flag("--dry-run", &options->dry_run, "Only show what would change"),
      options->attach);
  RefuseComposeOption(line, "up", "-V,--renew-anon-volumes",
                      "run `jaco compose down -v SERVICE`, or delete the "
                      "volume with `jaco volume delete`");
  RefuseComposeOption(line, "up", "--no-start",
                      "`jaco compose pull` and `build` prepare the images");
}

}  // namespace jaco::compose::cli
