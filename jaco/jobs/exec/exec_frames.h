// The protocol between a server and the helper that runs a command in a task.

#ifndef JACO_JOBS_EXEC_EXEC_FRAMES_H_
#define JACO_JOBS_EXEC_EXEC_FRAMES_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco::jobs {

inline constexpr size_t kExecFrameBytesMax = 256 << 10;
// The most data that one step between a server and an agent carries.
inline constexpr size_t kExecStepBytesMax = 256 << 10;

// Encoded as the kind, the size of `data` in three big-endian bytes, and
// `data`. Supervisors outlive upgrades, so both sides skip unknown kinds.
struct ExecFrame {
  enum Kind : char {
    // To the helper.
    kArgument = 'a',  // The next word of the command.
    // A part of an ExecSpec. The first one discards the words of kArgument.
    kOption = 'o',
    kTerminal = 't',  // Asks for a terminal.
    kResize = 'w',    // The rows, a space and the columns.
    kRun = 'r',       // Starts the command.
    kStdin = '0',
    kCloseStdin = 'c',
    // From the helper.
    kKnowsOptions = 'k',  // Responds to the first kOption.
    kStarted = 's',
    kStdout = '1',
    kStderr = '2',
    kExit = 'x',     // The exit code in decimal.
    kFailure = 'f',  // Why the command could not start.
  };

  Kind kind;
  std::string data = {};
};

// Requires that `data` has at most kExecFrameBytesMax bytes.
std::string EncodeExecFrame(ExecFrame::Kind kind, absl::string_view data = "");

// Removes the first frame from `bytes` and returns it, or returns nullopt if it
// is incomplete. An oversized frame empties `bytes` and reads as kFailure.
std::optional<ExecFrame> TakeExecFrame(std::string* bytes);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_EXEC_EXEC_FRAMES_H_
