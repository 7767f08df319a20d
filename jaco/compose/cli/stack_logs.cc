#include "jaco/compose/cli/stack_logs.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/compose/cli/replica_selection.h"
#include "jaco/compose/cli/stack_namespace.h"
#include "jaco/jobs/cli/output/command_log.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/cli/output/command_tables.h"

namespace jaco::compose::cli {
namespace {

// Prints stdout and stderr of every replica as replicas start and stop.
class ReplicaLogs {
 public:
  ReplicaLogs(jobs::cli::JobClient* client, const StackLogOptions* options)
      : client_(client), options_(options) {}

  // Prints new output from all logs.
  void Round(const cmd::Json& job, const cmd::Json& allocations) {
    if (!std::exchange(begun_, true)) {
      for (const cmd::Json& one : ReplicasOf(job, allocations, {}))
        Open(job, one, options_->tail);
      for (const cmd::Json& one : allocations.Items()) {
        if (jobs::cli::HasEnded(one)) seen_.insert(one["ID"].Text());
      }
    }
    for (const cmd::Json& one : jobs::cli::InOrder(allocations)) {
      Open(job, one, std::nullopt);
      const auto logs = open_.find(one["ID"].Text());
      if (logs == open_.end()) continue;
      const bool last = !options_->follow || jobs::cli::HasEnded(one);
      Print(one, last, logs->second);
      if (last) open_.erase(logs);
    }
  }

  bool found() const { return found_; }
  bool failed() const { return failed_; }

 private:
  void Open(const cmd::Json& job, const cmd::Json& one,
            std::optional<uint64_t> tail) {
    const std::string id = one["ID"].Text();
    if (one["TaskStates"][one["TaskGroup"].Text()].IsNull() ||
        !seen_.insert(id).second)
      return;
    for (const std::string& task : ReplicaSelection().ServicesIn(job, one)) {
      if (one["TaskStates"][task].IsNull() ||
          (!options_->services.empty() && !options_->services.contains(task)))
        continue;
      const std::string label = cmd::ShowBytes(absl::StrCat(
          "[", ReplicaName(job, task, one), "@", one["NodeName"].Text(), "] "));
      for (const bool is_stderr : {false, true})
        open_[id].emplace_back(
            id, task, jobs::cli::TaskLog::Options{is_stderr, tail}, label);
      found_ = true;
    }
  }

  void Print(const cmd::Json& one, bool last,
             std::vector<jobs::cli::TaskLog>& logs) {
    // Skip an unresponsive node for a while, because each request to it takes
    // seconds to time out.
    absl::Time& silent_until =
        silences_.try_emplace(one["NodeID"].Text(), absl::InfinitePast())
            .first->second;
    for (jobs::cli::TaskLog& log : logs) {
      const bool asked = absl::Now() >= silent_until;
      const auto outcome =
          asked ? log.Print(*client_) : cmd::CliSession::Outcome();
      if (last) log.Finish(*client_);
      if (asked && !outcome.error) continue;
      if (jobs::cli::HasCode(outcome, ErrorCode::kPeerUnreachable))
        silent_until = absl::Now() + client_->world().retry_for;
      failed_ = failed_ || last;
      if (!told_.insert(one["ID"].Text()).second) continue;
      client_->session().Tell(cmd::Line(
          "Warning: no log of ", jobs::cli::AllocationLabel(one), ": ",
          asked ? outcome.error->message : "its node is not responding",
          last ? "" : ", retrying"));
    }
  }

  jobs::cli::JobClient* const client_;
  const StackLogOptions* const options_;
  std::map<std::string, std::vector<jobs::cli::TaskLog>>
      open_;  // Keyed by allocation ID.
  std::set<std::string> seen_, told_;
  // Maps the ID of an unresponsive node to the time until which it is skipped.
  std::map<std::string, absl::Time> silences_;
  bool begun_ = false;
  bool found_ = false;
  bool failed_ = false;
};

struct LogsArguments : ReplicaSelection {
  bool follow = false;
  std::optional<uint64_t> tail;
};

int RunLogs(jobs::cli::JobClient& client, const LogsArguments& arguments) {
  if (!FindTarget(client, arguments)) return 1;
  if (arguments.follow) cmd::EndWellWhenInterrupted();
  StackLogOptions options = {.stack = arguments.deployment(),
                             .follow = arguments.follow,
                             .tail = arguments.tail};
  if (!arguments.service().empty()) options.services = {arguments.service()};
  return PrintStackLogs(client, options);
}

}  // namespace

int PrintStackLogs(jobs::cli::JobClient& client,
                   const StackLogOptions& options) {
  const auto job = FindComposed(client, options.stack);
  if (!job) return 1;
  const std::string& id = options.stack;
  ReplicaLogs logs(&client, &options);
  for (;; absl::SleepFor(client.world().follow_every / 2)) {
    const auto allocations =
        client.GetIfAny(jobs::cli::PathOf("job", id, "/allocations"));
    if (!allocations) return 1;
    const bool stops = options.should_stop && options.should_stop(*allocations);
    logs.Round(*job, *allocations);
    if (!options.follow || stops || !client.world().out->good()) break;
    if (!std::ranges::all_of(allocations->Items(), jobs::cli::HasEnded))
      continue;
    const auto still = client.GetIfAny(jobs::cli::PathOf("job", id));
    if (!still) return 1;
    if (still->IsNull()) break;
  }
  if (!logs.found()) {
    client.session().Tell(
        cmd::Line("No replica has started; `jaco status ", id, "` says why."));
  }
  return logs.failed() ? 1 : 0;
}

void AddStackLogCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<LogsArguments>();
  AddStackCommand(line, "logs", "Print the logs of a compose service",
                  "logs shop/web --follow",
                  jobs::cli::WithOptions(options, RunLogs),
                  StackIn(&options->target))
      .Required("service", &options->target,
                "STACK/SERVICE, or STACK for all of its services")
      .Flag("-f,--follow", &options->follow,
            "Follow the logs until the stack is deleted")
      .Option("-n,--tail", &options->tail,
              "Start with this many lines from the end of each log");
}

}  // namespace jaco::compose::cli
