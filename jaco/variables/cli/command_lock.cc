#include "jaco/variables/cli/command_lock.h"

#include <csignal>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "jaco/base/error.h"
#include "jaco/cli/call_status.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cli/io/child_process.h"
#include "jaco/net/api/query.h"

namespace jaco::cmd {
namespace {

constexpr absl::Duration kLockLook = absl::Milliseconds(500);
constexpr int kConflictStatus = 409;
// As in shells, the exit code after a signal is this plus the signal number.
constexpr int kSignalled = 128;

// Returns the time on a monotonic clock that also advances while the host is
// suspended.
absl::Duration Uptime() {
  timespec time = {};
  clock_gettime(CLOCK_BOOTTIME, &time);
  return absl::DurationFromTimespec(time);
}

class VariableHolder {
 public:
  // The arguments must outlive this object.
  VariableHolder(CliSession* session, const std::string& name_space,
                 const std::string& path, const VariableLockOptions& options)
      : session_(session),
        name_space_(name_space),
        path_(path),
        options_(options),
        ttl_(absl::Seconds(options.ttl_seconds)) {}

  int Run() {
    if (const std::optional<int> code = Acquire()) return *code;
    const int code = Hold();
    Ask("lock-release");
    return code;
  }

 private:
  CliSession::Outcome Ask(absl::string_view verb) {
    return session_->Call(
        {"PUT", VariableTarget(name_space_, path_, verb),
         absl::StrCat(R"({"Lock":{"ID":")", id_, R"(","TTL":")",
                      options_.ttl_seconds, R"(s","LockDelay":")",
                      options_.delay_seconds, "s\"}}"),
         ttl_ / 5});
  }

  // Returns nullopt once the lock is acquired, or an exit code on failure.
  std::optional<int> Acquire() {
    for (bool answered = false;; answered = true) {
      renewed_ = Uptime();
      const auto outcome = Ask("lock-acquire");
      if (!outcome.error) {
        id_ = Json::Parse(outcome.body).value_or(Json())["Lock"]["ID"].Text();
        return std::nullopt;
      }
      if (outcome.http_status != kConflictStatus &&
          !MayPass(StatusOf(outcome), answered)) {
        return session_->Fail(*outcome.error);
      }
      if (!answered)
        session_->Tell(absl::StrCat("waiting for the lock of ", path_, "\n"));
      if (const auto signal = signals_.Wait(kLockLook))
        return kSignalled + signal->si_signo;
    }
  }

  // Renews the lock when due. Returns false if the lock is about to be lost,
  // early enough to leave the command the last fifth of the TTL to exit.
  bool Keep() {
    const absl::Duration now = Uptime();
    if (now - renewed_ < ttl_ / 5) return true;
    const auto outcome = Ask("lock-renew");
    if (!outcome.error) renewed_ = now;
    return (!outcome.error ||
            MayPass(StatusOf(outcome), /*has_answered=*/true)) &&
           Uptime() - renewed_ < ttl_ * 3 / 5;
  }

  int Hold() {
    ChildProcess child(options_.command, {{"JACO_LOCK_PATH", path_},
                                          {"JACO_LOCK_ID", id_},
                                          {"NOMAD_NAMESPACE", name_space_}});
    if (!child.error().empty())
      session_->Fail(MakeError(ErrorCode::kNotFound, child.error()));
    while (!child.ExitCode().has_value()) {
      const auto signal = signals_.Wait(kLockLook);
      // Do not forward signals from the terminal, which has signalled the child
      // too.
      if (signal && TerminationSignals::IsTermination(*signal) &&
          signal->si_code != SI_KERNEL)
        child.Send(signal->si_signo);
      if (child.ExitCode().has_value() || Keep()) continue;
      child.Send(SIGTERM);
      while (!child.ExitCode().has_value() && Uptime() < renewed_ + ttl_)
        signals_.Wait(kLockLook / 5);
      child.Send(SIGKILL);
      while (!child.ExitCode().has_value()) signals_.Wait(kLockLook);
      return session_->Fail(
          MakeError(ErrorCode::kConflict,
                    absl::StrCat("the lock of ", path_,
                                 " was lost; the command was stopped")));
    }
    return child.ExitCode().value_or(1);
  }

  const TerminationSignals signals_;
  CliSession* const session_;
  const std::string& name_space_;
  const std::string& path_;
  const VariableLockOptions& options_;
  const absl::Duration ttl_;
  std::string id_;
  absl::Duration renewed_;  // when the last renewal was requested
};

}  // namespace

std::string VariableTarget(const std::string& name_space,
                           const std::string& path, absl::string_view query) {
  std::string target =
      "/v1/var/" +
      absl::StrReplaceAll(net::PercentEncode(absl::StripPrefix(path, "/")),
                          {{"%2F", "/"}});
  if (!query.empty()) absl::StrAppend(&target, "?", query);
  if (name_space.empty()) return target;
  return absl::StrCat(target, query.empty() ? "?" : "&",
                      "namespace=", net::PercentEncode(name_space));
}

int HoldVariable(CliSession& session, const std::string& name_space,
                 const std::string& path, const VariableLockOptions& options) {
  if (options.command.empty()) {
    return session.Fail(
        MakeError(ErrorCode::kValidationFailed,
                  "a command is required: jaco var lock PATH -- COMMAND"));
  }
  return VariableHolder(&session, name_space, path, options).Run();
}

}  // namespace jaco::cmd
