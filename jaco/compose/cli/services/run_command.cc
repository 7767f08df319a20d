// Implements `jaco compose run`.

#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/compose/cli/form_choice.h"
#include "jaco/compose/cli/project_command.h"
#include "jaco/compose/cli/services/deployed_stack.h"
#include "jaco/compose/cli/services/service_commands.h"
#include "jaco/compose/cli/services/service_jobs.h"
#include "jaco/compose/cli/services/service_watch.h"
#include "jaco/compose/cli/stack_update.h"
#include "jaco/compose/loader/short_syntax.h"
#include "jaco/compose/mesh/literals.h"
#include "jaco/jobs/cli/exec_commands.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::compose::cli {
namespace {

// Makes the container wait for an exec session, which runs its command. See
// agent::Sandbox::is_attached.
constexpr char kAttachedRunVariable[] = "JACO_ATTACHED";

struct ComposeRunOptions {
  std::string service;
  std::vector<std::string> command;
  std::vector<std::string> variables;
  // The parser would take an empty value for a missing one. No argument can
  // contain a null character.
  std::string entrypoint = std::string(1, '\0');
  std::optional<std::string> user, directory;
  std::string pull;
  bool detach = false;
  bool removes = false;
  bool no_deps = false;
  bool build = false;
  bool quiet_pull = false;
  bool tty = false;
  bool no_tty = false;
  bool interactive = true;
  bool with_registry_auth = false;
  bool unused_flag = false;
};

// Adds what `group` requires of its dependencies besides their start.
void AddGoalsOf(const jobs::Group& group, ServiceGoals& goals) {
  for (const jobs::Dependency& one : group.dependencies()) {
    if (one.is_optional() ||
        one.condition() == jobs::Dependency::CONDITION_STARTED)
      continue;
    goals[one.group()] = one.condition() == jobs::Dependency::CONDITION_HEALTHY
                             ? ServiceGoal::kHealthy
                             : ServiceGoal::kCompleted;
  }
}

// Adds the groups whose completion `group` awaits through any chain, each after
// those that it depends on.
void AddAwaitedGroups(const jobs::Job& project, const jobs::Group& group,
                      GroupNames& seen, std::vector<std::string>& awaited) {
  for (const jobs::Dependency& one : group.dependencies()) {
    if (seen.insert(one.group()).second)
      AddAwaitedGroups(project, *jobs::FindGroup(project, one.group()), seen,
                       awaited);
    if (one.condition() == jobs::Dependency::CONDITION_COMPLETED &&
        !absl::c_linear_search(awaited, one.group()))
      awaited.push_back(one.group());
  }
}

// Methods that return false have printed an error.
class ServiceRun {
 public:
  ServiceRun(jobs::cli::JobClient& client, ComposeFiles files,
             const ComposeRunOptions& options)
      : client_(client), files_(std::move(files)), options_(options) {
    files_.project.services = {options.service};
  }

  int Run() {
    if (!ParseEntrypoint() || !CheckAndStartDependencies() || !Submit())
      return 1;
    const auto started = AwaitStart();
    if (started && options_.detach) return client_.Say(cmd::Line(id_));
    const int code = started                    ? Attach(*started)
                     : cmd::Interruption() != 0 ? 128 + cmd::Interruption()
                                                : failure_code_;
    Remove();
    return code;
  }

 private:
  bool Fail(ErrorCode code, const std::string& message) {
    client_.Fail(code, message);
    return false;
  }

  bool Submit() {
    const auto job = Prepare();
    if (!job) return false;
    id_ = job->id();
    cmd::RememberInterruption();
    return client_.Put("/v1/jobs", absl::StrCat("{", JobMember(*job), "}"))
        .has_value();
  }

