// Flags that replace a simulator's subject, such as `--exec`. The subject
// determines which other options exist, so these flags are taken out before the
// command line is parsed. They may stand before or after the command.

#ifndef JACO_JACO_CMD_SIM_SUBJECT_FLAGS_H_
#define JACO_JACO_CMD_SIM_SUBJECT_FLAGS_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "jaco/cmd/sim/command.h"
#include "jaco/sim/subject.h"

namespace jaco::sim {

struct SubjectFlags {
  struct Flag {
    std::string name;  // For example "--exec". It takes a value.
    std::string help;
    // If true, the flag names an output of one run. Printed commands omit it.
    bool is_output = false;
  };
  using Values = std::map<std::string, std::string>;  // By name.

  std::vector<Flag> flags;  // The first selects the subject.
  std::function<absl::StatusOr<std::unique_ptr<Subject>>(Values values)> make;
};

// Sets `timeout` to the value of the flag `name`, if it is given.
absl::Status ReadTimeoutFlag(const SubjectFlags::Values& values,
                             const std::string& name, Duration& timeout);

// Returns a program's additional commands for a subject.
using MoreCommands =
    std::function<std::vector<std::unique_ptr<Command>>(const Subject&)>;

// Like `Main`, for the subject that the arguments select, or else for `usual`.
// If that is null, the arguments must select one.
int MainWithSubjectFlags(int argc, char** argv,
                         absl::Span<const SubjectFlags> choices,
                         const Subject* usual, const MoreCommands& more);

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SUBJECT_FLAGS_H_
