#include "jaco/cmd/sim/runner/situations.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "jaco/base/rare.h"
#include "jaco/cmd/sim/runner/words.h"

namespace jaco::sim {
namespace {

const std::vector<const RareSituation*>& SortedSituations() {
  static const auto kSorted = [] {
    std::vector<const RareSituation*> all;
    for (const auto* one = RareSituation::first(); one != nullptr;
         one = one->next()) {
      all.push_back(one);
    }
    std::sort(all.begin(), all.end(), [](const auto* a, const auto* b) {
      return absl::string_view(a->name()) < b->name();
    });
    return all;
  }();
  return kSorted;
}

}  // namespace

std::vector<absl::string_view> SituationNames() {
  std::vector<absl::string_view> names;
  for (const RareSituation* one : SortedSituations())
    names.emplace_back(one->name());
  return names;
}

SituationCounts TakeSituationHits() {
  static SituationCounts taken(SortedSituations().size());
  SituationCounts hits(taken.size());
  for (size_t i = 0; i < hits.size(); ++i) {
    hits[i] = SortedSituations()[i]->hits() - taken[i];
    taken[i] += hits[i];
  }
  return hits;
}

void CountRun(const SituationCounts& hits, SituationCounts& runs) {
  runs.resize(std::max(runs.size(), hits.size()));
  for (size_t i = 0; i < hits.size(); ++i) runs[i] += hits[i] > 0 ? 1 : 0;
}

std::string SituationsText(SituationCounts runs) {
  const std::vector<absl::string_view> names = SituationNames();
  runs.resize(names.size());
  std::vector<std::pair<uint64_t, absl::string_view>> rows(names.size());
  for (size_t i = 0; i < names.size(); ++i) rows[i] = {runs[i], names[i]};
  std::sort(rows.begin(), rows.end());
  std::string text = "    runs  rare situation\n";
  for (const auto& [count, name] : rows) {
    absl::StrAppendFormat(&text, "%8u  %s\n", count, name);
  }
  return absl::StrCat(
      text, std::ssize(runs) - std::count(runs.begin(), runs.end(), 0), " of ",
      runs.size(), " rare situations reached\n");
}

std::string SituationsJson(SituationCounts runs) {
  const std::vector<absl::string_view> names = SituationNames();
  runs.resize(names.size());
  std::string members;
  for (size_t i = 0; i < names.size(); ++i) {
    absl::StrAppend(&members, i == 0 ? "" : ",", JsonString(names[i]), ":",
                    runs[i]);
  }
  return absl::StrCat("{", members, "}");
}

}  // namespace jaco::sim
