
#ifndef JACO_CLI_CLI_WORLD_H_
#define JACO_CLI_CLI_WORLD_H_

#include <functional>
#include <iosfwd>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace jaco::cmd {

// The streams, environment variables and timing that one invocation of `jaco`
// uses.
struct CliWorld {
  std::ostream* out = nullptr;
  std::ostream* err = nullptr;
  std::istream* in = nullptr;  // Null if there is no input.
  bool out_is_terminal = false;
  bool err_is_terminal = false;
  std::optional<std::string> socket;       // $JACO_SOCKET
  std::optional<std::string> token;        // $JACO_TOKEN
  std::optional<std::string> ca_cert;      // $JACO_CA_CERT
  std::optional<std::string> join_token;   // $JACO_JOIN_TOKEN
  std::string data_dir = "/var/lib/jaco";  // $JACO_DATA_DIR
  // Returns the value of an environment variable. An empty variable counts as
  // unset.
  std::function<std::optional<std::string>(const char* name)> environment =
      [](const char*) { return std::nullopt; };
  // Prompts at the terminal without echoing the input. Returns an error if
  // there is no terminal.
  std::function<absl::StatusOr<std::string>(absl::string_view text)> prompt =
      [](absl::string_view) {
        return absl::UnavailableError("cannot prompt: there is no terminal");
      };
  absl::Duration retry_for = absl::Seconds(10);
  absl::Duration retry_every = absl::Milliseconds(200);
  // The polling interval of commands that follow output continuously.
  absl::Duration follow_every = absl::Seconds(1);
};

}  // namespace jaco::cmd

#endif  // JACO_CLI_CLI_WORLD_H_
