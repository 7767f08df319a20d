#include "jaco/jobs/cli/alloc_commands.h"

#include <memory>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_monitor.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {
namespace {

constexpr char kIdHelp[] = "Allocation ID or ID prefix";
constexpr char kTaskHelp[] = "Select one task (default: all running tasks)";

struct AllocOptions {
  std::string id;
  std::string task;
  std::string signal;
  bool detach = false;
  bool all_tasks = false;
};

int StopAllocation(JobClient& client, const AllocOptions& options) {
  const auto one = client.FindAllocation(options.id);
  if (!one) return 1;
  const std::string job = (*one)["JobID"].Text();
  const auto before = client.Get(PathOf("job", job, "/allocations"));
  if (!before) return 1;
  const auto answer =
      client.Put(PathOf("allocation", (*one)["ID"].Text(), "/stop"), "");
  if (!answer) return 1;
  const std::string evaluation = (*answer)["EvalID"].Text();
  if (options.detach || evaluation.empty()) {
    return client.Say(cmd::Line("Stopping ", AllocationLabel(*one)));
  }
  return FollowEvaluation(client, job, evaluation, *before,
                          WaitScope::kNewAllocations);
}

// Sends the request without retries, because a retry could restart or signal
// the task twice.
int SendAgentRequest(JobClient& client, const AllocOptions& options,
                     absl::string_view agent_request, const std::string& body,
                     absl::string_view done) {
  const auto one = client.FindAllocation(options.id);
  if (!one) return 1;
  const auto outcome = client.Call(
      {"PUT", PathOf("client/allocation", (*one)["ID"].Text(), agent_request),
       body});
  if (!client.Read(outcome)) return 1;
  return client.Say(cmd::Line(
      done, options.task.empty() ? "" : "task \"" + options.task + "\" of ",
      AllocationLabel(*one)));
}

int RestartAllocation(JobClient& client, const AllocOptions& options) {
  return SendAgentRequest(client, options, "/restart",
                          RestartRequestBody(options.task, options.all_tasks),
                          "Restarting ");
}

int SignalAllocation(JobClient& client, const AllocOptions& options) {
  std::string signal = absl::AsciiStrToUpper(options.signal);
  if (!absl::StartsWith(signal, "SIG")) signal.insert(0, "SIG");
  return SendAgentRequest(
      client, options, "/signal",
      absl::StrCat(R"({"Task":)", cmd::JsonString(options.task),
                   R"(,"Signal":)", cmd::JsonString(signal), "}"),
      absl::StrCat("Sent ", signal, " to "));
}

}  // namespace

std::string RestartRequestBody(const std::string& task, bool all_tasks) {
  return absl::StrCat(R"({"TaskName":)", cmd::JsonString(task),
                      all_tasks ? R"(,"AllTasks":true})" : "}");
}

void AddAllocCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<AllocOptions>();
  const auto with = [options](int (*run)(JobClient&, const AllocOptions&)) {
    return [options, run](JobClient& client) { return run(client, *options); };
  };
  AddNamespaced(line, "alloc stop",
                "Stop an allocation so that the scheduler replaces it",
                "alloc stop 90fc1dfe", with(StopAllocation))
      .Required("id", &options->id, kIdHelp)
      .Flag("--detach", &options->detach, "Do not wait for the replacement");
  AddNamespaced(line, "alloc restart",
                "Restart the tasks of an allocation in place",
                "alloc restart 90fc1dfe", with(RestartAllocation))
      .Required("id", &options->id, kIdHelp)
      .Option("task", &options->task, kTaskHelp)
      .Flag("--all-tasks", &options->all_tasks,
            "Also repeat the completed prestart and poststart tasks");
  AddNamespaced(line, "alloc signal",
                "Send a signal to the tasks of an allocation",
                "alloc signal 90fc1dfe --signal SIGHUP", with(SignalAllocation))
      .Required("id", &options->id, kIdHelp)
      .Option("task", &options->task, kTaskHelp)
      .Required("-s,--signal", &options->signal,
                "Signal to send, such as SIGHUP or HUP");
}

}  // namespace jaco::jobs::cli
