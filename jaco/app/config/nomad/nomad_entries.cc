#include "jaco/app/config/nomad/nomad_entries.h"

#include <re2/re2.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/app/config/nomad/hcl1_reader.h"
#include "jaco/hcl/data_tree.h"
#include "jaco/hcl/tree.h"

namespace jaco::cmd {
namespace {

constexpr size_t kNomadEntriesMax = 4096;
constexpr size_t kNomadKeyBytesMax = 512;
constexpr size_t kShownKeyBytesMax = 160;

// Appends the entries of one file.
class NomadFlattener {
 public:
  NomadFlattener(hcl::Source& source, std::string path,
                 std::vector<NomadEntry>& entries)
      : source_(source), path_(std::move(path)), entries_(entries) {}

  void Add(const std::string& key, const hcl::Value& value) {
    if (!source_.ok() || value.kind == hcl::Value::kNull) return;
    if (key.size() > kNomadKeyBytesMax)
      return source_.Fail(value.line, "the key is too long");
    if (value.IsScalar())
      return Append(key, value, NomadEntry::kValue, {value.text});
    if (value.kind == hcl::Value::kList) return AddList(key, value);
    if (value.items.empty() && !key.empty())
      Append(key, value, NomadEntry::kEmptyBlock, {});
    for (const hcl::Value& member : value.items)
      Add(absl::StrCat(key, key.empty() ? "" : ".", member.name), member);
  }

 private:
  // In JSON, repeated blocks are a list of objects.
  void AddList(const std::string& key, const hcl::Value& list) {
    std::vector<std::string> values;
    for (const hcl::Value& item : list.items) {
      item.IsScalar() ? values.push_back(item.text) : Add(key, item);
    }
    if (!values.empty() || list.items.empty())
      Append(key, list, NomadEntry::kList, std::move(values));
  }

  void Append(const std::string& key, const hcl::Value& value,
              NomadEntry::Shape shape, std::vector<std::string> values) {
    if (entries_.size() >= kNomadEntriesMax) {
      return source_.Fail(value.line, "the files have more than ",
                          kNomadEntriesMax, " keys");
    }
    entries_.push_back(
        {path_, value.line, key, shape, std::move(values), FindNomadKey(key)});
  }

  hcl::Source& source_;
  std::string path_;
  std::vector<NomadEntry>& entries_;
};

// Returns the block that a later file replaces as a whole, if the entry is in
// one.
std::string ReplacedBlockOf(const NomadEntry& entry) {
  if (entry.found.pattern.starts_with("client.host_volume."))
    return "volume " + entry.found.label;
  const std::vector<std::string> names = absl::StrSplit(entry.key, '.');
  const bool is_option =
      names.size() > 3 && absl::EqualsIgnoreCase(names[0], "plugin");
  return is_option ? "plugin " + names[1] : "";
}

// Nomad appends to these lists.
bool IsAppendedList(absl::string_view pattern) {
  return pattern == "client.servers" || pattern == "server.retry_join" ||
         pattern == "server.start_join";
}

// For most keys, Nomad cannot tell false, 0 or "" from a missing value, so they
// do not override an earlier file.
bool OverridesWhenOff(const std::string& pattern) {
  return pattern.starts_with("client.meta.") ||
         pattern.starts_with("client.options.") ||
         pattern.starts_with("client.template.") ||
         pattern.starts_with("autopilot.") || pattern == "vault.enabled" ||
         pattern == "vault.tls_skip_verify" || pattern == "ui.enabled";
}

void MarkOverridden(std::vector<NomadEntry>& entries) {
  std::map<std::string, std::string> last_file_of_block;
  for (const NomadEntry& entry : entries)
    last_file_of_block[ReplacedBlockOf(entry)] = entry.path;
  std::map<std::pair<std::string, std::string>, NomadEntry*> current;
  for (NomadEntry& entry : entries) {
    const std::string& pattern = entry.found.pattern;
    const std::string block = ReplacedBlockOf(entry);
    entry.overridden =
        !block.empty() && last_file_of_block[block] != entry.path;
    if (entry.overridden || pattern.empty() || IsAppendedList(pattern))
      continue;
    NomadEntry*& winner = current[{pattern, entry.found.label}];
    entry.overridden = winner != nullptr && winner->path != entry.path &&
                       AreOff(entry.values) && !OverridesWhenOff(pattern);
    if (entry.overridden) continue;
    if (winner != nullptr) winner->overridden = true;
    winner = &entry;
  }
}

bool IsJsonText(absl::string_view text) {
  return absl::StartsWith(absl::StripLeadingAsciiWhitespace(text), "{");
}

}  // namespace

std::string NomadEntry::Source() const {
  return absl::StrCat(path, ":", line, ": ",
                      hcl::Escaped(key, kShownKeyBytesMax));
}

bool LooksLikeNomadFile(absl::string_view bytes) {
  const std::string text =
      hcl::TextOfFile("", bytes).value_or(std::string(bytes));
  // jacod's settings have no nested objects, and no line that opens a block.
  if (IsJsonText(text))
    return RE2::PartialMatch(text, R"re("\s*:\s*(\[\s*)?\{)re");
  return RE2::PartialMatch(text, R"re((?m)^\s*"?[\w-]+"?\s*=?\s*\{)re") ||
         RE2::PartialMatch(text,
                           R"re(^(\s|#.*\n)*(//|/\*|"?[\w-]+"?\s*=\s*"))re");
}

absl::StatusOr<std::vector<NomadEntry>> ReadNomadEntries(
    absl::Span<const ConfigFile> files) {
  std::vector<NomadEntry> entries;
  for (const ConfigFile& file : files) {
    const auto text = hcl::TextOfFile(file.path, file.bytes);
    if (!text.ok()) return text.status();
    hcl::Source source(file.path, *text);
    const hcl::Value tree =
        IsJsonText(*text) ? hcl::ReadJson(source) : ReadHcl1(source);
    NomadFlattener(source, file.path, entries).Add("", tree);
    if (!source.ok()) return source.status();
  }
  MarkOverridden(entries);
  return entries;
}

}  // namespace jaco::cmd
