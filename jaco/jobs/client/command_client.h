// The CLI's client for Nomad's API. It retries across leader changes.

#ifndef JACO_JOBS_CLIENT_COMMAND_CLIENT_H_
#define JACO_JOBS_CLIENT_COMMAND_CLIENT_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/base/error.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// Returns the path "/v1/KIND/ID" followed by `rest`.
std::string PathOf(absl::string_view kind, absl::string_view id,
                   absl::string_view rest = "");

bool HasCode(const cmd::CliSession::Outcome& outcome, ErrorCode code);

// Methods that return an optional print any error and then return nullopt.
class JobClient {
 public:
  // `session` must outlive the client.
  explicit JobClient(cmd::CliSession* session) : session_(session) {}

  // Selects the namespace of later requests. Empty means the default one. With
  // "*", lists cover all namespaces, and the Find methods switch to the
  // namespace of what they find.
  void UseNamespace(std::string name) {
    name_space_ = name == "default" ? "" : std::move(name);
  }
  const std::string& name_space() const { return name_space_; }
  bool spans_namespaces() const { return name_space_ == "*"; }

  // Sends a request once.
  cmd::CliSession::Outcome Call(cmd::CliSession::Request request);
  // Sends an idempotent request. Retries for a limited time if the outcome is
  // unknown, or if a server that responded earlier has become unreachable.
  cmd::CliSession::Outcome Repeat(const cmd::CliSession::Request& request);
  // Like `Repeat`, but calls `call` for each attempt.
  cmd::CliSession::Outcome RepeatCall(
      absl::FunctionRef<cmd::CliSession::Outcome()> call);
  // Returns true if the last `Repeat` retried its request.
  bool repeated() const { return repeated_; }

  std::optional<cmd::Json> Read(const cmd::CliSession::Outcome& outcome);
  std::optional<cmd::Json> Get(const std::string& target);
  // Like `Get`, but returns a null value if the object does not exist.
  std::optional<cmd::Json> GetIfAny(const std::string& target);
  // Like `Get`, but returns a null value on any error and prints nothing. Use
  // it for what a command can do without, and its token may be unable to read.
  cmd::Json GetIfAllowed(const std::string& target);
  // Sends an idempotent PUT, retrying like `Repeat`.
  std::optional<cmd::Json> Put(const std::string& target,
                               const std::string& body);
  // Sends a PUT that is not idempotent, without retrying.
  std::optional<cmd::Json> PutOnce(const std::string& target,
                                   const std::string& body);

  // Deletes an object, retrying like `Repeat`. Returns false after printing an
  // error.
  bool Delete(const std::string& target);

  // Returns the list of nodes with their resources.
  std::optional<cmd::Json> Hosts();
  // Returns the job with this ID or, if `by_prefix` is true, the only job whose
  // ID starts with `id`.
  std::optional<cmd::Json> FindJob(const std::string& id,
                                   bool by_prefix = true);
  // Returns the full object of the only allocation whose ID starts with
  // `prefix`.
  std::optional<cmd::Json> FindAllocation(const std::string& prefix);
  // Returns the only deployment whose ID starts with `prefix`.
  std::optional<cmd::Json> FindDeployment(const std::string& prefix);
  // Returns the list entry of the node that has this name or ID prefix. If
  // several nodes have the name, picks the only one that is not down, or with
  // `rather_down` the only one that is down.
  std::optional<cmd::Json> FindHost(const std::string& name,
                                    bool rather_down = false);

  // These print a message and return the exit code. Error messages are escaped,
  // so they may contain user input. Commands that a message suggests get the
  // client's --namespace and --region.
  int Fail(const net::ApiError& error);
  int Fail(ErrorCode code, absl::string_view message);
  int Say(absl::string_view text) {
    return session_->Say(WithNamespaceOption(text));
  }

  // Returns the value of `result`.
  template <typename T>
  std::optional<T> Take(absl::StatusOr<T> result) {
    if (result.ok()) return std::optional<T>(std::in_place, *std::move(result));
    Fail(CodeOf(result.status()), result.status().message());
    return std::nullopt;
  }

  cmd::CliSession& session() { return *session_; }
  const cmd::CliWorld& world() const { return session_->world(); }
  bool wants_table() const { return session_->output() == "table"; }

 private:
  bool MayPass(const cmd::CliSession::Outcome& outcome) const;
  void FailAsOld();
  std::string WithNamespaceOption(absl::string_view text) const;
  // Returns the full object of a list entry.
  std::optional<cmd::Json> Open(absl::string_view kind, const cmd::Json& entry);
  // `list` is a URL that ends with "prefix=". `command` is the CLI command that
  // lists objects of this `kind`, for use in error messages.
  std::optional<cmd::Json> FindById(absl::string_view kind,
                                    absl::string_view list,
                                    absl::string_view command,
                                    const std::string& prefix);

  cmd::CliSession* const session_;
  std::string name_space_;
  bool reached_ = false;
  bool repeated_ = false;
};

// Returns a command handler that calls `run` with a new client. The handler
// keeps `options` alive.
template <typename Options>
auto WithClient(const std::shared_ptr<Options>& options,
                int (*run)(JobClient&, const Options&)) {
  return [options, run](cmd::CliSession& session) {
    JobClient client(&session);
    return run(client, *options);
  };
}

// Like CommandLine::Add, for a command that takes its namespace from
// --namespace or $NOMAD_NAMESPACE.
cmd::Command AddNamespaced(cmd::CommandLine& line, const std::string& path,
                           const std::string& help, const std::string& example,
                           std::function<int(JobClient&)> run);

// Like WithClient, for AddNamespaced.
template <typename Options>
auto WithOptions(const std::shared_ptr<Options>& options,
                 int (*run)(JobClient&, const Options&)) {
  return [options, run](JobClient& client) { return run(client, *options); };
}

// Spaces out the polls of an operation in progress. The pauses start short and
// grow.
class PollBackoff {
 public:
  explicit PollBackoff(const cmd::CliWorld& world);

  void Pause();
  absl::Duration waited() const;

 private:
  const absl::Time begun_;
  const absl::Duration pause_max_;
};

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLIENT_COMMAND_CLIENT_H_
