#include "jaco/cmd/sim/main.h"

#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/version.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/cmd/sim/bisect_command.h"
#include "jaco/cmd/sim/explain_command.h"
#include "jaco/cmd/sim/hunt_command.h"
#include "jaco/cmd/sim/report_command.h"
#include "jaco/cmd/sim/run_command.h"
#include "jaco/cmd/sim/runner/child.h"
#include "jaco/cmd/sim/runner/words.h"
#include "jaco/cmd/sim/shrink_command.h"

namespace jaco::sim {
namespace {

std::string NameOf(const char* path) {
  const std::string text = path;
  return text.substr(text.rfind('/') + 1);
}

using Commands = std::vector<std::unique_ptr<Command>>;

Commands CommandsOf(const Program& program, Commands more) {
  Commands commands;
  commands.push_back(MakeRunCommand(program));
  commands.push_back(MakeHuntCommand(program));
  commands.push_back(MakeExplainCommand(program));
  commands.push_back(MakeShrinkCommand(program));
  commands.push_back(MakeBisectCommand(program));
  commands.push_back(MakeReportCommand(program));
  for (auto& command : more) commands.push_back(std::move(command));
  return commands;
}

std::string NamesOf(const cmd::CommandParser& program) {
  std::string names;
  for (const cmd::CommandParser& command : program.commands()) {
    absl::StrAppend(&names, " ", command.name());
  }
  return names;
}

// Parses the arguments. Returns text to print instead of running a command, if
// any. Checks the command name first, because the parser would answer --help
// even after an unknown command.
absl::StatusOr<std::string> Parse(cmd::CommandParser& parser, int argc,
                                  char** argv) {
  if (argc < 2) {
    return absl::InvalidArgumentError(absl::StrCat(
        "a command is required; valid commands:", NamesOf(parser)));
  }
  const std::string first = argv[1];
  if (first[0] != '-' && !parser.Command(first).has_value()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "unknown command \"", first, "\"; valid commands:", NamesOf(parser)));
  }
  return parser.Parse(argc, argv);
}

// Flushes standard output and returns `code`. If the output could not be
// written, returns `refusal` instead of success.
int CodeWithOutput(int code, int refusal) {
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return code;
  std::fputs("Error: cannot write to standard output\n", stderr);
  return code == kOk ? refusal : code;
}

}  // namespace

absl::Status EnterUserDirectory() {
  const char* const directory = std::getenv("BUILD_WORKING_DIRECTORY");
  if (directory == nullptr || chdir(directory) == 0) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(directory, ": cannot change to this directory"));
}

int UsageExitCode(int argc, char** argv) {
  for (int i = 1; i < argc; ++i) {
    const absl::string_view argument = argv[i];
    const bool is_command = i == 1 && argument == "bisect";
    if (is_command || argument == "--exit-code") return kStopsGit;
  }
  return kUsage;
}

int Main(int argc, char** argv, const Subject& subject,
         std::vector<std::unique_ptr<Command>> more,
         const SubjectArguments& arguments) {
  const int refusal = UsageExitCode(argc, argv);
  Child::SetUsageExitCode(refusal);
  const auto refuse = [refusal](const absl::Status& status) {
    UsageError(status.message());
    return refusal;
  };
  const absl::Status entered = EnterUserDirectory();
  if (!entered.ok()) return refuse(entered);
  const Program program{ShellWord(NameOf(argv[0])) + arguments.text, subject};
  const Commands commands = CommandsOf(program, std::move(more));
  cmd::CommandParser parser("Deterministic simulation of " + subject.name());
  parser.RequireCommand();
  parser.SetVersion(absl::StrCat(program.name, " ", kVersion));
  std::vector<cmd::CommandParser> parts;
  for (const auto& command : commands) parts.push_back(command->AddTo(parser));
  for (cmd::CommandParser& part : parts) {
    const bool simulates = part.HasOption("--set");
    if (simulates && arguments.describe != nullptr) arguments.describe(part);
  }
  const auto answer = Parse(parser, argc, argv);
  if (!answer.ok()) return refuse(answer.status());
  std::fputs(answer->c_str(), stdout);
  int code = kOk;
  for (size_t i = 0; i < commands.size() && answer->empty(); ++i) {
    if (parts[i].parsed()) code = commands[i]->Run();
  }
  if (cmd::Interruption() != 0) code = 128 + cmd::Interruption();
  return CodeWithOutput(code, refusal);
}

}  // namespace jaco::sim
