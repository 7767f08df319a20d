#include "jaco/sim/shrink/shrinker.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/sim/shrink/parts.h"
#include "jaco/sim/shrink/times.h"

namespace jaco::sim {
namespace {

// The number of seeds to try for each simpler scenario, since its failure may
// depend on the seed. The shrinker moves on to the next, larger number when it
// can remove nothing with the current one.
constexpr std::array<size_t, 3> kTries = {1, 8, 40};
constexpr size_t kTriesForLastEvents = 24;
// The number of seeds to try in steps that have many variants, such as dropping
// the start of a scenario or shortening its durations.
constexpr size_t kFewTries = 8;
// Once the trials have run this many events in total, only the current seed is
// tried.
constexpr uint64_t kRetryEventsMax = 30'000'000;

// Tries to remove each kind of part in turn, and returns true if any was
// removed. With several seeds, stops after the first kind that succeeds.
bool ClearAll(Search& search, size_t tries) {
  bool any = false;
  for (const Parts* parts :
       {&kFaultKindParts, &kOperationKindParts, &kClientParts, &kSettingParts,
        &kOperationParts, &kFaultParts, &kNodeParts}) {
    if (tries > 1 && (any || search.events() > kRetryEventsMax)) return any;
    any |= search.Clear(*parts, tries);
    CutTail(search);
  }
  return any;
}

bool SaveTime(Search& search, size_t tries) {
  const bool closed = CloseGaps(search, tries);
  const bool shortened = ShortenFaults(search, tries);
  CutTail(search);
  return closed || shortened;
}

// Repeats cheap reductions while they help, and tries costlier ones otherwise.
void ClearWithSeeds(Search& search) {
  for (size_t i = 0; i < kTries.size() && !search.stopped();) {
    bool any = ClearAll(search, kTries[i]);
    if (i == 0) any |= SaveTime(search, 1);
    if (i == 1 && !any && search.events() < kRetryEventsMax) {
      any = KeepLastEvents(search, kTriesForLastEvents);
    }
    i = any ? 0 : i + 1;
  }
}

// Makes the scenario easier to read without making it smaller.
void Polish(Search& search) {
  search.Clear(kClientNumberParts, kFewTries);
  search.Clear(kDrawParts);
  search.Clear(kFractionParts);
}

// Removes single faults and operations until the failure is shown to need every
// remaining one.
ShrinkResult Prove(Search& search) {
  while (!search.stopped()) {
    auto faults = search.CausesWithout(kFaultParts);
    if (!faults.has_value()) continue;
    const auto operations = search.CausesWithout(kOperationParts);
    if (!operations.has_value()) continue;
    faults->insert(faults->end(), operations->begin(), operations->end());
    return {.without = *std::move(faults), .minimal = true};
  }
  return {};
}

}  // namespace

ShrinkResult Shrink(Search& search) {
  CutTail(search);
  KeepLastEvents(search, kTriesForLastEvents);
  while (CutHead(search, kFewTries)) CutTail(search);
  ClearWithSeeds(search);
  while (search.events() < kRetryEventsMax && SaveTime(search, kFewTries)) {
  }
  Polish(search);
  return Prove(search);
}

ShrinkResult ShrinkWithFewRuns(Search& search) {
  const auto clear_faults = [&search] {
    search.Clear(kFaultKindParts);
    search.Clear(kFaultParts);
    CutTail(search);
  };
  CutTail(search);
  clear_faults();
  // Shorter runs make the remaining trials cheaper.
  CloseGaps(search, 1);
  search.Clear(kSettingParts);
  clear_faults();
  search.Clear(kFractionParts);
  return Prove(search);
}

void ShrinkKinds(Search& search) {
  CutTail(search);
  bool any = true;
  while (any && !search.stopped()) {
    any = false;
    for (const Parts* parts :
         {&kFaultKindParts, &kOperationKindParts, &kSettingParts}) {
      any |= search.Clear(*parts, kFewTries);
      CutTail(search);
    }
  }
}

std::string AnnotatedText(const Scenario& scenario,
                          const ShrinkResult& shrunk) {
  std::string text;
  size_t number = 0;
  const std::string plain = ScenarioText(scenario);
  for (absl::string_view line :
       absl::StrSplit(absl::string_view(plain), '\n', absl::SkipEmpty())) {
    absl::StrAppend(&text, line);
    const bool is_event = absl::StartsWith(line, "fault {") ||
                          absl::StartsWith(line, "operation {");
    if (is_event && number < shrunk.without.size()) {
      const std::string& cause = shrunk.without[number++];
      absl::StrAppend(&text, "  # without it: ",
                      cause.empty() ? "passes" : "fails otherwise: ", cause);
    }
    text += '\n';
  }
  return text;
}

}  // namespace jaco::sim
