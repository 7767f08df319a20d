#include "jaco/cmd/client/cli_help.h"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"

namespace jaco::cmd {
namespace {

constexpr size_t kHelpColumns = 80;
constexpr size_t kCommandHelpIndent = 16;
constexpr size_t kOptionHelpIndent = 22;

struct HelpGroup {
  absl::string_view heading;
  absl::string_view commands;  // Separated by spaces.
};

constexpr HelpGroup kHelpGroups[] = {
    {"Deploy stacks and jobs:",
     "compose apply validate job deployment rollback delete"},
    {"Inspect and debug:",
     "status logs exec port-forward doctor ui alloc service"},
    {"Store data and serve domains:", "volume var kv ingress"},
    {"Set up clusters:", "cluster node context server region bootstrap"},
    {"Control access:", "token user acl role namespace audit"},
    {"Back up and maintain:", "backup restore monitor alarm operator system"},
    {"Script and integrate:", "api completion version"},
};

constexpr char kFirstExamples[] = R"(Examples:
  jaco cluster init USER@HOST   Install jaco on a host and create a cluster
  jaco node add USER@HOST       Add another host
  jaco compose up -d            Deploy the Compose project in this directory
  jaco job run web.nomad        Run a Nomad job file
  jaco status                   Show what runs and what is failing
)";

// Returns `name`, and `help` in a column that begins at `indent`.
std::string HelpEntry(absl::string_view name, absl::string_view help,
                      size_t indent) {
  std::string text;
  std::string line = absl::StrCat("  ", name, " ");
  for (const absl::string_view word : absl::StrSplit(help, ' ')) {
    if (line.size() > indent && line.size() + word.size() >= kHelpColumns) {
      absl::StrAppend(&text, line, "\n");
      line.clear();
    }
    if (line.size() < indent) line.resize(indent - 1, ' ');
    absl::StrAppend(&line, " ", word);
  }
  return absl::StrCat(text, line, "\n");
}

std::string HelpOfCommands(const CommandParser& program) {
  std::map<std::string, std::string> left;
  for (const CommandParser& command : program.commands()) {
    left[command.name()] =
        HelpEntry(command.name(), command.help(), kCommandHelpIndent);
  }
  std::string text;
  for (const HelpGroup& group : kHelpGroups) {
    absl::StrAppend(&text, "\n", group.heading, "\n");
    for (const absl::string_view name : absl::StrSplit(group.commands, ' ')) {
      if (auto entry = left.extract(std::string(name))) text += entry.mapped();
    }
  }
  if (!left.empty()) absl::StrAppend(&text, "\n", kUngroupedHeading, "\n");
  for (const auto& [name, entry] : left) text += entry;
  return text;
}

std::string HelpOfOptions(const CommandParser& program) {
  std::string text = "\nOptions:\n";
  for (const CommandOption& option : program.options()) {
    const std::vector<std::string> names = option.long_names();
    if (option.hidden() || names.empty()) continue;
    text += HelpEntry(
        absl::StrCat("--", names.front(), option.has_value() ? " TEXT" : ""),
        option.help(), kOptionHelpIndent);
  }
  return text;
}

}  // namespace

std::string ProgramHelp(const CommandParser& program) {
  return absl::StrCat(
      program.help(), "\nUsage: jaco [OPTIONS] COMMAND\n\n", kFirstExamples,
      HelpOfCommands(program), HelpOfOptions(program),
      "\nRun `jaco COMMAND --help` for the options and examples "
      "of a command.\n");
}

}  // namespace jaco::cmd
