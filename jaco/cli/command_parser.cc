#include "jaco/cli/command_parser.h"

#include <CLI/CLI.hpp>
#include <sstream>
#include <type_traits>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace jaco::cmd {
namespace {

template <typename T>
constexpr bool kIsWhole =
    std::is_same_v<T, uint32_t> || std::is_same_v<T, uint64_t> ||
    std::is_same_v<T, std::optional<uint64_t>>;

// Validates and normalizes an unsigned number. Returns an error message, or an
// empty string. Without this check, CLI11 would read -4 as 2^64 - 4 and 010 as
// 8, and would clamp numbers that are too large.
std::string ReadWholeNumber(std::string& text) {
  uint64_t number = 0;
  if (absl::StartsWith(text, "0x")) return "";
  if (!absl::SimpleAtoi(text, &number)) {
    return absl::StrCat("\"", text, "\" is not a whole number");
  }
  text = absl::StrCat(number);
  return "";
}

// Removes leading zeros from a decimal number. Leaves any other text to CLI11.
std::string ReadInteger(std::string& text) {
  int64_t number = 0;
  if (absl::SimpleAtoi(text, &number)) text = absl::StrCat(number);
  return "";
}

}  // namespace

CommandOption& CommandOption::Required() {
  option_->required();
  return *this;
}

CommandOption& CommandOption::OneOf(const std::vector<std::string>& values) {
  option_->check(CLI::IsMember(values));
  return *this;
}

CommandOption& CommandOption::OneOfInAnyCase(
    const std::vector<std::string>& values) {
  option_->transform(CLI::IsMember(values, CLI::ignore_case));
  return *this;
}

CommandOption& CommandOption::Between(int min, int max) {
  option_->check(CLI::Range(min, max));
  return *this;
}

CommandOption& CommandOption::Between(uint64_t min, uint64_t max) {
  option_->check(CLI::Range(min, max));
  return *this;
}

CommandOption& CommandOption::Positive() {
  option_->check(CLI::PositiveNumber);
  return *this;
}

CommandOption& CommandOption::Excludes(const CommandOption& other) {
  option_->excludes(other.option_);
  return *this;
}

CommandOption& CommandOption::OneWord() {
  option_->allow_extra_args(false);
  return *this;
}

CommandOption& CommandOption::OneWordWithCommas() {
  option_->delimiter(',')->allow_extra_args(false);
  return *this;
}

CommandOption& CommandOption::LastValueWins() {
  option_->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  return *this;
}

CommandOption& CommandOption::Heading(const std::string& heading) {
  option_->group(heading);
  return *this;
}

std::vector<std::string> CommandOption::long_names() const {
  return option_->get_lnames();
}

std::string CommandOption::argument_name() const {
  return option_->get_positional() ? option_->get_name(true) : "";
}

std::string CommandOption::help() const { return option_->get_description(); }

bool CommandOption::hidden() const { return option_->get_group().empty(); }

bool CommandOption::has_value() const {
  return option_->get_items_expected_max() > 0;
}

CommandParser::CommandParser(const std::string& help, const std::string& name)
    : app_(std::make_shared<CLI::App>(help, name)) {}

CommandParser::CommandParser(std::shared_ptr<CLI::App> app)
    : app_(std::move(app)) {}

CommandParser CommandParser::AddCommand(const std::string& name,
                                        const std::string& help) {
  return CommandParser(
      std::shared_ptr<CLI::App>(app_, app_->add_subcommand(name, help)));
}

void CommandParser::RequireCommand() { app_->require_subcommand(1); }

void CommandParser::AllowOptionsAnywhere() { app_->fallthrough(); }

void CommandParser::SetFooter(const std::string& text) { app_->footer(text); }

void CommandParser::SetVersion(const std::string& version) {
  app_->set_version_flag("--version", version);
}

void CommandParser::OnParsed(std::function<void()> callback) {
  app_->callback(std::move(callback));
}