  // Docker runs such a dependency each time. As a run of its own, it gets the
  // current files and takes none of the stack's revisions.
  bool RunAgain(const std::string& service) {
    client_.session().Tell(cmd::Line("Running ", service, " again"));
    ComposeRunOptions options;
    options.service = service;
    options.detach = true;
    options.build = options_.build;
    options.quiet_pull = options_.quiet_pull;
    options.with_registry_auth = options_.with_registry_auth;
    ServiceRun run(client_, files_, options);
    return run.Submit() && run.AwaitSuccess();
  }

  // Keeps a failed run for its logs.
  bool AwaitSuccess() {
    const bool has_started = AwaitStart().has_value();
    std::optional<bool> succeeded;
    for (jobs::cli::PollBackoff pace(client_.world());
         has_started && !succeeded && cmd::Interruption() == 0; pace.Pause()) {
      const auto all =
          client_.Get(jobs::cli::PathOf("job", id_, "/allocations"));
      if (!all) return false;
      for (const cmd::Json& one : all->Items()) {
        if (jobs::cli::HasEnded(one)) succeeded = HasSucceeded(one);
      }
    }
    if (!succeeded.value_or(true)) {
      return Fail(ErrorCode::kConflict,
                  absl::StrCat("the dependency \"", options_.service,
                               "\" has failed; `jaco job logs ", id_,
                               "` has its output"));
    }
    Remove();
    return succeeded.has_value();
  }

  bool ParseEntrypoint() {
    if (options_.entrypoint.starts_with('\0')) return true;
    const auto words = SplitWords(options_.entrypoint);
    if (!words)
      return Fail(ErrorCode::kValidationFailed,
                  "--entrypoint has a quote that is not closed");
    entrypoint_ = words->empty() ? std::vector<std::string>{""} : *words;
    return !words->empty() || !options_.command.empty() ||
           Fail(ErrorCode::kValidationFailed,
                "an empty --entrypoint needs a command");
  }

  bool CheckAndStartDependencies() {
    const auto chosen = ChooseForm(client_, files_);
    if (!chosen || !client_.Take(GroupsOfServices(chosen->composed.job,
                                                  {options_.service})))
      return false;
    const jobs::Job& project = chosen->composed.job;
    const jobs::Group& group = *GroupOfService(project, options_.service);
    if (!group.durable())
      return Fail(ErrorCode::kConfigMismatch,
                  "a run needs `network: mesh`, and feature level 10 on all "
                  "servers and nodes");
    if (group.name() != options_.service)
      return Fail(
          ErrorCode::kValidationFailed,
          absl::StrCat("a run cannot join the namespaces of service \"",
                       group.name(), "\"; use `jaco compose exec` instead"));
    if (options_.no_deps || group.dependencies().empty()) return true;
    auto stack = DeployedStack::Of(client_, project.id(), chosen->deployed);
    return stack && StartDependencies(project, group, *stack);
  }

  bool StartDependencies(const jobs::Job& project, const jobs::Group& group,
                         DeployedStack& stack) {
    GroupNames needed = WithDependencies(project, {group.name()});
    needed.erase(group.name());
    ServiceGoals goals = GoalsFor(needed, ServiceGoal::kStarted);
    AddGoalsOf(group, goals);
    const auto is_deployed = [&stack](const std::string& name) {
      return jobs::FindGroup(stack.job(), name) != nullptr;
    };
    auto exited = stack.Exited(needed);
    const auto completed =
        exited ? stack.Exited(*exited, /*only_successes=*/true) : std::nullopt;
    if (!completed) return false;
    GroupNames seen;
    std::vector<std::string> repeated;
    AddAwaitedGroups(project, group, seen, repeated);
    std::erase_if(repeated, [&](const std::string& name) {
      return !completed->contains(name);
    });
    for (const std::string& name : repeated)
      AddGoalsOf(*jobs::FindGroup(project, name), goals);
    for (const std::string& name : repeated) {
      exited->erase(name);
      goals.erase(name);
    }
    const bool ok =
        absl::c_all_of(needed, is_deployed)
            ? stack.Start(needed, *exited)
            : CreateServices(client_, files_, {needed.begin(), needed.end()},
                             options_.with_registry_auth);
    return ok && AwaitServices(client_, stack.name(), goals) == 0 &&
           absl::c_all_of(repeated, [this](const std::string& name) {
             return RunAgain(name);
           });
  }

