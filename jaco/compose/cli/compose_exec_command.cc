// Implements the commands that open a session with a running service: `exec`,
// `cp` and `port-forward`.

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/compose/cli/project_command.h"
#include "jaco/compose/cli/stack_namespace.h"
#include "jaco/compose/cli/task_target.h"
#include "jaco/jobs/cli/exec_commands.h"
#include "jaco/jobs/cli/exec_copy.h"
#include "jaco/jobs/cli/exec_forward.h"
#include "jaco/jobs/cli/output/command_problems.h"

namespace jaco::compose::cli {
namespace {

constexpr char kComposeIndexHelp[] = "Replica number, counted from 1";
constexpr char kStackIndexHelp[] = "Replica number, counted from 0";
constexpr char kTaskTargetHelp[] =
    "STACK/SERVICE, a SERVICE of the project in the working directory, JOB or "
    "JOB/TASK";

struct SessionOptions {
  jobs::cli::ExecOptions exec;
  std::vector<std::string> ports;
  std::string address = "127.0.0.1";
  std::string source, destination;
  jobs::cli::CopyRequest copy;
  bool unused_flag = false;
};

// The next two functions return the job, and complete `options`, whose `id` is
// the user's argument.
std::optional<cmd::Json> SelectInTarget(jobs::cli::JobClient& client,
                                        jobs::cli::ExecOptions& options) {
  const auto target =
      FindTaskTarget(client, options.id, /*prefers_service=*/true);
  if (!target) return std::nullopt;
  options.task = target->task;
  if (!jobs::cli::IsComposed(target->job)) {
    options.how_to_choose = "as JOB/TASK";
    return target->job;
  }
  if (target->task.empty()) {
    client.Fail(ErrorCode::kValidationFailed,
                "name the service as STACK/SERVICE");
    return std::nullopt;
  }
  if (!SelectService(client, target->job, target->task, 0, options))
    return std::nullopt;
  return target->job;
}

std::optional<cmd::Json> SelectInProject(jobs::cli::JobClient& client,
                                         const ComposeFiles& files,
                                         jobs::cli::ExecOptions& options) {
  auto job = FindProjectStack(client, files);
  if (job && !SelectService(client, *job, options.id, 1, options)) job.reset();
  return job;
}

int ExecInTarget(jobs::cli::JobClient& client, const SessionOptions& options) {
  jobs::cli::ExecOptions exec = options.exec;
  const auto job = SelectInTarget(client, exec);
  return job ? jobs::cli::ExecInJob(client, *job, exec) : 1;
}

int ExecInProject(jobs::cli::JobClient& client, const ComposeFiles& files,
                  const SessionOptions& options) {
  jobs::cli::ExecOptions exec = options.exec;
  exec.exits_like_docker = true;
  const auto job = SelectInProject(client, files, exec);
  return job ? jobs::cli::ExecInJob(client, *job, exec) : 1;
}

int ForwardToFirst(jobs::cli::JobClient& client, const cmd::Json& job,
                   const SessionOptions& options) {
  const auto tasks = jobs::cli::FindRunningTasks(client, job, options.exec);
  return tasks.empty()
             ? 1
             : jobs::cli::ForwardPorts(client, tasks.front(), options.address,
                                       options.ports);
}

int ForwardToTarget(jobs::cli::JobClient& client, const SessionOptions& given) {
  SessionOptions options = given;
  const auto job = SelectInTarget(client, options.exec);
  return job ? ForwardToFirst(client, *job, options) : 1;
}

int ForwardToProject(jobs::cli::JobClient& client, const ComposeFiles& files,
                     const SessionOptions& given) {
  SessionOptions options = given;
  const auto job = SelectInProject(client, files, options.exec);
  return job ? ForwardToFirst(client, *job, options) : 1;
}

// Returns the service, which is empty for a local path, and the path.
std::pair<std::string, std::string> SplitCopyArgument(const std::string& word) {
  const size_t colon = word.find(':');
  if (colon == std::string::npos || word.starts_with('/') ||
      word.starts_with('.'))
    return {"", word};
  return {word.substr(0, colon), word.substr(colon + 1)};
}

int CopyInProject(jobs::cli::JobClient& client, const ComposeFiles& files,
                  const SessionOptions& options) {
  const auto from = SplitCopyArgument(options.source);
  const auto to = SplitCopyArgument(options.destination);
  if (from.first.empty() == to.first.empty() || from.second.empty() ||
      to.second.empty()) {
    return client.Fail(ErrorCode::kValidationFailed,
                       "one argument must be SERVICE:PATH and the other a "
                       "local path; write ./a:b for a local name with a colon");
  }
  const bool sends = from.first.empty();
  jobs::cli::ExecOptions exec = options.exec;
  exec.id = sends ? to.first : from.first;
  jobs::cli::CopyRequest request = options.copy;
  request.local_path = sends ? from.second : to.second;
  request.container_path = sends ? to.second : from.second;
  const auto job = SelectInProject(client, files, exec);
  if (!job) return 1;
  const auto tasks = jobs::cli::FindRunningTasks(client, *job, exec);
  if (tasks.empty()) return 1;
  if (!sends) return jobs::cli::CopyFromContainer(client, tasks[0], request);
  if (request.local_path == "-" && tasks.size() > 1) {
    return client.Fail(
        ErrorCode::kValidationFailed,
        "standard input can go to only one replica; choose it with --index");
  }
  for (size_t i = 0; i < tasks.size(); ++i) {
    if (jobs::cli::CopyToContainer(client, tasks[i], request) == 0) continue;
    if (i > 0) {
      client.session().Tell(absl::StrCat("The copy has reached only ", i,
                                         " of ", tasks.size(), " replicas.\n"));
    }
    return 1;
  }
  return 0;
}

void AddExecArguments(const cmd::Command& command, const char* target_help,
                      const char* index_help, jobs::cli::ExecOptions* options) {
  jobs::cli::WithProcessFlags(jobs::cli::WithStreamFlags(command, options),
                              options)
      .Required("service", &options->id, target_help)
      .Option("--index", &options->index, index_help)
      .Program("command", &options->command, jobs::cli::kExecCommandHelp);
}

void AddForwardArguments(cmd::Command command, const char* target_help,
                         const char* index_help, SessionOptions* options) {
  command.Required("service", &options->exec.id, target_help)
      .Required("ports", &options->ports,
                "LOCAL:REMOTE, or REMOTE for the same number, or :REMOTE for "
                "any free local port")
      .Option("--address", &options->address,
              "Listen on this IP address (default: 127.0.0.1)")
      .Option("--index", &options->exec.index, index_help)
      .Option("--alloc", &options->exec.allocation,
              "Use the allocation with this ID or ID prefix");
}

}  // namespace

void AddComposeExecCommand(cmd::CommandLine& line) {
  const auto options = std::make_shared<SessionOptions>();
  jobs::cli::ExecOptions* const exec = &options->exec;
  AddExecArguments(
      AddStackCommand(
          line, "exec", "Open a shell or run a command in a service or a job",
          "exec shop/db psql -U postgres",
          jobs::cli::WithOptions(options, ExecInTarget), StackIn(&exec->id)),
      kTaskTargetHelp, kStackIndexHelp, exec);
  AddExecArguments(
      AddProjectCommand(
          line, "exec", "Open a shell or run a command in a running service",
          "compose exec -u postgres db psql", InProject(options, ExecInProject))
          .OptionsComeFirst(),
      "Service name", kComposeIndexHelp, exec);
  AddForwardArguments(
      AddStackCommand(
          line, "port-forward", "Forward local TCP ports to a service or a job",
          "port-forward shop/db 15432:5432",
          jobs::cli::WithOptions(options, ForwardToTarget), StackIn(&exec->id)),
      kTaskTargetHelp, kStackIndexHelp, options.get());
  AddForwardArguments(
      AddProjectCommand(line, "port-forward",
                        "Forward local TCP ports to a running service",
                        "compose port-forward db 15432:5432",
                        InProject(options, ForwardToProject)),
      "Service name", kComposeIndexHelp, options.get());
  AddProjectCommand(line, "cp", "Copy files to or from a running service",
                    "compose cp db:/tmp/dump.sql .",
                    InProject(options, CopyInProject))
      .Required("source", &options->source,
                "SERVICE:PATH, a local path, or - for a tar archive")
      .Required("destination", &options->destination,
                "A local path, SERVICE:PATH, or - for a tar archive")
      .Flag("--all", &options->unused_flag,
            "Copy to all replicas, which is the default")
      .Flag("-a,--archive", &options->copy.keeps_owners,
            "Keep the user and group IDs of the files")
      .Flag("-L,--follow-link", &options->copy.follows_link,
            "Copy what the source points to if it is a symlink")
      .Option("--index", &exec->index,
              "Replica number, counted from 1 (default: copy to all replicas, "
              "or from the first)");
}

}  // namespace jaco::compose::cli
