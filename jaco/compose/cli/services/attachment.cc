#include "jaco/compose/cli/services/attachment.h"

#include <csignal>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/compose/cli/replica_selection.h"
#include "jaco/compose/cli/services/deployed_stack.h"
#include "jaco/compose/cli/services/service_watch.h"
#include "jaco/compose/cli/stack_logs.h"

namespace jaco::compose::cli {
namespace {

constexpr int kExitInterrupted = 130;
constexpr int kFailuresBeforeHint = 3;

class ServiceAttachment {
 public:
  ServiceAttachment(jobs::cli::JobClient& client, cmd::Json job,
                    const GroupNames& groups, const AttachOptions& options)
      : client_(client),
        job_(std::move(job)),
        groups_(groups),
        options_(options) {}

  int Run(const cmd::Json& before) {
    StackLogOptions logs;
    logs.stack = job_["ID"].Text();
    for (const auto& [service, group] : GroupsByService(job_)) {
      if (groups_.contains(group)) logs.services.insert(service);
    }
    if (before["JobModifyIndex"].Number() == job_["JobModifyIndex"].Number()) {
      logs.tail = 0;
      since_ = absl::Now();
    } else {
      logs.since = since_ = cmd::TimeOf(job_["SubmitTime"]);
    }
    logs.follow = true;
    logs.prefix = !options_.no_prefix;
    logs.color = !options_.no_color;
    logs.timestamps = options_.timestamps;
    logs.should_stop = [this](const cmd::Json& all) { return IsOver(all); };
    const int code = PrintStackLogs(client_, logs);
    return result_.value_or(code);
  }

 private:
  bool IsOver(const cmd::Json& allocations) {
    if (result_) return true;
    NoteExits(allocations);
    const int signal = cmd::Interruption();
    if (signal == SIGHUP) {
      result_ = 128 + SIGHUP;  // A closed terminal must not stop a site.
    } else if (signal != 0) {
      result_ = StopAll("Stopping the services; press Ctrl-C again to leave")
                    ? kExitInterrupted
                    : 1;
    } else if (abort_code_) {
      result_ = StopAll("Stopping the services, because a container has exited")
                    ? FinalCode()
                    : 1;
    } else if (absl::Now() >= next_look_) {
      next_look_ = absl::Now() + client_.world().follow_every / 2;
      Look();
    }
    return result_.has_value();
  }

  // Ends the command once all services have exited, or some cannot start.
  void Look() {
    const auto job =
        client_.GetIfAny(jobs::cli::PathOf("job", job_["ID"].Text()));
    if (job && job->IsNull()) {  // Another client has run `down`.
      result_ = FinalCode();
      return;
    }
    const auto view =
        job ? ViewStack(client_, job_["ID"].Text()) : std::nullopt;
    if (!view) {
      result_ = 1;
      return;
    }
    NoteExits(view->allocations);
    if (abort_code_) return;
    const ServiceProgress start =
        has_started_
            ? ServiceProgress::kReached
            : AssessServices(*view, GoalsFor(groups_, ServiceGoal::kStarted));
    has_started_ = start == ServiceProgress::kReached;
    if (start != ServiceProgress::kStuck) stuck_since_ = absl::Now();
    // The first node of a new cluster takes a moment to become ready.
    if (absl::Now() - stuck_since_ > client_.world().retry_for / 2) {
      result_ = FailWithProblems(client_, *view, ErrorCode::kConflict,
                                 "some services have failed or cannot start");
    }
    const bool have_exited =
        view->job["Stop"].IsTrue()
            ? absl::c_all_of(view->allocations.Items(), jobs::cli::HasEnded)
            : AssessServices(*view, GoalsFor(groups_, ServiceGoal::kExited)) ==
                  ServiceProgress::kReached;
    if (std::exchange(had_exited_, have_exited) && have_exited)
      result_ = FinalCode();
  }

