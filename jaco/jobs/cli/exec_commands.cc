#include "jaco/jobs/cli/exec_commands.h"

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/exec_terminal.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/cli/output/command_tables.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/net/api/body_stream.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs::cli {
namespace {

// The name of a group and the name of one of its tasks.
using GroupTask = std::pair<std::string, std::string>;

bool DefinesAction(const cmd::Json& task, const std::string& name) {
  return std::ranges::any_of(
      task["Actions"].Items(),
      [&](const cmd::Json& action) { return action["Name"].Text() == name; });
}

// Returns the only task of the job that the options allow.
std::optional<GroupTask> ChooseExecTask(JobClient& client, const cmd::Json& job,
                                        const ExecOptions& options) {
  std::vector<GroupTask> all, fitting;
  for (const cmd::Json& group : job["TaskGroups"].Items()) {
    for (const cmd::Json& task : group["Tasks"].Items()) {
      if (!options.action.empty() && !DefinesAction(task, options.action))
        continue;
      const GroupTask& one =
          all.emplace_back(group["Name"].Text(), task["Name"].Text());
      if ((options.group.empty() || options.group == one.first) &&
          (options.task.empty() || options.task == one.second))
        fitting.push_back(one);
    }
  }
  if (fitting.size() == 1) return fitting.front();
  const std::string names =
      absl::StrJoin(fitting.empty() ? all : fitting, ", ",
                    [](std::string* out, const GroupTask& one) {
                      absl::StrAppend(out, one.second);
                      if (one.first != one.second)
                        absl::StrAppend(out, " (group ", one.first, ")");
                    });
  if (all.empty()) {
    client.Fail(ErrorCode::kNotFound,
                absl::StrCat("there is no action \"", options.action,
                             "\"; `jaco job action ", job["ID"].Text(),
                             "` lists them"));
  } else if (fitting.empty()) {
    client.Fail(ErrorCode::kNotFound,
                "no task matches; the tasks are: " + names);
  } else {
    client.Fail(
        ErrorCode::kValidationFailed,
        absl::StrCat("choose a task ", options.how_to_choose, ": ", names));
  }
  return std::nullopt;
}

std::string QueryOfTask(const RunningTask& task) {
  return absl::StrCat(
      "?namespace=", net::PercentEncode(task.allocation["Namespace"].Text()),
      "&task=", net::PercentEncode(task.name));
}

// Uses Nomad's parameter if it can, because older servers and tasks know that.
std::string QueryOfCommand(const cmd::CliWorld& world,
                           const ExecOptions& options) {
  std::string query;
  const auto add = [&query](const char* name, const std::string& value) {
    absl::StrAppend(&query, "&", name, "=", net::PercentEncode(value));
  };
  for (const std::string& variable : options.variables) {
    if (absl::StrContains(variable, '=')) {
      add("env", variable);
    } else if (const auto value = world.environment(variable.c_str())) {
      add("env", absl::StrCat(variable, "=", *value));
    }
  }
  if (!options.user.empty()) add("user", options.user);
  if (!options.directory.empty()) add("workdir", options.directory);
  if (options.detach) add("detach", "true");
  std::vector<std::string> words = options.command;
  if (words.empty()) words = {"/bin/sh"};
  if (query.empty()) {
    add("command", cmd::JsonStrings(words));
  } else {
    for (const std::string& word : words) add("arg", word);
  }
  return query;
}

std::unique_ptr<net::WebSocketClient> OpenExecUrl(JobClient& client,
                                                  const std::string& url) {
  auto connection =
      client.session().client().Upgrade(url, cmd::CliSession::kTimeout);
  if (!connection.ok()) {
    client.session().Fail(connection.status());
    return nullptr;
  }
  const net::HttpAnswer& answer = connection->answer;
  if (answer.status == net::kSwitchingProtocols)
    return std::make_unique<net::WebSocketClient>(*std::move(connection));
  const net::ApiError error =
      net::DecodeError(answer.body)
          .value_or(net::ApiError{
              "", absl::StrCat("the server responded with HTTP status ",
                               answer.status)});
  if (error.message.starts_with("no such path")) {
    client.Fail(ErrorCode::kConfigMismatch,
                "this server cannot run commands in tasks; upgrade it");
  } else if (error.message.starts_with("command must be") &&
             !absl::StrContains(url, "&command=")) {
    client.Fail(ErrorCode::kConfigMismatch,
                "this server can only run plain commands in tasks, without "
                "options, copies or forwarded ports; upgrade it");
  } else {
    client.Fail(error);
  }
  return nullptr;
}

int RunExecSession(JobClient& client, const RunningTask& task,
                   const ExecOptions& options) {
  const bool reads_stdin = options.interactive && !options.detach;
  const bool at_terminal = reads_stdin && client.world().out_is_terminal &&
                           isatty(STDIN_FILENO) != 0;
  const bool terminal =
      !options.no_tty && !options.detach && (options.tty || at_terminal);
  const char* const tty = terminal ? "&tty=true" : "&tty=false";
  const auto socket =
      options.action.empty()
          ? OpenExecSession(client, task,
                            QueryOfCommand(client.world(), options) + tty)
          : OpenExecUrl(
                client,
                absl::StrCat(
                    PathOf("job", task.allocation["JobID"].Text(), "/action"),
                    QueryOfTask(task), "&allocID=",
                    net::PercentEncode(task.allocation["ID"].Text()),
                    "&action=", net::PercentEncode(options.action), tty));
  if (socket == nullptr) return 1;
  const auto code = AttachToExec(*socket, {terminal, reads_stdin});
  if (code.ok()) return *code;
  const std::string message(code.status().message());
  client.Fail({"", message});
  return options.exits_like_docker ? ExitCodeOfStartFailure(message) : 1;
}

int ExecInAllocation(JobClient& client, const ExecOptions& options) {
  const auto found = options.of_job ? client.FindJob(options.id)
                                    : client.FindAllocation(options.id);
  if (!found) return 1;
  if (options.of_job) return ExecInJob(client, *found, options);
  ExecOptions in_group = options;
  in_group.group = (*found)["TaskGroup"].Text();
  const auto chosen = ChooseExecTask(client, (*found)["Job"], in_group);
  return chosen ? RunExecSession(client, {*found, chosen->second}, options) : 1;
}

int RunOrListActions(JobClient& client, const ExecOptions& options) {
  const auto job = client.FindJob(options.id);
  if (!job) return 1;
  if (!options.action.empty()) return ExecInJob(client, *job, options);
  const auto actions =
      client.Get(PathOf("job", (*job)["ID"].Text(), "/actions"));
  if (!actions) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(actions->Serialize());
  cmd::Rows rows = {{"ACTION", "GROUP", "TASK", "COMMAND"}};
  for (const cmd::Json& action : actions->Items()) {
    std::string command = action["Command"].Text();
    for (const cmd::Json& word : action["Args"].Items())
      absl::StrAppend(&command, " ", word.Text());
    rows.push_back({action["Name"].Text(), action["TaskGroupName"].Text(),
                    action["TaskName"].Text(), command});
  }
  return client.Say(rows.size() == 1 ? "No actions\n" : cmd::Columns(rows));
}

}  // namespace

std::vector<RunningTask> FindRunningTasks(JobClient& client,
                                          const cmd::Json& job,
                                          const ExecOptions& options) {
  const auto chosen = ChooseExecTask(client, job, options);
  if (!chosen) return {};
  const auto& [group, task] = *chosen;
  const auto all = client.Get(PathOf("job", job["ID"].Text(), "/allocations"));
  if (!all) return {};
  const std::string slot =
      options.index ? absl::StrCat("[", *options.index, "]") : "";
  std::vector<RunningTask> tasks;
  for (const cmd::Json& one : InOrder(*all)) {
    if (IsWanted(one) && one["ClientStatus"].Text() != "unknown" &&
        !HasEnded(one) && one["TaskGroup"].Text() == group &&
        one["TaskStates"][task]["State"].Text() == "running" &&
        one["Name"].Text().ends_with(slot) &&
        one["ID"].Text().starts_with(options.allocation)) {
      tasks.push_back({one, task});
    }
  }
  if (!tasks.empty()) return tasks;
  client.Fail(ErrorCode::kNotFound,
              options.not_running.empty()
                  ? absl::StrCat("task \"", task,
                                 "\" is not running in any matching "
                                 "allocation; see `jaco job status ",
                                 job["ID"].Text(), "`")
                  : options.not_running);
  return {};
}

std::unique_ptr<net::WebSocketClient> OpenExecSession(
    JobClient& client, const RunningTask& task, const std::string& query) {
  return OpenExecUrl(client,
                     absl::StrCat(PathOf("client/allocation",
                                         task.allocation["ID"].Text(), "/exec"),
                                  QueryOfTask(task), query));
}

int ExecInJob(JobClient& client, const cmd::Json& job,
              const ExecOptions& options) {
  const auto tasks = FindRunningTasks(client, job, options);
  return tasks.empty() ? 1 : RunExecSession(client, tasks.front(), options);
}

cmd::Command WithProcessFlags(cmd::Command command, ExecOptions* options) {
  return command
      .Each("-e,--env", &options->variables,
            "Set NAME=VALUE, or pass on the local variable NAME; repeatable")
      .Option("-u,--user", &options->user,
              "Run the command as this USER[:GROUP] of the container")
      .Option("-w,--workdir", &options->directory,
              "Run the command in this directory")
      .Flag("-d,--detach", &options->detach,
            "Run the command in the background and discard its output");
}

int ExitCodeOfStartFailure(const std::string& message) {
  if (!absl::StrContains(message, "exec: \"") &&
      !absl::StrContains(message, "exec: \\\""))
    return 1;
  return absl::StrContains(message, "not found") ||
                 absl::StrContains(message, "no such file")
             ? 127
             : 126;
}

cmd::Command WithStreamFlags(cmd::Command command, ExecOptions* options) {
  return command
      .Flag("-t,--tty", &options->tty,
            "Allocate a terminal, which is the default at a terminal")
      .Flag("-T,--no-tty,--no-TTY", &options->no_tty,
            "Do not allocate a terminal")
      .Flag("-i,--interactive,!-n,!--no-stdin", &options->interactive,
            "Pass on standard input, which is the default; -n does not");
}

void AddExecCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<ExecOptions>();
  WithProcessFlags(
      WithStreamFlags(AddNamespaced(line, "alloc exec",
                                    "Open a shell or run a command in a task",
                                    "alloc exec 90fc1dfe ls -l local",
                                    WithOptions(options, ExecInAllocation)),
                      options.get()),
      options.get())
      .Required("id", &options->id, "Allocation ID or ID prefix")
      .Flag("--job", &options->of_job,
            "Treat the ID as a job's, and use one of its allocations")
      .Option("--group", &options->group, "Group name, for use with --job")
      .Option("--task", &options->task,
              "Task name, required if there are several tasks")
      .Program("command", &options->command, kExecCommandHelp);
  WithStreamFlags(
      AddNamespaced(line, "job action", "Run or list the actions of a job",
                    "job action web flush-cache",
                    WithOptions(options, RunOrListActions)),
      options.get())
      .Required("job", &options->id, "Job ID or ID prefix")
      .Option("action", &options->action, "Action to run; omit it to list them")
      .Option("--alloc", &options->allocation, "Allocation ID or ID prefix")
      .Option("--group", &options->group,
              "Group name, if several have the action")
      .Option("--task", &options->task, "Task name, if several have the action")
      .Output();
}

}  // namespace jaco::jobs::cli