template <typename T>
CommandOption CommandParser::Add(const std::string& names, T* to,
                                 const std::string& help) {
  CLI::Option* const option = app_->add_option(names, *to, help);
  if constexpr (kIsWhole<T>) {
    option->transform(CLI::Validator(ReadWholeNumber, ""));
  } else if constexpr (std::is_same_v<T, int> ||
                       std::is_same_v<T, std::optional<int>>) {
    option->transform(CLI::Validator(ReadInteger, ""));
  }
  return CommandOption(option);
}

#define JACO_ADD(...)                                                         \
  template CommandOption CommandParser::Add(const std::string&, __VA_ARGS__*, \
                                            const std::string&)
JACO_ADD(int);
JACO_ADD(uint32_t);
JACO_ADD(uint64_t);
JACO_ADD(std::string);
JACO_ADD(std::vector<std::string>);
JACO_ADD(std::optional<int>);
JACO_ADD(std::optional<int64_t>);
JACO_ADD(std::optional<uint64_t>);
JACO_ADD(std::optional<bool>);
JACO_ADD(std::optional<std::string>);
#undef JACO_ADD

CommandOption CommandParser::AddFlag(const std::string& names, bool* to,
                                     const std::string& help) {
  return CommandOption(app_->add_flag(names, *to, help));
}

CommandOption CommandParser::AddFunction(
    const std::string& names,
    const std::function<void(const std::string&)>& function,
    const std::string& help) {
  return CommandOption(
      app_->add_option_function<std::string>(names, function, help));
}

void CommandParser::Refuse(const std::string& names,
                           const std::string& reason) {
  app_->add_option(names)->group("")->each(
      [reason](const std::string&) { throw CLI::ConversionError(reason); });
}

template <typename Parser>
absl::StatusOr<std::string> CommandParser::Answer(Parser parser) {
  try {
    parser();
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() != 0) {
      return absl::InvalidArgumentError(error.what());
    }
    std::ostringstream answer;
    app_->exit(error, answer, answer);
    return answer.str();
  }
  return "";
}

absl::StatusOr<std::string> CommandParser::Parse(int argc,
                                                 const char* const* argv) {
  return Answer([&] { app_->parse(argc, argv); });
}

absl::StatusOr<std::string> CommandParser::Parse(
    const std::vector<std::string>& arguments) {
  // CLI11 expects the arguments in reverse order.
  return Answer([&] {
    app_->parse(std::vector<std::string>(arguments.rbegin(), arguments.rend()));
  });
}

bool CommandParser::parsed() const { return app_->parsed(); }

std::string CommandParser::name() const { return app_->get_name(); }

std::string CommandParser::help() const { return app_->get_description(); }

std::string CommandParser::path() const {
  std::string path = app_->get_name();
  for (const CLI::App* at = app_->get_parent(); at != nullptr;
       at = at->get_parent()) {
    path = absl::StrCat(at->get_name(), " ", path);
  }
  return path;
}

std::vector<CommandParser> CommandParser::commands() const {
  std::vector<CommandParser> commands;
  for (CLI::App* command :
       app_->get_subcommands([](CLI::App*) { return true; })) {
    commands.push_back(CommandParser(std::shared_ptr<CLI::App>(app_, command)));
  }
  return commands;
}

std::optional<CommandParser> CommandParser::Command(
    const std::string& name) const {
  for (const CommandParser& command : commands()) {
    if (command.name() == name) return command;
  }
  return std::nullopt;
}

std::vector<CommandOption> CommandParser::options() const {
  std::vector<CommandOption> options;
  for (CLI::Option* option : app_->get_options()) options.emplace_back(option);
  return options;
}

bool CommandParser::HasOption(const std::string& name) const {
  return app_->get_option_no_throw(name) != nullptr;
}

bool CommandParser::HasOptionWithValue(const std::string& name) const {
  const CLI::Option* const option = app_->get_option_no_throw(name);
  return option != nullptr && option->get_items_expected_max() > 0;
}

}  // namespace jaco::cmd
