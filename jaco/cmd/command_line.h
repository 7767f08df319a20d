// The commands of `jaco`, as resources add them.
//
// Each resource has a file of its own, `*_commands.cc`, with a function that
// takes a CommandLine and adds the resource's commands. Help, suggestions and
// shell completion follow from what is added here. An example:
//
//   void AddGreetingCommands(CommandLine& line) {
//     auto name = std::make_shared<std::string>();
//     line.Group("greeting", "Manage greetings");
//     line.Add("greeting send", "Send a greeting", "greeting send --to ann",
//              [name](CliSession& session) { return Send(session, *name); })
//         .Required("--to", name.get(), "Who gets it");
//   }

#ifndef JACO_CMD_COMMAND_LINE_H_
#define JACO_CMD_COMMAND_LINE_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/cmd/command_parser.h"

namespace jaco::cmd {

class CliSession;
struct ApiClientOptions;

// Performs a command, prints its result and returns the exit code.
using RunCommand = std::function<int(CliSession&)>;

// A command's way of working.
struct CommandTraits {
  RunCommand run;
  // $JACO_SERVER does not count: the command is about this host.
  bool this_host = false;
  bool token_needed = true;                   // by a server on another host
  std::vector<std::string>* words = nullptr;  // see Command::Words
};

// One command while it is being described. `names` are as "-f,--force", or a
// word without dashes for an argument. What `to` points to is set when the
// command is parsed, so it belongs into what `run` holds.
class Command {
 public:
  Command(CommandParser parser, CommandTraits* traits, std::string* output)
      : parser_(std::move(parser)), traits_(traits), output_(output) {}

  // T is as for CommandParser::Add.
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
  // One of `values`.
  Command& Choice(const std::string& names, std::string* to,
                  const std::vector<std::string>& values,
                  const std::string& help);
  Command& RequiredChoice(const std::string& names, std::string* to,
                          const std::vector<std::string>& values,
                          const std::string& help);
  Command& Number(const std::string& names, uint64_t* to, uint64_t min,
                  uint64_t max, const std::string& help);
  // Several values, in one word with commas or by repeating the option.
  Command& List(const std::string& names, std::vector<std::string>* to,
                const std::string& help);
  // One value each time that it is given, commas and all.
  Command& Each(const std::string& names, std::vector<std::string>* to,
                const std::string& help);
  // The same, but required.
  Command& Repeated(const std::string& names, std::vector<std::string>* to,
                    const std::string& help);
  // All arguments from here on; none is fine. Behind `--` they stay as they
  // are.
  Command& Words(const std::string& name, std::vector<std::string>* to,
                 const std::string& help);
  // -o table|json|yaml, for CliSession::Show and its like.
  Command& Output();

  Command& ThisHost();      // see CommandTraits::this_host
  Command& WithoutToken();  // see CommandTraits::token_needed

 private:
  CommandParser parser_;
  CommandTraits* const traits_;
  std::string* const output_;
};

class CommandLine {
 public:
  // `api` is borrowed, and says how to reach a server once parsed.
  explicit CommandLine(ApiClientOptions* api);
  CommandLine(const CommandLine&) = delete;
  CommandLine& operator=(const CommandLine&) = delete;

  // Names a group of commands, as "operator raft". Several resources may add
  // commands to one group; the first help counts.
  void Group(const std::string& path, const std::string& help);

  // Adds the command `path`, as "token issue", whose group there is. `example`
  // is a command line without "jaco".
  Command Add(const std::string& path, const std::string& help,
              const std::string& example, RunCommand run);

  // For the program itself.
  CommandParser& parser() { return parser_; }
  // The command that was given; nullptr before one was parsed.
  const CommandTraits* chosen() const { return chosen_; }
  const std::string& output() const { return output_; }
  // Before `arguments` are parsed: takes those behind `--`, if they are for
  // Command::Words. The parser would read some of them in a way of its own.
  void CutWords(std::vector<std::string>* arguments);
  // Completes the help: every command shows how to reach a server, every group
  // the examples of its commands. Once, behind the last command.
  void Finish();

 private:
  struct Added {
    CommandParser parser;
    CommandTraits traits;
  };

  std::optional<CommandParser> Find(const std::string& path) const;
  void AddExample(const std::string& path, const std::string& line);

  ApiClientOptions* const api_;
  CommandParser parser_;
  std::map<std::string, std::vector<std::string>> examples_;  // by group
  std::set<std::string> shown_;  // paths with an example in their group
  std::deque<Added> commands_;
  const CommandTraits* chosen_ = nullptr;
  std::string output_ = "table";
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_COMMAND_LINE_H_
