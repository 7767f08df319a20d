#ifndef JACO_CLI_CLI_ARGUMENTS_H_
#define JACO_CLI_CLI_ARGUMENTS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace jaco::cmd {

// validation_failed for `--option=` without a value, for which CLI11 would take
// the next argument.
absl::Status CheckValues(const std::vector<std::string>& arguments);

// The arguments of `jaco` as CLI11 takes them: -o FORMAT before the first word
// of the command, one of `commands`, goes to the end. Options between `compose`
// and its subcommand go behind the subcommand, with -f and -p spelled out. As
// CheckValues.
absl::StatusOr<std::vector<std::string>> ArrangeArguments(
    std::vector<std::string> arguments,
    const std::vector<std::string>& commands);

}  // namespace jaco::cmd

#endif  // JACO_CLI_CLI_ARGUMENTS_H_
