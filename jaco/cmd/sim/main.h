// The main function of a simulator, with all commands, for any subject.
//
//   int main(int argc, char** argv) {
//     return jaco::sim::Main(argc, argv, MySubject());
//   }

#ifndef JACO_CMD_SIM_MAIN_H_
#define JACO_CMD_SIM_MAIN_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/cmd/sim/command.h"
#include "jaco/sim/subject.h"

namespace jaco::sim {

// Options that select the subject. The program has removed them from `argv`.
struct SubjectArguments {
  // The options as given, each preceded by a space. Printed commands have them.
  std::string text;
  // Adds the options to the help of a command. May be null.
  std::function<void(cmd::CommandParser&)> describe;
};

// Changes back to the directory in which the user typed `bazel run`, if any.
// `Main` does this too.
absl::Status EnterUserDirectory();

// Runs the command in `argv` and returns the exit code. If a signal interrupts
// the command, the code is 128 plus the signal number. `more` lists additional
// commands specific to this program.
int Main(int argc, char** argv, const Subject& subject,
         std::vector<std::unique_ptr<Command>> more = {},
         const SubjectArguments& arguments = {});

// Returns the exit code to use if the program cannot run these arguments.
int UsageExitCode(int argc, char** argv);

// The name that earlier releases used.
inline int RefusalCode(int argc, char** argv) {
  return UsageExitCode(argc, argv);
}

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_MAIN_H_
