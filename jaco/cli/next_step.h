#ifndef JACO_CLI_NEXT_STEP_H_
#define JACO_CLI_NEXT_STEP_H_

#include <string>

#include "absl/strings/string_view.h"

namespace jaco::cmd {

// What an operator does about an error of `jaco` or jacod, in a few words;
// empty where that depends, or where `message` says it: with a command in
// backquotes. docs/manual/reference/errors.md says more.
absl::string_view NextStep(absl::string_view code, absl::string_view message);

// The table in docs/manual/reference/errors.md, its head included.
std::string ErrorTable();

}  // namespace jaco::cmd

#endif  // JACO_CLI_NEXT_STEP_H_
