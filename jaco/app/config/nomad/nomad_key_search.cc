// The searches that nomad_key_table.h declares.

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/app/config/nomad/nomad_key_table.h"
#include "jaco/base/suggest.h"

namespace jaco::cmd {
namespace {

using NomadPatterns = std::vector<std::pair<std::string, const NomadKey*>>;

const NomadPatterns& AllNomadPatterns() {
  static const auto* const kAll = [] {
    auto* const all = new NomadPatterns;
    for (const NomadKey& row : NomadKeyTable()) {
      for (std::string& pattern : row.Patterns())
        all->emplace_back(std::move(pattern), &row);
    }
    return all;
  }();
  return *kAll;
}

// Returns the text for which "*" stands if `key` matches `pattern`.
std::optional<std::string> MatchPattern(absl::string_view pattern,
                                        absl::string_view key) {
  const size_t star = pattern.find('*');
  if (star == pattern.npos) {
    if (absl::EqualsIgnoreCase(pattern, key)) return "";
    return std::nullopt;
  }
  if (key.size() + 1 < pattern.size() ||
      !absl::StartsWithIgnoreCase(key, pattern.substr(0, star)) ||
      !absl::EndsWithIgnoreCase(key, pattern.substr(star + 1))) {
    return std::nullopt;
  }
  return std::string(key.substr(star, key.size() + 1 - pattern.size()));
}

// The row for other plugins must not hide a misspelled option of these.
bool IsOfBuiltInPlugin(absl::string_view key) {
  const std::string block = absl::StrCat(absl::AsciiStrToLower(key), ".");
  return block.starts_with("plugin.docker.") ||
         block.starts_with("plugin.exec.") ||
         block.starts_with("plugin.raw_exec.");
}

}  // namespace

bool AreOff(absl::Span<const std::string> values) {
  return std::ranges::all_of(values, [](const std::string& value) {
    return value.empty() || value == "false" || value == "0";
  });
}

std::vector<std::string> NomadKey::Patterns() const {
  std::vector<std::string> patterns;
  for (const absl::string_view name : absl::StrSplit(names, ' '))
    patterns.push_back(absl::StrCat(block, block.empty() ? "" : ".", name));
  return patterns;
}

absl::string_view TreatmentName(NomadKey::Treatment treatment) {
  constexpr absl::string_view kNames[] = {"applied", "no effect", "differs",
                                          "refused"};
  return kNames[static_cast<size_t>(treatment)];
}

FoundNomadKey FindNomadKey(absl::string_view key) {
  for (const auto& [pattern, row] : AllNomadPatterns()) {
    std::optional<std::string> label = MatchPattern(pattern, key);
    if (label && (pattern != "plugin.*" || !IsOfBuiltInPlugin(key)))
      return {row, pattern, *std::move(label)};
  }
  return {};
}

bool IsNomadBlock(absl::string_view key) {
  const std::string prefix = absl::StrCat(key, ".");
  return std::ranges::any_of(AllNomadPatterns(), [&](const auto& known) {
    return absl::StartsWithIgnoreCase(known.first, prefix);
  });
}

std::string SuggestNomadKey(absl::string_view key) {
  // Correct the first name that is unknown in its block.
  std::string block;
  for (const absl::string_view name : absl::StrSplit(key, '.')) {
    std::vector<std::string> names;
    for (const auto& [pattern, row] : AllNomadPatterns()) {
      if (!pattern.starts_with(block)) continue;
      const std::string rest = pattern.substr(block.size());
      names.push_back(rest.substr(0, rest.find('.')));
    }
    const std::string lower = absl::AsciiStrToLower(name);
    if (std::ranges::count(names, lower) > 0) {
      absl::StrAppend(&block, lower, ".");
    } else if (std::ranges::count(names, "*") > 0) {
      block += "*.";
    } else if (const std::string meant = Suggest(lower, names);
               !meant.empty()) {
      return block + meant;
    } else {
      break;
    }
  }
  // The key may be in the wrong block.
  const std::string last = absl::StrCat(".", key.substr(key.rfind('.') + 1));
  for (const auto& [pattern, row] : AllNomadPatterns()) {
    if (absl::EndsWith("." + pattern, last)) return pattern;
  }
  return "";
}

}  // namespace jaco::cmd
