// Lets resources register their `jaco` commands.
//
// Each resource has its own file, `*_commands.cc`, with a function that adds
// the resource's commands to a CommandLine. Help, suggestions and shell
// completion are derived from the registered commands. For example:
//
//   void AddGreetingCommands(CommandLine& line) {
//     auto name = std::make_shared<std::string>();
//     line.Group("greeting", "Manage greetings");
//     line.Add("greeting send", "Send a greeting", "greeting send --to ann",
//              [name](CliSession& session) { return Send(session, *name); })
//         .Required("--to", name.get(), "Name of the recipient");
//   }

#ifndef JACO_CLI_COMMAND_LINE_H_
#define JACO_CLI_COMMAND_LINE_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/cli/command_parser.h"

namespace jaco::cmd {

class CliSession;
struct ApiClientOptions;

// Runs a command, prints its result and returns the exit code.
using RunCommand = std::function<int(CliSession&)>;

// Describes how a command is run.
struct CommandTraits {
  RunCommand run;
  // If true, the command acts on this host and ignores $JACO_SERVER.
  bool this_host = false;
  // Whether a remote server requires a token for this command.
  bool token_needed = true;
  std::vector<std::string>* words = nullptr;  // See Command::Words.
  bool words_are_program = false;             // See Command::Program.
  bool options_end_early = false;             // See Command::OptionsComeFirst.
};

// A builder for the options and arguments of one command. `names` has the form
// "-f,--force", or is a word without dashes for a positional argument. Parsing
// writes the value to `*to`, so `*to` should be owned by the command's `run`
// function.
class Command {
 public:
  Command(CommandParser parser, CommandTraits* traits, std::string* output)
      : parser_(std::move(parser)), traits_(traits), output_(output) {}

  // Adds an optional value. See CommandParser::Add for the supported types.
  template <typename T>
  Command& Option(const std::string& names, T* to, const std::string& help) {
    parser_.Add(names, to, help);
    return *this;
  }
  template <typename T>
  Command& Required(const std::string& names, T* to, const std::string& help) {
    parser_.Add(names, to, help).Required();
    return *this;
  }
  Command& Flag(const std::string& names, bool* to, const std::string& help);
  // Adds an option whose value must be one of `values`.
  Command& Choice(const std::string& names, std::string* to,
                  const std::vector<std::string>& values,
                  const std::string& help);
  Command& RequiredChoice(const std::string& names, std::string* to,
                          const std::vector<std::string>& values,
                          const std::string& help);
  Command& Number(const std::string& names, uint64_t* to, uint64_t min,
                  uint64_t max, const std::string& help);
  // Adds an option that takes several values, either separated by commas or by
  // repeating the option.
  Command& List(const std::string& names, std::vector<std::string>* to,
                const std::string& help);
  // Adds a repeatable option that takes one value each time. Commas are part of
  // the value.
  Command& Each(const std::string& names, std::vector<std::string>* to,
                const std::string& help);
  // Like `Each`, but the option is required.
  Command& Repeated(const std::string& names, std::vector<std::string>* to,
                    const std::string& help);
  // Collects all remaining arguments, of which there may be none. Arguments
  // after `--` are passed through unchanged.
  Command& Words(const std::string& name, std::vector<std::string>* to,
                 const std::string& help);
  // Like `Words`, for a program that follows one positional argument. Options
  // after the program's name belong to the program, even without `--`.
  Command& Program(const std::string& name, std::vector<std::string>* to,
                   const std::string& help);
  // Gives the program all arguments after the positional one, even options.
  Command& OptionsComeFirst();
  // Adds -o table|json|yaml, which CliSession::Show and similar functions use.
  Command& Output();

  Command& ThisHost();      // See CommandTraits::this_host.
  Command& WithoutToken();  // See CommandTraits::token_needed.

 private:
  CommandParser parser_;
  CommandTraits* const traits_;
  std::string* const output_;
};

class CommandLine {
 public:
  // Does not take ownership of `api`. Parsing stores the connection options
  // there.
  explicit CommandLine(ApiClientOptions* api);
  CommandLine(const CommandLine&) = delete;
  CommandLine& operator=(const CommandLine&) = delete;

  // Declares a group of commands, such as "operator raft". Several resources
  // may declare the same group; the first help text is used.
  void Group(const std::string& path, const std::string& help);

  // Adds the command `path`, such as "token issue". Its group must already
  // exist. `example` is a command line without the leading "jaco".
  Command Add(const std::string& path, const std::string& help,
              const std::string& example, RunCommand run);

  // Returns the parser of the top-level program.
  CommandParser& parser() { return parser_; }
  // Returns the command that was given, or nullptr before parsing.
  const CommandTraits* chosen() const { return chosen_; }
  const std::string& output() const { return output_; }
  // Moves the arguments after `--` out of `arguments` if the command uses
  // Command::Words. Call this before parsing, because the parser would
  // interpret some of those arguments.
  void ExtractTrailingArguments(std::vector<std::string>* arguments);
  // Adds the connection options to every command and the examples to the help
  // of every group. Call once, after the last command has been added.
  void Finish();

 private:
  struct Added {
    CommandParser parser;
    CommandTraits traits;
  };

  std::optional<CommandParser> Find(const std::string& path) const;
  void MarkProgram(std::vector<std::string>* arguments) const;
  void AddExample(const std::string& path, const std::string& line);

  ApiClientOptions* const api_;
  CommandParser parser_;
  // Maps the path of each group to the examples in its help.
  std::map<std::string, std::vector<std::string>> examples_;
  // The paths that already have an example in their group's help.
  std::set<std::string> shown_;
  std::deque<Added> commands_;
  const CommandTraits* chosen_ = nullptr;
  std::string output_ = "table";
};

}  // namespace jaco::cmd

#endif  // JACO_CLI_COMMAND_LINE_H_
