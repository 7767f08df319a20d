// Calls of Nomad's API, which go on across a change of leader.

#ifndef JACO_RESOURCES_JOB_COMMAND_CLIENT_H_
#define JACO_RESOURCES_JOB_COMMAND_CLIENT_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/base/error.h"
#include "jaco/cmd/cli_session.h"
#include "jaco/resources/job/command_answer.h"

namespace jaco::cmd {

// "/v1/job/ID" and its like, with `rest` behind.
std::string PathOf(absl::string_view kind, absl::string_view id,
                   absl::string_view rest = "");

bool HasCode(const CliSession::Outcome& outcome, ErrorCode code);

// A result of nullopt stands for an error that has been printed.
class JobClient {
 public:
  // `session` is borrowed.
  explicit JobClient(CliSession* session) : session_(session) {}

  // Sends a request that is harmless when it is carried out twice. For a while
  // it is repeated when its outcome is not known, and when a server that has
  // answered before is gone.
  CliSession::Outcome Repeat(const CliSession::Request& request);
  // The same for a request that `call` makes anew each time.
  CliSession::Outcome RepeatCall(absl::FunctionRef<CliSession::Outcome()> call);
  // Whether the last Repeat sent its request again.
  bool repeated() const { return repeated_; }

  std::optional<Json> Read(const CliSession::Outcome& outcome);
  std::optional<Json> Get(const std::string& target);
  // As Get, and null for a thing that does not exist.
  std::optional<Json> GetIfAny(const std::string& target);
  // As Repeat.
  std::optional<Json> Put(const std::string& target, const std::string& body);
  // Sends a change that must not be made twice.
  std::optional<Json> PutOnce(const std::string& target,
                              const std::string& body);

  // The list of hosts, with their resources.
  std::optional<Json> Hosts();
  // The job with this id or, if `by_prefix`, the only one whose id begins so.
  std::optional<Json> FindJob(const std::string& id, bool by_prefix = true);
  // The only allocation whose id begins so, in full.
  std::optional<Json> FindAllocation(const std::string& prefix);
  // The only deployment whose id begins so.
  std::optional<Json> FindDeployment(const std::string& prefix);
  // The only host that has this name or whose id begins so, as in the list.
  // Among hosts of one name it is the only one that is not down or, if
  // `rather_down`, the only one that is.
  std::optional<Json> FindHost(const std::string& name,
                               bool rather_down = false);

  // These print, and return the exit code. Messages may hold users' text.
  int Fail(const net::ApiError& error);
  int Fail(ErrorCode code, absl::string_view message);
  int Say(absl::string_view text) { return session_->Say(text); }

  CliSession& session() { return *session_; }
  const CliWorld& world() const { return session_->world(); }
  bool wants_table() const { return session_->output() == "table"; }

 private:
  bool MayPass(const CliSession::Outcome& outcome) const;
  void FailAsOld();
  // `list` lacks the value of its last parameter, the prefix; `command` is the
  // one that lists things of this `kind`.
  std::optional<Json> FindById(absl::string_view kind, absl::string_view list,
                               absl::string_view command,
                               const std::string& prefix);

  CliSession* const session_;
  bool reached_ = false;
  bool repeated_ = false;
};

// The result runs a command with a client of its own, and keeps `options`.
template <typename Options>
auto WithClient(const std::shared_ptr<Options>& options,
                int (*run)(JobClient&, const Options&)) {
  return [options, run](CliSession& session) {
    JobClient client(&session);
    return run(client, *options);
  };
}

// The pauses between questions about something that is under way: short ones
// first.
class Pace {
 public:
  explicit Pace(const CliWorld& world);

  void Pause();
  absl::Duration waited() const;

 private:
  const absl::Time begun_;
  const absl::Duration pause_max_;
};

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_COMMAND_CLIENT_H_
