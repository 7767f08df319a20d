// Reads values given on the command line.

#ifndef JACO_KV_CLI_COMMAND_VALUE_H_
#define JACO_KV_CLI_COMMAND_VALUE_H_

#include <istream>
#include <string>

#include "absl/status/statusor.h"

namespace jaco::cmd {

// Returns all of `in` for "-", the file's contents for "@FILE", and otherwise
// `text`. Fails with a file error or too_large.
absl::StatusOr<std::string> ReadValue(const std::string& text,
                                      std::istream* in);

}  // namespace jaco::cmd

#endif  // JACO_KV_CLI_COMMAND_VALUE_H_
