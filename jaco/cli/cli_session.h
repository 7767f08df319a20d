// A conversation of `jaco` with a daemon: requests, patience while there is no
// leader, and what comes out on the terminal.

#ifndef JACO_CLI_CLI_SESSION_H_
#define JACO_CLI_CLI_SESSION_H_

#include <optional>
#include <ostream>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/cli/api_client.h"
#include "jaco/cli/cli_output.h"
#include "jaco/cli/cli_world.h"
#include "jaco/net/api/api_json.h"
#include "jaco/net/http/http_client.h"

namespace jaco::cmd {

class CliSession {
 public:
  // Longer than the server waits for a write: its answer says more than
  // silence.
  static constexpr absl::Duration kTimeout = absl::Seconds(15);

  struct Request {
    absl::string_view method;
    std::string target;
    std::string body;
    absl::Duration timeout = kTimeout;
    net::TakePiece take = nullptr;  // for an answer that goes on
  };

  // One of the two: the body of a 2xx, or an error; without a code when nobody
  // gave a typed answer.
  struct Outcome {
    std::string body;
    std::optional<net::ApiError> error;
    std::string digest;        // the Digest header of a 2xx
    bool unreachable = false;  // nobody is there to answer
    int http_status = 0;       // of an answer that is no 2xx
    std::string refusal = {};  // the body of that
  };

  // `world` and `output` ("table", "json" or "yaml") are borrowed.
  CliSession(const CliWorld& world, const std::string& output, ApiClient client)
      : world_(world), output_(output), client_(std::move(client)) {}

  // See ApiClient.
  void KeepConnection() { client_.KeepConnection(); }
  void SetRegion(std::string region) { client_.SetRegion(std::move(region)); }

  // If a context chose the cluster, names it on standard error before the first
  // request that may change it.
  Outcome Call(const Request& request);
  // The same, again and again for a while if an election is under way: the
  // command may succeed if it is patient.
  Outcome CallLeader(const Request& request);

  template <typename Response>
  using Decode = absl::StatusOr<Response> (*)(absl::string_view);
  template <typename Response>
  using Format = std::string (*)(const Response&);

  // These print, and return the exit code.
  template <typename Response>
  int Finish(const Outcome& outcome, Decode<Response> decode,
             Format<Response> format) {
    if (outcome.error) return Fail(*outcome.error);
    const auto response = decode(outcome.body);
    if (!response.ok()) return Fail(response.status());
    return Say(format(*response));
  }
  // As Finish, in the format that -o asks for.
  template <typename Response>
  int Show(const Outcome& outcome, Decode<Response> decode,
           Format<Response> format) {
    if (output_ == "table" || outcome.error) {
      return Finish(outcome, decode, format);
    }
    const auto response = decode(outcome.body);
    if (!response.ok()) return Fail(response.status());
    return PrintBody(outcome.body);
  }
  // As JSON or YAML, what `pick` makes of the answer.
  int ShowPart(const Outcome& outcome,
               absl::StatusOr<std::string> (*pick)(absl::string_view));
  // As JSON or YAML, all of an answer.
  int PrintBody(absl::string_view json);
  // Prints a result; 1 when it cannot be written.
  int Say(absl::string_view text);
  // Prints on standard error, because standard output belongs to something
  // else.
  int Tell(absl::string_view text);
  int Fail(const net::ApiError& error);
  int Fail(const absl::Status& status);

  // What is to be done when the result cannot be written, which is shown once.
  void IfLost(std::string next_step) { if_lost_ = std::move(next_step); }
  const std::string& if_lost() const { return if_lost_; }

  const CliWorld& world() const { return world_; }
  // "table", "json" or "yaml".
  const std::string& output() const { return output_; }
  const ApiClient& client() const { return client_; }

 private:
  Outcome Exchange(const Request& request);

  const CliWorld& world_;
  const std::string& output_;
  ApiClient client_;
  std::string if_lost_;
  bool has_named_context_ = false;
};

}  // namespace jaco::cmd

#endif  // JACO_CLI_CLI_SESSION_H_
