// Parses a program's options and subcommands, and generates their help.
//
//   CommandParser program("Greets people.", "greet");
//   std::string name;
//   program.Add("--name", &name, "Name of the person to greet").Required();
//   const auto answer = program.Parse(argc, argv);
//
// This is a wrapper around CLI11. No other file includes CLI11's header,
// because it takes ten seconds to compile.

#ifndef JACO_CLI_COMMAND_PARSER_H_
#define JACO_CLI_COMMAND_PARSER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace CLI {  // NOLINT(readability-identifier-naming): the library's
class App;
class Option;
}  // namespace CLI

namespace jaco::cmd {

// A handle to an option or positional argument. It is valid as long as the
// program's parser exists.
class CommandOption {
 public:
  explicit CommandOption(CLI::Option* option) : option_(option) {}

  CommandOption& Required();
  CommandOption& OneOf(const std::vector<std::string>& values);
  // Like OneOf, but ignores case. The stored value is spelled as in `values`.
  CommandOption& OneOfInAnyCase(const std::vector<std::string>& values);
  CommandOption& Between(int min, int max);
  CommandOption& Between(uint64_t min, uint64_t max);
  CommandOption& Positive();
  CommandOption& Excludes(const CommandOption& other);
  // Makes each occurrence of the option consume one word. With
  // OneWordWithCommas, the word is split at commas.
  CommandOption& OneWord();
  CommandOption& OneWordWithCommas();
  // Uses the last value if the option is repeated. By default, repeating it is
  // an error.
  CommandOption& LastValueWins();
  // Sets the heading under which the help lists the option.
  CommandOption& Heading(const std::string& heading);

  // Returns the long names without dashes. A positional argument has none.
  std::vector<std::string> long_names() const;
  std::string argument_name() const;  // Empty unless the option is positional.
  std::string help() const;
  bool hidden() const;  // Whether the help omits the option.
  bool has_value() const;

 private:
  CLI::Option* option_;
};

// The parser of a program or of one of its subcommands. Copies refer to the
// same parser.
class CommandParser {
 public:
  // Creates the parser of a program. If `name` is empty, argv[0] is used.
  explicit CommandParser(const std::string& help, const std::string& name = "");

  CommandParser AddCommand(const std::string& name, const std::string& help);
  void RequireCommand();
  // Allows the program's options to appear after a subcommand.
  void AllowOptionsAnywhere();
  void SetFooter(const std::string& text);
  void SetVersion(const std::string& version);
  void OnParsed(std::function<void()> callback);

  // Adds an option. `names` has the form "-f,--force", or is a word without
  // dashes for a positional argument. `*to` is set if the option is given. T is
  // int, uint32_t, uint64_t, std::string, std::vector<std::string>, or
  // std::optional of int, int64_t, uint64_t, bool or std::string.
  template <typename T>
  CommandOption Add(const std::string& names, T* to, const std::string& help);
  CommandOption AddFlag(const std::string& names, bool* to,
                        const std::string& help);
  CommandOption AddFunction(
      const std::string& names,
      const std::function<void(const std::string&)>& function,
      const std::string& help);
  // Adds a hidden option that makes parsing fail with `reason`.
  void Refuse(const std::string& names, const std::string& reason);

  // Parses the arguments. For --help and --version, returns the text to print
  // instead of running a command. Otherwise returns an empty string.
  absl::StatusOr<std::string> Parse(int argc, const char* const* argv);
  absl::StatusOr<std::string> Parse(const std::vector<std::string>& arguments);
  bool parsed() const;  // Whether this command was given.

  std::string name() const;
  std::string help() const;
  // Returns the full command, including the program's name, such as "jaco token
  // issue".
  std::string path() const;
  std::vector<CommandParser> commands() const;
  std::optional<CommandParser> Command(const std::string& name) const;
  std::vector<CommandOption> options() const;
  // Returns true if the option exists. `name` includes the dashes.
  bool HasOption(const std::string& name) const;
  bool HasOptionWithValue(const std::string& name) const;

 private:
  explicit CommandParser(std::shared_ptr<CLI::App> app);

  template <typename Parser>
  absl::StatusOr<std::string> Answer(Parser parser);

  std::shared_ptr<CLI::App> app_;  // Shares ownership of the top-level parser.
};

}  // namespace jaco::cmd

#endif  // JACO_CLI_COMMAND_PARSER_H_
