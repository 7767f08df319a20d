#include "jaco/cli/cli_arguments.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"

namespace jaco::cmd {
namespace {

using Arguments = std::vector<std::string>;

// How many arguments an output format takes that begins here; 0: none does.
size_t SizeOfOutput(absl::string_view argument) {
  if (argument == "-o" || argument == "--output") return 2;
  const bool whole = absl::StartsWith(argument, "--output=") ||
                     (absl::StartsWith(argument, "-o") && argument.size() > 2);
  return whole ? 1 : 0;
}

// Returns true if an option of `jaco compose` is followed by its value.
bool PrecedesValue(absl::string_view option) {
  for (const absl::string_view flag :
       {"-h", "--help", "--dry-run", "--compatibility", "--all-resources"}) {
    if (option == flag) return false;
  }
  return absl::StartsWith(option, "--") ? !absl::StrContains(option, '=')
                                        : option.size() == 2;
}

// Spells out -f and -p, which some subcommands use for other options.
std::string LongProjectOption(absl::string_view option) {
  absl::string_view value = option;
  const char* const name = absl::ConsumePrefix(&value, "-f") ? "--file"
                           : absl::ConsumePrefix(&value, "-p")
                               ? "--project-name"
                               : nullptr;
  if (name == nullptr) return std::string(option);
  absl::ConsumePrefix(&value, "=");
  return absl::StrCat(name, value.empty() ? "" : "=", value);
}

// Returns true for an option of Docker Compose that only concerns its display
// or its own operation.
bool IsIgnoredProjectOption(absl::string_view option) {
  const absl::string_view name = option.substr(0, option.find('='));
  return name == "--ansi" || name == "--compatibility" ||
         name == "--parallel" || name == "--progress";
}

// Moves the options that begin at `first` behind the subcommand that follows
// them.
void MoveProjectOptions(size_t first, Arguments& arguments) {
  Arguments moved;
  size_t i = first;
  while (i < arguments.size() && absl::StartsWith(arguments[i], "-")) {
    const size_t before = moved.size();
    const bool is_ignored = IsIgnoredProjectOption(arguments[i]);
    moved.push_back(LongProjectOption(arguments[i]));
    if (PrecedesValue(arguments[i++]) && i < arguments.size())
      moved.push_back(arguments[i++]);
    if (is_ignored) moved.resize(before);
  }
  if (i == arguments.size()) return;
  moved.insert(moved.begin(), arguments[i]);
  moved.insert(moved.end(), arguments.begin() + static_cast<ptrdiff_t>(i) + 1,
               arguments.end());
  arguments.resize(first);
  arguments.insert(arguments.end(), moved.begin(), moved.end());
}

// Returns the arguments that certainly are jaco's. Those of a program that
// `exec` or `compose run` starts may have empty values.
Arguments OwnArguments(const Arguments& arguments) {
  const auto compose = std::find(arguments.begin(), arguments.end(), "compose");
  const auto run = std::find(compose, arguments.end(), "run");
  const auto exec = std::find(arguments.begin(), run, "exec");
  const auto program = std::adjacent_find(
      exec, arguments.end(), [&](const std::string& a, const std::string& b) {
        return &a != &*exec && !a.starts_with('-') && !b.starts_with('-');
      });
  return {arguments.begin(), program};
}

}  // namespace

absl::Status CheckValues(const Arguments& arguments) {
  for (const std::string& argument : arguments) {
    if (argument == "--") break;
    if (!absl::StartsWith(argument, "--")) continue;
    if (argument.find('=') != argument.size() - 1) continue;
    const std::string name = argument.substr(0, argument.size() - 1);
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat(name, " has no value"));
  }
  return absl::OkStatus();
}

absl::StatusOr<Arguments> ArrangeArguments(Arguments arguments,
                                           const Arguments& commands) {
  // The parser takes an empty value only as an argument of its own.
  const Arguments own = OwnArguments(arguments);
  if (const auto empty = std::find(own.begin(), own.end(), "--entrypoint=");
      empty != own.end()) {
    const auto at = arguments.begin() + (empty - own.begin());
    at->pop_back();
    arguments.insert(at + 1, "");
  }
  const absl::Status valid = CheckValues(OwnArguments(arguments));
  if (!valid.ok()) return valid;
  const auto is_command = [&](const std::string& argument) {
    return std::find(commands.begin(), commands.end(), argument) !=
           commands.end();
  };
  Arguments in_front, behind;
  size_t i = 0;
  while (i < arguments.size() && !is_command(arguments[i])) {
    const size_t size = SizeOfOutput(arguments[i]);
    Arguments& to = size > 0 ? behind : in_front;
    for (size_t end = std::min(arguments.size(), i + std::max<size_t>(size, 1));
         i < end; ++i) {
      to.push_back(std::move(arguments[i]));
    }
  }
  if (i < arguments.size() && arguments[i] == "compose")
    MoveProjectOptions(i + 1, arguments);
  in_front.insert(
      in_front.end(),
      std::make_move_iterator(arguments.begin() + static_cast<ptrdiff_t>(i)),
      std::make_move_iterator(arguments.end()));
  in_front.insert(in_front.end(), behind.begin(), behind.end());
  return in_front;
}

}  // namespace jaco::cmd