  void NoteExits(const cmd::Json& allocations) {
    for (const cmd::Json& one : jobs::cli::InOrder(allocations)) {
      // An update stops the old replicas, which is no reason to abort.
      if (one["JobVersion"].Number() < job_["Version"].Number() ||
          (!jobs::cli::IsWanted(one) && !is_stopping_))
        continue;
      for (const auto& [service, task] : one["TaskStates"].Members()) {
        if (groups_.contains(one["TaskGroup"].Text()) ||
            service == options_.exit_code_from)
          NoteExit(one, service, task);
      }
    }
  }

  void NoteExit(const cmd::Json& one, const std::string& service,
                const cmd::Json& task) {
    const absl::Time first =
        cmd::TimeOf(one["CreateTime"]) < since_ ? since_ : absl::InfinitePast();
    for (const cmd::Json& event : task["Events"].Items()) {
      if (event["Type"].Text() != "Terminated") continue;
      absl::Time& known =
          last_exits_.try_emplace(one["ID"].Text() + service, first)
              .first->second;
      if (cmd::TimeOf(event["Time"]) <= known) continue;
      known = cmd::TimeOf(event["Time"]);
      const int code = static_cast<int>(event["ExitCode"].Number());
      client_.session().Tell(cmd::Line(ComposeReplicaName(job_, service, one),
                                       " exited with code ", code));
      if (code != 0 && ++failures_[service] == kFailuresBeforeHint) {
        client_.session().Tell(cmd::Line(
            "Note: unlike Docker, jaco by default restarts a service that "
            "fails; to run ",
            service, " once, give it restart: \"no\""));
      }
      if (service == options_.exit_code_from && !chosen_code_)
        chosen_code_ = code;
      const bool aborts =
          options_.aborts_on_failure
              ? code != 0
              : options_.aborts_on_exit || !options_.exit_code_from.empty();
      if (aborts && !abort_code_) abort_code_ = code;
    }
  }

  bool StopAll(const char* reason) {
    is_stopping_ = true;
    client_.session().Tell(cmd::Line(reason));
    const std::string name = job_["ID"].Text();
    const auto json = client_.Get(jobs::cli::PathOf("job", name));
    auto stack = json ? DeployedStack::Of(client_, name, *json) : std::nullopt;
    if (!stack) return false;
    GroupNames groups;
    for (const jobs::Group& group : stack->job().groups()) {
      if (groups_.contains(group.name())) groups.insert(group.name());
    }
    if (!stack->Stop(groups, options_.timeout)) return false;
    NoteExits(
        client_.GetIfAllowed(jobs::cli::PathOf("job", name, "/allocations")));
    return true;
  }

  int FinalCode() {
    if (options_.exit_code_from.empty()) return abort_code_.value_or(0);
    // A test that has not run must not pass.
    return chosen_code_ ? *chosen_code_
                        : client_.Fail(ErrorCode::kConflict,
                                       "service \"" + options_.exit_code_from +
                                           "\" has not run to its end");
  }

  jobs::cli::JobClient& client_;
  const cmd::Json job_;
  const GroupNames& groups_;
  const AttachOptions& options_;
  absl::Time since_;
  absl::Time next_look_ = absl::InfinitePast();
  absl::Time stuck_since_ = absl::Now();
  std::map<std::string, absl::Time> last_exits_;  // By allocation and task.
  std::map<std::string, int> failures_;           // By service.
  std::optional<int> abort_code_, chosen_code_, result_;
  bool has_started_ = false;
  bool had_exited_ = false;
  bool is_stopping_ = false;
};

}  // namespace

int AttachToServices(jobs::cli::JobClient& client, const std::string& stack,
                     const cmd::Json& before, const GroupNames& groups,
                     const AttachOptions& options) {
  cmd::RememberInterruption();
  const auto job = client.Get(jobs::cli::PathOf("job", stack));
  if (!job) return 1;
  if (client.world().err_is_terminal) {
    client.session().Tell(
        cmd::Line("Following the logs. Ctrl-C stops the services; `jaco "
                  "compose up -d` leaves them running."));
  }
  return ServiceAttachment(client, *job, groups, options).Run(before);
}

}  // namespace jaco::compose::cli
