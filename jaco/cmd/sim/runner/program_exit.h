// Describes how a program under test has ended.

#ifndef JACO_JACO_CMD_SIM_RUNNER_PROGRAM_EXIT_H_
#define JACO_JACO_CMD_SIM_RUNNER_PROGRAM_EXIT_H_

#include <string>

#include "absl/strings/string_view.h"

namespace jaco::sim {

// Returns a text such as "exited with code 1" for a status of waitpid.
std::string ExitText(int status);

// Returns the line of `output` that most likely says why a program died.
absl::string_view FatalLineOf(absl::string_view output);

// Returns true if the program has given up at a failed assertion, a panic or an
// uncaught exception.
bool IsPanic(int status, absl::string_view fatal_line);

// Returns true if the program did not choose to stop, but made an invalid
// memory access or a similar error. No injected fault excuses that.
bool IsProgramError(int status, absl::string_view fatal_line);

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_RUNNER_PROGRAM_EXIT_H_
