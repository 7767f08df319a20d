#include "jaco/cmd/repair/unit_environment.h"

#include <unistd.h>

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/cmd/config/local_host.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/env/posix/program/run_program.h"

namespace jaco::cmd {
namespace {

constexpr size_t kEnvironmentFileBytesMax = 1 << 20;
constexpr Duration kSystemctlTimeout = Seconds(5);

using UnitVariables = std::map<std::string, std::string>;

// Splits `text` at each unquoted `separator`, and removes quotes and escapes.
std::vector<std::string> UnquotedWords(absl::string_view text, char separator) {
  std::vector<std::string> words(1);
  char quote = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\\' && quote != '\'' && i + 1 < text.size()) {
      words.back() += text[++i];
    } else if (quote == 0 && c == separator) {
      words.emplace_back();
    } else if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else {
      words.back() += c;
    }
  }
  return words;
}

// Returns an empty string if this user cannot read the file.
std::string ReadEnvironmentFile(const std::string& path) {
  const auto text = LocalHost().ReadFile(path, kEnvironmentFileBytesMax);
  return text.ok() ? text->value_or("") : "";
}

void AddEnvironmentFile(absl::string_view text, UnitVariables& variables) {
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(line, absl::MaxSplits('=', 1));
    variables[std::string(absl::StripAsciiWhitespace(parts.first))] =
        UnquotedWords(absl::StripAsciiWhitespace(parts.second), '\n').front();
  }
}

std::string ShowServerUnit() {
  if (access("/run/systemd/system", F_OK) != 0) return "";
  const auto result = env::RunProgram(
      {.path = "/bin/systemctl",
       .arguments = {"systemctl", "show",
                     "--property=Environment,EnvironmentFiles",
                     "jacod.service"},
       .deadline = env::PosixClock().Now() + kSystemctlTimeout});
  return result.ok() && result->succeeded ? result->output : "";
}

}  // namespace

UnitVariables VariablesOfUnit(
    absl::string_view shown,
    absl::FunctionRef<std::string(const std::string& path)> read_file) {
  UnitVariables variables;
  std::vector<std::string> files;
  for (absl::string_view line : absl::StrSplit(shown, '\n')) {
    if (absl::ConsumePrefix(&line, "EnvironmentFiles=")) {
      files.emplace_back(line.substr(0, line.rfind(" (ignore_errors=")));
    } else if (absl::ConsumePrefix(&line, "Environment=")) {
      for (const std::string& word : UnquotedWords(line, ' ')) {
        const std::pair<std::string, std::string> parts =
            absl::StrSplit(word, absl::MaxSplits('=', 1));
        variables[parts.first] = parts.second;
      }
    }
  }
  // As in systemd, the files take precedence.
  for (const std::string& path : files)
    AddEnvironmentFile(read_file(path), variables);
  std::erase_if(variables, [](const auto& one) { return one.second.empty(); });
  return variables;
}

ReadVariable WithUnitVariables(ReadVariable environment, bool has_config_flag) {
  if (has_config_flag || environment("JACO_CONFIG")) return environment;
  UnitVariables of_unit =
      VariablesOfUnit(ShowServerUnit(), ReadEnvironmentFile);
  // Other variables can name credentials, which only the service can read.
  std::erase_if(of_unit, [](const auto& one) {
    return one.first != "JACO_CONFIG" && one.first != "JACO_DATA_DIR";
  });
  return [environment = std::move(environment), of_unit = std::move(of_unit)](
             const char* name) -> std::optional<std::string> {
    if (auto own = environment(name)) return own;
    const auto found = of_unit.find(name);
    if (found == of_unit.end()) return std::nullopt;
    return found->second;
  };
}

}  // namespace jaco::cmd
