// Connects this process's standard streams to an exec session.

#ifndef JACO_JOBS_CLI_EXEC_TERMINAL_H_
#define JACO_JOBS_CLI_EXEC_TERMINAL_H_

#include <cstddef>
#include <functional>

#include "absl/status/statusor.h"
#include "jaco/net/http/websocket_client.h"

namespace jaco::jobs::cli {

struct TerminalOptions {
  bool terminal = false;  // True if the command has a terminal.
  bool reads_stdin = true;
  // The descriptors that stand for standard input, output and error.
  int in = 0, out = 1, err = 2;
  // Gets the size of each piece of the input and the output.
  std::function<void(size_t)> on_bytes = [](size_t) {};
};

// Returns the command's exit code, or 128 plus the number of a signal that
// ended the session. With a terminal, standard input is in raw mode until the
// return.
absl::StatusOr<int> AttachToExec(net::WebSocketClient& socket,
                                 const TerminalOptions& options);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_EXEC_TERMINAL_H_