  std::optional<jobs::Job> Prepare() {
    using Builds = ImageChoice::Builds;
    StackUpdate update(
        &client_, files_,
        {.images = {.pull = options_.pull,
                    .sends_logins = options_.with_registry_auth,
                    .takes_pulled = true,
                    .quiet = options_.quiet_pull,
                    .builds = options_.build ? Builds::kAndRecord
                                             : Builds::kIfNeeded},
         .is_run = true});
    if (!update.Translate()) return std::nullopt;
    const std::string suffix =
        absl::StrCat(absl::Hex(std::random_device()(), absl::kZeroPad8));
    update.Restrict({options_.service}, [&](const jobs::Job& project) {
      jobs::Job job = RunJobOf(
          project, *jobs::FindGroup(project, options_.service), suffix);
      if (options_.removes || !options_.detach)
        jobs::SetValue(kRemovedMeta, "true", job.mutable_meta());
      Override(*job.mutable_groups(0)->mutable_tasks(0));
      return job;
    });
    if (!update.Prepare()) return std::nullopt;
    return update.job();
  }

  void Override(jobs::Task& task) const {
    jobs::Container& container = *task.mutable_container();
    if (!entrypoint_.empty())
      container.mutable_entrypoint()->Assign(entrypoint_.begin(),
                                             entrypoint_.end());
    if (!entrypoint_.empty() || !options_.command.empty()) task.clear_args();
    for (const std::string& word : options_.command)
      task.add_args(LiteralForTask(word, task));
    task.set_user(options_.user.value_or(task.user()));
    task.set_work_dir(options_.directory.value_or(task.work_dir()));
    for (const std::string& variable : options_.variables) {
      const std::pair<std::string, std::string> parts =
          absl::StrSplit(variable, absl::MaxSplits('=', 1));
      const Environment& own = files_.workstation.environment;
      if (parts.first != variable) {
        jobs::SetValue(parts.first, LiteralForTask(parts.second, task),
                       task.mutable_env());
      } else if (own.contains(variable)) {
        jobs::SetValue(variable, LiteralForTask(own.at(variable), task),
                       task.mutable_env());
      }
    }
    if (options_.detach) return;
    jobs::SetValue(kAttachedRunVariable, "1", task.mutable_env());
    // These would concern only the first process, which waits.
    container.clear_init();
    container.clear_tty();
    task.set_kill_signal("SIGKILL");
  }

  // Returns the job once its container has started.
  std::optional<cmd::Json> AwaitStart() {
    for (jobs::cli::PollBackoff pace(client_.world()); cmd::Interruption() == 0;
         pace.Pause()) {
      const auto view = ViewStack(client_, id_);
      if (!view) return std::nullopt;
      std::string why;
      for (const cmd::Json& one : view->allocations.Items()) {
        if (cmd::TimeOf(one["TaskStates"][options_.service]["StartedAt"]) !=
            absl::InfinitePast())
          return view->job;
        if (jobs::cli::HasEnded(one))
          why = absl::StrCat(": ", jobs::cli::WhyItFails(one));
      }
      if (why.empty() && pace.waited() < client_.world().retry_for) continue;
      const cmd::Json unplaced = jobs::cli::UnplacedOf(view->evaluations);
      if (!unplaced.IsNull()) {
        client_.session().Tell(
            jobs::cli::WhyUnplaced(unplaced, view->job, view->hosts));
        why = ": no node can take it";
      }
      if (why.empty()) continue;
      failure_code_ = jobs::cli::ExitCodeOfStartFailure(why);
      Fail(ErrorCode::kConflict,
           absl::StrCat("cannot run service \"", options_.service, "\"", why));
      break;
    }
    return std::nullopt;
  }

