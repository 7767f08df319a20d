#include "jaco/cli/command_line.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/check.h"
#include "jaco/cli/api_client.h"

namespace jaco::cmd {
namespace {

constexpr size_t kExamplesMax = 6;

// Adds the options that select a server, except those whose names the command
// already uses.
void AddConnection(CommandParser parser, bool this_host,
                   ApiClientOptions* api) {
  const auto add = [&](const char* name, std::string* to, const char* help) {
    if (parser.HasOption(name)) return;
    parser.Add(name, to, help).Heading("Connection");
  };
  add("--socket", &api->socket_flag,
      "Unix socket of the local jacod ($JACO_SOCKET)");
  if (this_host) return;
  add("--context", &api->context_flag,
      "Cluster from `jaco context list`, instead of the current one "
      "($JACO_CONTEXT)");
  add("--server", &api->server,
      "Remote jacod, as https://HOST:PORT; in a comma-separated list, the next "
      "is tried if one does not respond ($JACO_SERVER). Requires a token");
  add("--token-file", &api->token_file,
      "File with the operator token (or $JACO_TOKEN); - is standard input");
  add("--ca-cert", &api->ca_cert,
      "The cluster's CA certificate ($JACO_CA_CERT)");
  add("--region", &api->region,
      "Region to which the server forwards the requests ($JACO_REGION)");
}

// Returns the group of a command, such as "operator raft" for "operator raft
// logs". Returns an empty string for a top-level command.
std::string GroupOf(const std::string& path) {
  const size_t space = path.rfind(' ');
  return space == std::string::npos ? "" : path.substr(0, space);
}

std::string LastWord(const std::string& path) {
  return path.substr(path.rfind(' ') + 1);
}

std::string Footer(const std::vector<std::string>& examples) {
  return absl::StrCat(examples.size() == 1 ? "Example:\n  " : "Examples:\n  ",
                      absl::StrJoin(examples, "\n  "));
}

}  // namespace

Command& Command::Flag(const std::string& names, bool* to,
                       const std::string& help) {
  parser_.AddFlag(names, to, help);
  return *this;
}

Command& Command::Choice(const std::string& names, std::string* to,
                         const std::vector<std::string>& values,
                         const std::string& help) {
  parser_.Add(names, to, help).OneOfInAnyCase(values);
  return *this;
}

Command& Command::RequiredChoice(const std::string& names, std::string* to,
                                 const std::vector<std::string>& values,
                                 const std::string& help) {
  parser_.Add(names, to, help).Required().OneOf(values);
  return *this;
}

Command& Command::Number(const std::string& names, uint64_t* to, uint64_t min,
                         uint64_t max, const std::string& help) {
  parser_.Add(names, to, help).Between(min, max);
  return *this;
}

Command& Command::List(const std::string& names, std::vector<std::string>* to,
                       const std::string& help) {
  parser_.Add(names, to, help).OneWordWithCommas();
  return *this;
}

Command& Command::Each(const std::string& names, std::vector<std::string>* to,
                       const std::string& help) {
  parser_.Add(names, to, help).OneWord();
  return *this;
}

Command& Command::Repeated(const std::string& names,
                           std::vector<std::string>* to,
                           const std::string& help) {
  parser_.Add(names, to, help).Required().OneWord();
  return *this;
}

Command& Command::Words(const std::string& name, std::vector<std::string>* to,
                        const std::string& help) {
  parser_.Add(name, to, help);
  traits_->words = to;
  return *this;
}

Command& Command::Program(const std::string& name, std::vector<std::string>* to,
                          const std::string& help) {
  traits_->words_are_program = true;
  return Words(name, to, help);
}

Command& Command::OptionsComeFirst() {
  traits_->options_end_early = true;
  return *this;
}

Command& Command::Output() {
  return Choice("-o,--output", output_, {"table", "json", "yaml"},
                "table, json or yaml");
}

Command& Command::ThisHost() {
  traits_->this_host = true;
  return *this;
}

Command& Command::WithoutToken() {
  traits_->token_needed = false;
  return *this;
}

CommandLine::CommandLine(ApiClientOptions* api)
    : api_(api), parser_("Operate a jaco cluster.", "jaco") {
  parser_.RequireCommand();
  parser_.AllowOptionsAnywhere();
  AddConnection(parser_, false, api);
  // Reject --token, because every user on the host can read a command line.
  parser_.Refuse("--token",
                 "--token: other users can read a token on the command line; "
                 "use --token-file or JACO_TOKEN");
}

void CommandLine::Group(const std::string& path, const std::string& help) {
  std::optional<CommandParser> parent = Find(GroupOf(path));
  JACO_CHECK(parent.has_value());
  if (Find(path).has_value()) return;
  parent->AddCommand(LastWord(path), help).RequireCommand();
}

Command CommandLine::Add(const std::string& path, const std::string& help,
                         const std::string& example, RunCommand run) {
  std::optional<CommandParser> group = Find(GroupOf(path));
  JACO_CHECK(group.has_value() && !Find(path).has_value());
  CommandParser parser = group->AddCommand(LastWord(path), help);
  const std::string line = absl::StrCat("jaco ", example);
  parser.SetFooter(Footer({line}));
  AddExample(path, line);
  CommandTraits* const traits =
      &commands_.emplace_back(Added{parser, {.run = std::move(run)}}).traits;
  parser.OnParsed([this, traits] { chosen_ = traits; });
  return Command(parser, traits, &output_);
}

// Adds `line` to the help of the enclosing groups. A group shows the first
// example of each of its commands and subgroups.
void CommandLine::AddExample(const std::string& path, const std::string& line) {
  for (std::string at = path; !at.empty(); at = GroupOf(at)) {
    if (!shown_.insert(at).second) return;
    examples_[GroupOf(at)].push_back(line);
  }
}

void CommandLine::Finish() {
  for (const Added& command : commands_) {
    AddConnection(command.parser, command.traits.this_host, api_);
  }
  for (auto& [path, examples] : examples_) {
    AddConnection(*Find(path), false, api_);
    examples.resize(std::min(examples.size(), kExamplesMax));
    Find(path)->SetFooter(Footer(examples));
  }
}

// Inserts `--` before the name of a Command::Program.
void CommandLine::MarkProgram(std::vector<std::string>* arguments) const {
  CommandParser parser = parser_;
  CommandTraits traits;
  bool is_value = false, has_positional = false;
  for (auto word = arguments->begin(); word != arguments->end(); ++word) {
    const bool is_mark = *word == "--";
    if (is_mark && (!traits.options_end_early || has_positional)) return;
    if (is_mark) {  // The positional argument follows.
      if (word + 1 != arguments->end()) std::iter_swap(word, word + 1);
      return;
    }
    if (std::exchange(is_value, false)) continue;
    if (word->starts_with('-') &&
        !(has_positional && traits.options_end_early)) {
      is_value = parser.HasOptionWithValue(*word);
    } else if (const auto command = parser.Command(*word)) {
      parser = *command;
      for (const Added& one : commands_) {
        if (one.parser.path() == parser.path()) traits = one.traits;
      }
    } else if (std::exchange(has_positional, true)) {
      if (traits.words_are_program) arguments->insert(word, "--");
      return;
    }
  }
}

void CommandLine::ExtractTrailingArguments(
    std::vector<std::string>* arguments) {
  MarkProgram(arguments);
  const auto mark = std::find(arguments->begin(), arguments->end(), "--");
  if (mark == arguments->end()) return;
  std::string path;
  for (auto word = arguments->begin(); word != mark; ++word) {
    const std::string longer =
        absl::StrCat(path, path.empty() ? "" : " ", *word);
    if (Find(longer).has_value()) path = longer;
  }
  for (const Added& command : commands_) {
    if (command.traits.words == nullptr ||
        command.parser.path() != absl::StrCat(parser_.name(), " ", path)) {
      continue;
    }
    command.traits.words->assign(mark + 1, arguments->end());
    arguments->erase(mark, arguments->end());
    return;
  }
}

std::optional<CommandParser> CommandLine::Find(const std::string& path) const {
  if (path.empty()) return parser_;
  const std::optional<CommandParser> parent = Find(GroupOf(path));
  return parent.has_value() ? parent->Command(LastWord(path)) : std::nullopt;
}

}  // namespace jaco::cmd
