#include "jaco/cmd/config/settings_text.h"

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "jaco/app/config/nomad/nomad_key_table.h"

namespace jaco::cmd {
namespace {

constexpr size_t kColumns = 80;

constexpr absl::string_view kExampleHead =
    "# jacod's configuration file, /etc/jaco/jacod.yaml. Every key is "
    "optional.\n"
    "# A commented-out value is the default, unless it is marked \"example\".\n"
    "# Unknown keys are an error. See docs/manual/settings.md for details.\n";

// Replaces each Markdown link "[text](target)" with "text".
std::string WithoutLinks(absl::string_view markdown) {
  std::string text;
  for (size_t at = 0; at < markdown.size();) {
    const size_t middle = markdown.find("](", at);
    const size_t open = middle == absl::string_view::npos
                            ? middle
                            : markdown.rfind('[', middle);
    if (open == absl::string_view::npos || open < at) {
      absl::StrAppend(&text, markdown.substr(at));
      break;
    }
    absl::StrAppend(&text, markdown.substr(at, open - at),
                    markdown.substr(open + 1, middle - open - 1));
    at = markdown.find(')', middle) + 1;
  }
  return text;
}

// Wraps `text` into lines of at most kColumns that each start with `prefix`.
std::string Wrapped(absl::string_view prefix, absl::string_view text) {
  std::string out, line;
  for (const absl::string_view word : absl::StrSplit(text, ' ')) {
    if (!line.empty() &&
        prefix.size() + line.size() + 1 + word.size() > kColumns) {
      absl::StrAppend(&out, prefix, line, "\n");
      line.clear();
    }
    absl::StrAppend(&line, line.empty() ? "" : " ", word);
  }
  return absl::StrCat(out, prefix, line, "\n");
}

// Returns the default as a YAML value, or an empty string if the default is not
// a literal value.
absl::string_view DefaultValue(const Setting& setting) {
  const absl::string_view text = setting.fallback;
  const bool value =
      text.size() > 2 && text.front() == '`' && text.back() == '`';
  return value ? text.substr(1, text.size() - 2) : "";
}

std::string ExampleOf(const Setting& setting) {
  const absl::string_view value = DefaultValue(setting);
  if (value.empty() && setting.example.empty()) return "";
  return absl::StrCat(
      "\n", Wrapped("# ", absl::StrCat(WithoutLinks(setting.help), ".")), "#",
      setting.key, ": ", value.empty() ? setting.example : value,
      value.empty() ? "   # example" : "", "\n");
}

// Returns the environment variable and the flag of the setting, in Markdown.
std::string SourcesOf(const Setting& setting) {
  std::vector<std::string> sources;
  for (const absl::string_view source : {setting.variable, setting.flag}) {
    if (!source.empty()) sources.push_back(absl::StrCat("`", source, "`"));
  }
  return absl::StrJoin(sources, ", ");
}

}  // namespace

std::string FlagHelp(const Setting& setting) {
  const std::string text =
      absl::StrReplaceAll(WithoutLinks(setting.help), {{"`", ""}});
  return absl::StrCat(text.substr(0, text.find(". ")),
                      setting.variable.empty() ? "" : " ($", setting.variable,
                      setting.variable.empty() ? "" : ")");
}

std::string ExampleFile() {
  std::string text(kExampleHead);
  for (const Setting& setting : Settings()) {
    text += ExampleOf(setting);
  }
  return text;
}

std::string ManualTable() {
  std::string text =
      "| key | default | variable, flag | meaning |\n|---|---|---|---|\n";
  for (const Setting& setting : Settings()) {
    absl::StrAppend(&text, "| `", setting.key, "` | ", setting.fallback, " | ",
                    SourcesOf(setting), " | ", setting.help, " |\n");
  }
  return text;
}

std::string NomadKeysManualTable() {
  std::string table =
      "| Block | Keys | Treatment | Details |\n|---|---|---|---|\n";
  for (const NomadKey& row : NomadKeyTable()) {
    std::vector<std::string> details;
    if (!row.setting.empty())
      details.push_back(absl::StrCat("Sets `", row.setting, "`."));
    if (!row.note.empty()) details.push_back(absl::StrCat(row.note, "."));
    const char* const quote = row.block.empty() ? "" : "`";
    absl::StrAppend(&table, "| ", quote, row.block, quote, " | `",
                    absl::StrJoin(absl::StrSplit(row.names, ' '), "`, `"),
                    "` | ", TreatmentName(row.treatment), " | ",
                    absl::StrJoin(details, " "), " |\n");
  }
  return table;
}

}  // namespace jaco::cmd
