// A command of a simulator's program, as `run` or `hunt`.

#ifndef JACO_CMD_SIM_COMMAND_H_
#define JACO_CMD_SIM_COMMAND_H_

#include <memory>
#include <string>

#include "jaco/cmd/command_parser.h"
#include "jaco/cmd/sim/verdict.h"
#include "jaco/sim/subject.h"

namespace jaco::sim {

enum ExitCode {
  kOk = 0,
  kUsage = 1,
  kCrash = 2,
  kSafety = 3,
  kLiveness = 4,
  // Instead of kUsage where git may call: `git bisect run` takes 1 for a bad
  // commit, and ends at this.
  kStopsGit = 128,
};
ExitCode ExitCodeOf(Outcome outcome);

// All that commands share; it outlives them.
struct Program {
  std::string name;  // as it was started, for commands to repeat
  const Subject& subject;
};

class Command {
 public:
  virtual ~Command() = default;

  // Adds itself with its options. Returns its part of the command line.
  virtual cmd::CommandParser AddTo(cmd::CommandParser& program) = 0;
  // Returns the exit code.
  virtual int Run() = 0;
};

// Prints "Error: validation_failed: ...". Returns kUsage.
int UsageError(absl::string_view message);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_COMMAND_H_