  int Attach(const cmd::Json& job) {
    jobs::cli::ExecOptions exec;
    // The agent ignores these words, but the audit log has them.
    exec.command = options_.command;
    exec.command.insert(exec.command.begin(), "run");
    exec.exits_like_docker = true;
    exec.tty = options_.tty;
    exec.no_tty = options_.no_tty;
    exec.interactive = options_.interactive;
    return jobs::cli::ExecInJob(client_, job, exec);
  }

  // If this fails, the container ends by itself and the servers collect the
  // job.
  void Remove() {
    client_.Repeat({"DELETE", jobs::cli::PathOf("job", id_)});
    // The next command may need the volumes to be free.
    jobs::cli::PollBackoff pace(client_.world());
    while (
        pace.waited() < client_.world().retry_for &&
        !absl::c_all_of(
            client_.GetIfAllowed(jobs::cli::PathOf("job", id_, "/allocations"))
                .Items(),
            jobs::cli::HasEnded))
      pace.Pause();
    client_.Repeat({"DELETE", jobs::cli::PathOf("job", id_, "?purge=true")});
  }

  jobs::cli::JobClient& client_;
  ComposeFiles files_;
  const ComposeRunOptions& options_;
  std::vector<std::string> entrypoint_;  // Empty unless it is replaced.
  std::string id_;
  int failure_code_ = 1;  // If the container does not start.
};

int RunServiceOnce(jobs::cli::JobClient& client, const ComposeFiles& files,
                   const ComposeRunOptions& options) {
  return ServiceRun(client, files, options).Run();
}

}  // namespace

void AddRunCommand(cmd::CommandLine& line) {
  const auto options = std::make_shared<ComposeRunOptions>();
  AddProjectCommand(line, "run",
                    "Run a command in a new container of a service",
                    "compose run --rm web ./manage.py migrate",
                    InProject(options, RunServiceOnce))
      .Required("service", &options->service, "Name of the service")
      .Program("command", &options->command,
               "Command and its arguments (default: the service's)")
      .OptionsComeFirst()
      .Flag("--rm", &options->removes,
            "Remove the container when it exits, as always without --detach")
      .Flag("-d,--detach", &options->detach,
            "Run in the background, and print the name of the run's job")
      .Each("-e,--env", &options->variables,
            "Set NAME=VALUE, or pass on the variable NAME; repeatable")
      .Option("-u,--user", &options->user, "Run as this user")
      .Option("-w,--workdir", &options->directory, "Run in this directory")
      .Option("--entrypoint", &options->entrypoint, "Replace the entrypoint")
      .Flag("-t,--tty", &options->tty,
            "Allocate a terminal, which is the default at a terminal")
      .Flag("-T,--no-tty,--no-TTY", &options->no_tty,
            "Do not allocate a terminal")
      .Flag("-i,--interactive", &options->interactive,
            "Pass on standard input, unless it is --interactive=false")
      .Flag("--no-deps", &options->no_deps,
            "Do not start the service's dependencies")
      .Flag("--build", &options->build,
            "Build the image, even if the stack has it")
      .Choice("--pull", &options->pull, {"always", "missing", "never"},
              "Pull the image with this policy instead of pull_policy")
      .Flag("--remove-orphans", &options->unused_flag, kNoEffectHelp)
      .Flag("--quiet-pull", &options->quiet_pull, "Do not report pulls")
      .Flag("--with-registry-auth", &options->with_registry_auth,
            kRegistryAuthHelp);
  RefuseComposeOption(
      line, "run", "-v,--volume",
      "add the mount to a service with a profile, and run that");
  RefuseComposeOption(line, "run", "-p,--publish",
                      "a run has no published ports; use `jaco compose up`");
  RefuseComposeOption(line, "run", "-P,--service-ports",
                      "a run has no published ports; use `jaco compose up`");
  RefuseComposeOption(line, "run", "--name", "jaco names the run");
}

}  // namespace jaco::compose::cli
