#include "jaco/cmd/sim/exec/exec_main.h"

#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/command_parser.h"
#include "jaco/cmd/sim/exec/exec_subject.h"
#include "jaco/cmd/sim/main.h"
#include "jaco/cmd/sim/runner/words.h"
#include "jaco/cmd/sim/trace_arguments.h"

namespace jaco::sim {
namespace {

// The subject determines which other options exist, so these are taken out
// before the command line is parsed.
struct ExecArguments {
  std::map<std::string, std::string> values;  // By flag.
  std::vector<char*> rest;
  bool help = false;
};

ExecArguments TakeExecArguments(int argc, char** argv) {
  ExecArguments arguments;
  for (int i = 0; i < argc; ++i) {
    const std::string word = argv[i];
    const std::string flag = word.substr(0, word.find('='));
    if (flag != "--exec" && flag != "--exec-timeout") {
      arguments.help |= word == "-h" || word == "--help" || word == "--version";
      arguments.rest.push_back(argv[i]);
    } else if (flag != word) {
      arguments.values[flag] = word.substr(flag.size() + 1);
    } else {
      arguments.values[flag] = ++i < argc ? argv[i] : "";
    }
  }
  return arguments;
}

void DescribeExecArguments(cmd::CommandParser& parser) {
  const auto ignore = [](const std::string& /*value*/) {};
  parser.AddFunction(
      "--exec", ignore,
      "Simulate this program, which speaks the node protocol, instead of jaco. "
      "Quote it with its arguments. --seconds then defaults to 10");
  parser.AddFunction("--exec-timeout", ignore,
                     "Report a hang if the program takes longer than this for "
                     "one input (default 10s)");
}

absl::StatusOr<std::unique_ptr<ExecSubject>> MakeExecSubject(
    std::map<std::string, std::string> values) {
  NodeCommand command{.text = values["--exec"]};
  if (command.text.empty() || command.text[0] == '-') {
    return absl::InvalidArgumentError(
        "--exec must name a program, as in --exec ./server");
  }
  if (values.contains("--exec-timeout")) {
    const auto time = ParseSeconds(values["--exec-timeout"]);
    if (!time.ok() || *time < Milliseconds(1) || *time > Seconds(86'400)) {
      return absl::InvalidArgumentError(
          "--exec-timeout must be a duration from 1ms to 24h");
    }
    command.timeout = *time;
  }
  const absl::Status entered = EnterUserDirectory();
  if (!entered.ok()) return entered;
  auto subject = ExecSubject::Create(command);
  if (subject.ok()) return subject;
  return absl::InvalidArgumentError(absl::StrCat(
      "--exec ", ShellWord(command.text), ": cannot start the server: it ",
      subject.status().message()));
}

}  // namespace

int MainWithExec(int argc, char** argv, const Subject& subject,
                 std::vector<std::unique_ptr<Command>> more) {
  ExecArguments arguments = TakeExecArguments(argc, argv);
  argc = static_cast<int>(arguments.rest.size());
  argv = arguments.rest.data();
  if (arguments.values.empty() || arguments.help) {
    return Main(argc, argv, subject, std::move(more),
                {.describe = DescribeExecArguments});
  }
  const auto external = MakeExecSubject(arguments.values);
  if (!external.ok()) {
    UsageError(external.status().message());
    return UsageExitCode(argc, argv);
  }
  std::string text;
  for (const auto& [flag, value] : arguments.values) {
    absl::StrAppend(&text, " ", flag, " ", ShellWord(value));
  }
  return Main(argc, argv, **external, {}, {.text = text});
}

}  // namespace jaco::sim
