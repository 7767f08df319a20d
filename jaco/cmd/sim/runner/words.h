// Quoting of arbitrary bytes, such as paths, for shell commands and JSON.

#ifndef JACO_CMD_SIM_RUNNER_WORDS_H_
#define JACO_CMD_SIM_RUNNER_WORDS_H_

#include <string>

#include "absl/strings/string_view.h"

namespace jaco::sim {

// Returns `text` as a single-line shell word for bash, zsh and ksh. Adds quotes
// only if they are needed.
std::string ShellWord(absl::string_view text);

// Returns `text` as a JSON string. Invalid UTF-8 becomes U+FFFD.
std::string JsonString(absl::string_view text);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_WORDS_H_
