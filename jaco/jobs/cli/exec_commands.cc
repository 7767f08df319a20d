#include "jaco/jobs/cli/exec_commands.h"

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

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
    client.Fail(ErrorCode::kValidationFailed,
                "choose a task with --task or --group: " + names);
  }
  return std::nullopt;
}

std::string ExecUrl(const cmd::Json& allocation, const std::string& task,
                    const ExecOptions& options) {
  const std::string id = allocation["ID"].Text();
  const std::string query = absl::StrCat(
      "?namespace=", net::PercentEncode(allocation["Namespace"].Text()),
      "&task=", net::PercentEncode(task));
  if (!options.action.empty()) {
    return absl::StrCat(PathOf("job", allocation["JobID"].Text(), "/action"),
                        query, "&allocID=", net::PercentEncode(id),
                        "&action=", net::PercentEncode(options.action));
  }
  return absl::StrCat(
      PathOf("client/allocation", id, "/exec"), query, "&command=",
      net::PercentEncode(options.command.empty()
                             ? R"(["/bin/sh"])"
                             : cmd::JsonStrings(options.command)));
}

int RunExecSession(JobClient& client, const cmd::Json& allocation,
                   const std::string& task, const ExecOptions& options) {
  const bool at_terminal = options.interactive &&
                           client.world().out_is_terminal &&
                           isatty(STDIN_FILENO) != 0;
  const bool terminal = !options.no_tty && (options.tty || at_terminal);
  auto connection = client.session().client().Upgrade(
      absl::StrCat(ExecUrl(allocation, task, options),
                   "&tty=", terminal ? "true" : "false"),
      cmd::CliSession::kTimeout);
  if (!connection.ok()) return client.session().Fail(connection.status());
  if (const net::HttpAnswer& answer = connection->answer;
      answer.status != net::kSwitchingProtocols) {
    const net::ApiError error =
        net::DecodeError(answer.body)
            .value_or(net::ApiError{
                "", absl::StrCat("the server responded with HTTP status ",
                                 answer.status)});
    return error.message.starts_with("no such path")
               ? client.Fail(
                     ErrorCode::kConfigMismatch,
                     "this server cannot run commands in tasks; upgrade it")
               : client.Fail(error);
  }
  net::WebSocketClient socket(*std::move(connection));
  const auto code = AttachToExec(socket, {terminal, options.interactive});
  return code.ok() ? *code
                   : client.Fail({"", std::string(code.status().message())});
}

int ExecInAllocation(JobClient& client, const ExecOptions& options) {
  const auto found = options.of_job ? client.FindJob(options.id)
                                    : client.FindAllocation(options.id);
  if (!found) return 1;
  if (options.of_job) return ExecInJob(client, *found, options);
  ExecOptions in_group = options;
  in_group.group = (*found)["TaskGroup"].Text();
  const auto chosen = ChooseExecTask(client, (*found)["Job"], in_group);
  return chosen ? RunExecSession(client, *found, chosen->second, options) : 1;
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

int ExecInJob(JobClient& client, const cmd::Json& job,
              const ExecOptions& options) {
  const auto chosen = ChooseExecTask(client, job, options);
  if (!chosen) return 1;
  const auto& [group, task] = *chosen;
  const auto all = client.Get(PathOf("job", job["ID"].Text(), "/allocations"));
  if (!all) return 1;
  const std::string slot =
      options.index ? absl::StrCat("[", *options.index, "]") : "";
  for (const cmd::Json& one : InOrder(*all)) {
    if (IsWanted(one) && one["ClientStatus"].Text() != "unknown" &&
        !HasEnded(one) && one["TaskGroup"].Text() == group &&
        one["TaskStates"][task]["State"].Text() == "running" &&
        one["Name"].Text().ends_with(slot) &&
        one["ID"].Text().starts_with(options.allocation)) {
      return RunExecSession(client, one, task, options);
    }
  }
  return client.Fail(
      ErrorCode::kNotFound,
      absl::StrCat(
          "task \"", task,
          "\" is not running in any matching allocation; see `jaco job status ",
          job["ID"].Text(), "`"));
}

cmd::Command WithStreamFlags(cmd::Command command, ExecOptions* options) {
  return command
      .Flag("-t,--tty", &options->tty,
            "Allocate a terminal, which is the default at a terminal")
      .Flag("-T,--no-tty", &options->no_tty, "Do not allocate a terminal")
      .Flag("-i,--interactive,!-n,!--no-stdin", &options->interactive,
            "Pass on standard input, which is the default; -n does not");
}

void AddExecCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<ExecOptions>();
  WithStreamFlags(AddNamespaced(line, "alloc exec",
                                "Open a shell or run a command in a task",
                                "alloc exec 90fc1dfe ls -l local",
                                WithOptions(options, ExecInAllocation)),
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
