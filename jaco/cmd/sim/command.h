// The interface of a simulator subcommand, such as `run` or `hunt`.

#ifndef JACO_CMD_SIM_COMMAND_H_
#define JACO_CMD_SIM_COMMAND_H_

#include <memory>
#include <string>

#include "jaco/cli/command_parser.h"
#include "jaco/cmd/sim/runner/verdict.h"
#include "jaco/sim/subject.h"

namespace jaco::sim {

enum ExitCode {
  kOk = 0,
  kUsage = 1,
  kCrash = 2,
  kSafety = 3,
  kLiveness = 4,
  // Replaces kUsage in commands that git may call. `git bisect run` treats 1 as
  // a bad commit, but aborts on this code.
  kStopsGit = 128,
};
ExitCode ExitCodeOf(Outcome outcome);

// State shared by all commands. The Program must outlive the commands.
struct Program {
  // The name used to start the program, for printing commands.
  std::string name;
  const Subject& subject;
};

class Command {
 public:
  virtual ~Command() = default;

  // Registers the subcommand and its options, and returns its parser.
  virtual cmd::CommandParser AddTo(cmd::CommandParser& program) = 0;
  // Runs the command and returns the exit code.
  virtual int Run() = 0;
};

// Prints "Error: validation_failed: ..." and returns kUsage.
int UsageError(absl::string_view message);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_COMMAND_H_
