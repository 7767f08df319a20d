#include "jaco/sim/report/explanation_text.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/report/explanation.h"

namespace jaco::sim {
namespace {

// Draws `item` on an axis that has two columns for each of `times`.
std::string EvidenceBar(const Evidence& item, const std::set<Instant>& times) {
  const auto column = [&times](Instant at) {
    return 2 *
           static_cast<size_t>(std::distance(times.begin(), times.find(at)));
  };
  std::string bar(2 * times.size() + 1, ' ');
  const size_t first = column(item.from);
  const size_t last = item.until ? column(*item.until) : bar.size() - 2;
  for (size_t i = first; i < last; ++i) bar[i] = '-';
  bar[last] = item.until ? ']' : '>';
  bar[first] = first == last ? '*' : '[';
  return bar;
}

std::string EvidenceTable(absl::string_view title,
                          const std::vector<Evidence>& items, bool with_bars) {
  if (items.empty()) return "";
  std::set<Instant> times;
  int track_width = 0;
  for (const Evidence& item : items) {
    times.insert({item.from, item.until.value_or(item.from)});
    track_width = std::max(track_width, static_cast<int>(item.track.size()));
  }
  std::string table = absl::StrCat(title, ":\n");
  for (const Evidence& item : items) {
    const int64_t micros = item.from.nanoseconds() / 1000;
    std::string row = absl::StrFormat(
        "%4d.%06d s  %-*s  %s%s%s", micros / 1'000'000, micros % 1'000'000,
        track_width, item.track, with_bars ? EvidenceBar(item, times) : "",
        item.text, item.until ? "" : " (no response)");
    // Keys and values may contain any byte.
    std::ranges::replace_if(row, absl::ascii_iscntrl, ' ');
    absl::StrAppend(&table, row, "\n");
  }
  return table;
}

}  // namespace

std::string ExplanationText(const Explanation& explanation) {
  std::vector<Evidence> history = explanation.server_events;
  absl::c_copy(explanation.history, std::back_inserter(history));
  std::ranges::stable_sort(history, {}, &Evidence::from);
  // Bars would add nothing to a sorted list of single moments.
  const bool with_bars = absl::c_any_of(
      explanation.evidence,
      [](const Evidence& item) { return item.until != item.from; });
  return EvidenceTable("History", history, /*with_bars=*/false) +
         EvidenceTable(
             with_bars ? "Evidence (time is not to scale)" : "Evidence",
             explanation.evidence, with_bars) +
         EvidenceTable("Meanwhile on the servers", explanation.context,
                       /*with_bars=*/false);
}

}  // namespace jaco::sim
