#include "jaco/kv/cli/lock_commands.h"

#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "jaco/base/error.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_text.h"
#include "jaco/cli/io/child_process.h"
#include "jaco/kv/cli/command_contender.h"
#include "jaco/kv/cli/command_output.h"
#include "jaco/kv/cli/command_range.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::cmd {
namespace {

// The polling interval for the child process, the lease and earlier contenders.
constexpr absl::Duration kLook = absl::Milliseconds(200);
// As in shells, the exit code after a signal is this plus the signal number.
constexpr int kKilled = 128;

struct HoldOptions {
  std::string name;
  bool is_election = false;
  std::string value;
  uint64_t ttl = 10;
  std::vector<std::string> command;
};

// Holds a lock or leadership while a command runs, or until interrupted.
class Holder {
 public:
  // `session` and `options` must outlive this object.
  Holder(CliSession* session, const HoldOptions& options)
      : session_(session),
        options_(options),
        ttl_(absl::Seconds(options.ttl)),
        keys_(session),
        contender_(&keys_, options.name, options.value, ttl_) {}

  int Run() {
    absl::Status entered = contender_.Enter();
    const int code = entered.ok() ? RunInTurn() : Fail(*session_, entered);
    contender_.Leave();
    return code;
  }

 private:
  int RunInTurn() {
    while (true) {
      const auto is_first = contender_.IsFirst();
      if (!is_first.ok()) return session_->Fail(is_first.status());
      if (*is_first) break;
      if (const auto signal = signals_.Wait(kLook)) {
        return kKilled + signal->si_signo;
      }
    }
    return options_.command.empty() ? HoldAlone() : HoldFor();
  }

  // Holds the lock without a command. An interrupt counts as success.
  int HoldAlone() {
    const std::string key = absl::StrCat(ShowBytes(contender_.key()), "\n");
    if (session_->Say(key) != 0) return 1;
    while (!signals_.Wait(kLook).has_value()) {
      const absl::Status held = contender_.Hold();
      if (!held.ok()) return session_->Fail(Lost(held));
    }
    return 0;
  }

  int HoldFor() {
    ChildProcess child(
        options_.command,
        {{"JACO_LOCK_KEY", contender_.key()},
         {"JACO_LOCK_REVISION", absl::StrCat(contender_.revision())}});
    if (!child.error().empty()) {
      session_->Fail(MakeError(ErrorCode::kNotFound, child.error()));
    }
    while (!child.ExitCode().has_value()) {
      const auto signal = signals_.Wait(kLook);
      if (signal.has_value()) Forward(*signal, child);
      if (child.ExitCode().has_value()) break;
      if (absl::Status held = contender_.Hold(); !held.ok()) {
        End(child);
        return session_->Fail(Lost(held));
      }
    }
    return *child.ExitCode();
  }

  // Forwards a termination signal, unless it came from the terminal, which has
  // signalled the child too.
  static void Forward(const siginfo_t& signal, ChildProcess& child) {
    if (TerminationSignals::IsTermination(signal) &&
        signal.si_code != SI_KERNEL) {
      child.Send(signal.si_signo);
    }
  }

  // Stops the child within the remaining TTL of the lease.
  void End(ChildProcess& child) {
    const absl::Time limit = absl::Now() + ttl_ / 4;
    child.Send(SIGTERM);
    while (!child.ExitCode().has_value() && absl::Now() < limit) {
      signals_.Wait(limit - absl::Now());
    }
    child.Send(SIGKILL);
    while (!child.ExitCode().has_value()) signals_.Wait(kLook);
  }

  absl::Status Lost(const absl::Status& why) const {
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat(
            ShowBytes(options_.name), " was lost: ", why.message(),
            options_.command.empty() ? "" : "; the command was stopped"));
  }

  const TerminationSignals signals_;
  CliSession* const session_;
  const HoldOptions& options_;
  const absl::Duration ttl_;
  SessionKvClient keys_;
  Contender contender_;
};

absl::Status CheckWords(const HoldOptions& options) {
  const auto refuse = [](absl::string_view why) {
    return MakeError(ErrorCode::kValidationFailed, why);
  };
  if (options.name.empty()) return refuse("the name is empty");
  if (options.is_election && options.value.empty()) {
    return refuse("a value is required: jaco kv elect NAME VALUE -- COMMAND");
  }
  if (options.is_election && options.command.empty() &&
      absl::StrContains(options.value, "/") &&
      access(options.value.c_str(), X_OK) == 0) {
    return refuse(
        absl::StrCat(ShowBytes(options.value),
                     " is a program, but a value is expected in that position: "
                     "jaco kv elect NAME VALUE -- COMMAND"));
  }
  return absl::OkStatus();
}

int Hold(CliSession& session, const HoldOptions& options) {
  const absl::Status fits = CheckWords(options);
  if (!fits.ok()) return session.Fail(fits);
  return Holder(&session, options).Run();
}

// Prints the current leader of the election.
int ShowElected(CliSession& session, const std::string& name) {
  etcdserverpb::RangeRequest request;
  const absl::Status range = SetRange(
      KeyRange{.key = absl::StrCat(name, "/"), .prefix = true}, &request);
  if (!range.ok()) return session.Fail(range);
  request.set_sort_target(etcdserverpb::RangeRequest::CREATE);
  request.set_sort_order(etcdserverpb::RangeRequest::ASCEND);
  request.set_limit(1);
  SessionKvClient keys(&session);
  const auto found =
      keys.Ask<etcdserverpb::RangeResponse>("/kv/range", request);
  if (!found.ok()) return Fail(session, found.status());
  if (found->kvs_size() == 1) {
    return session.Say(ShowBytes(found->kvs(0).value()) + "\n");
  }
  return session.Fail(
      MakeError(ErrorCode::kNotFound,
                absl::StrCat("no leader is elected for ", ShowBytes(name))));
}

constexpr char kCommandHelp[] =
    "Command to run, after --; jaco exits with its exit code and stops it if "
    "the lock or leadership is lost. It gets JACO_LOCK_KEY and "
    "JACO_LOCK_REVISION, a fencing token that is higher than that of all "
    "earlier holders. Without a command, wait until interrupted";
constexpr char kTtlHelp[] =
    "Lease TTL in seconds, after which another client takes over if this one "
    "dies (default: 10)";
constexpr uint64_t kTtlMax = 86'400;

}  // namespace

void AddLockCommands(CommandLine& line) {
  const auto lock = std::make_shared<HoldOptions>();
  line.Add("kv lock", "Hold a lock while a command runs",
           "kv lock backup -- ./backup.sh --full",
           [lock](CliSession& session) { return Hold(session, *lock); })
      .Required("name", &lock->name,
                "Lock name; locks are shared with etcd clients")
      .Words("command", &lock->command, kCommandHelp)
      .Number("--ttl", &lock->ttl, 2, kTtlMax, kTtlHelp);
  const auto office = std::make_shared<HoldOptions>();
  office->is_election = true;
  line.Add("kv elect",
           "Campaign in a leader election and run a command while elected",
           "kv elect scheduler host-1 -- ./scheduler",
           [office](CliSession& session) {
             const bool asks = office->value.empty() && office->command.empty();
             return asks ? ShowElected(session, office->name)
                         : Hold(session, *office);
           })
      .Required("name", &office->name, "Election name")
      .Option("value", &office->value,
              "Value to publish while elected. Without a value, show the "
              "current leader")
      .Words("command", &office->command, kCommandHelp)
      .Number("--ttl", &office->ttl, 2, kTtlMax, kTtlHelp);
}

}  // namespace jaco::cmd
