#include "jaco/base/suggest.h"

#include <algorithm>
#include <numeric>

#include "absl/strings/match.h"

namespace jaco::cmd {
namespace {

constexpr size_t kWordBytesMax = 64;

// How many insertions, deletions and replacements make `b` of `a`.
size_t EditDistance(absl::string_view a, absl::string_view b) {
  std::vector<size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), size_t{0});
  for (size_t i = 1; i <= a.size(); ++i) {
    size_t diagonal = row[0];
    row[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      const size_t replaced = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
      diagonal = row[j];
      row[j] = std::min({row[j - 1] + 1, row[j] + 1, replaced});
    }
  }
  return row.back();
}

// The one word of `known` that begins with `word`; empty when there are none or
// several.
std::string OnlyOneThatBegins(absl::string_view word,
                              const std::vector<std::string>& known) {
  constexpr size_t kWordBytesMin = 3;
  std::string found;
  for (const std::string& candidate : known) {
    if (word.size() < kWordBytesMin || !absl::StartsWith(candidate, word)) {
      continue;
    }
    if (!found.empty()) return "";
    found = candidate;
  }
  return found;
}

}  // namespace

std::string Suggest(absl::string_view word,
                    const std::vector<std::string>& known) {
  if (word.size() > kWordBytesMax) return "";
  std::string best = OnlyOneThatBegins(word, known);
  if (!best.empty()) return best;
  size_t best_distance = std::max<size_t>(2, word.size() / 3) + 1;
  for (const std::string& candidate : known) {
    const size_t distance = EditDistance(word, candidate);
    // Nothing of the candidate would be left.
    if (distance >= candidate.size()) continue;
    if (distance < best_distance) {
      best = candidate;
      best_distance = distance;
    }
  }
  return best;
}

}  // namespace jaco::cmd
