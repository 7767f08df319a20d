#include "jaco/sim/shrink/times.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <vector>

#include "absl/functional/function_ref.h"

namespace jaco::sim {
namespace {

constexpr Duration kLeast = Milliseconds(1);
// The divisors that are tried, in order, to shorten a duration. See `Part`.
constexpr std::array<int64_t, 4> kDivisors = {0, 8, 4, 2};

// Returns `time` / `divisor` in whole milliseconds, which are easy to read, but
// at least `least`. A divisor of 0 returns `least`.
Duration Part(Duration time, int64_t divisor, Duration least) {
  if (divisor == 0) return least;
  return std::max(Milliseconds((time / divisor).milliseconds()), least);
}

// CutHead tries keeping the last 1/n of a scenario for each of these n.
constexpr std::array<int64_t, 4> kTails = {16, 8, 4, 2};
// A cluster usually forms within this many election timeouts.
constexpr int64_t kTimeoutsToForm = 4;

// KeepLastEvents tries each of these numbers of events to keep, with each of
// these maximum gaps between the events.
constexpr std::array<size_t, 7> kKept = {1, 2, 3, 4, 6, 9, 14};
constexpr std::array<Duration, 3> kGaps = {Milliseconds(1), Milliseconds(20),
                                           Seconds(1'000'000)};

Duration TimeToForm(const Scenario& scenario) {
  return scenario.options.election_timeout * kTimeoutsToForm;
}

std::optional<Scenario> TailOf(const Scenario& scenario, int64_t one_in) {
  const Duration before = TimeToForm(scenario);
  const Duration end = scenario.options.fault_time;
  const Duration drop =
      Milliseconds((end - end / one_in - before).milliseconds());
  if (drop <= Duration()) return std::nullopt;
  Scenario tail = scenario;
  const auto cut = [&](auto& items) {
    std::erase_if(items, [&](const auto& item) {
      return item.at - Instant() < drop + before;
    });
    for (auto& item : items) item.at = item.at - drop;
  };
  cut(tail.faults);
  cut(tail.operations);
  tail.options.fault_time = end - drop;
  return tail;
}

// Returns the times of all faults and operations, and the end of the fault
// phase.
std::vector<Instant> MomentsOf(const Scenario& scenario) {
  std::set<Instant> moments = {Instant() + scenario.options.fault_time};
  for (const Fault& fault : scenario.faults) moments.insert(fault.at);
  for (const Operation& item : scenario.operations) moments.insert(item.at);
  return {moments.begin(), moments.end()};
}

std::optional<Scenario> LastEvents(const Scenario& scenario, size_t keep,
                                   Duration gap_max) {
  std::vector<Instant> times;
  times.reserve(scenario.faults.size());
  for (const Fault& fault : scenario.faults) times.push_back(fault.at);
  for (const Operation& item : scenario.operations) times.push_back(item.at);
  if (times.size() <= keep) return std::nullopt;
  std::sort(times.begin(), times.end());
  const Instant first = times[times.size() - keep];
  Scenario last = scenario;
  const auto is_before = [first](const auto& item) { return item.at < first; };
  std::erase_if(last.faults, is_before);
  std::erase_if(last.operations, is_before);

  std::map<Instant, Instant> moved;
  Instant before = first;
  Instant now = Instant() + TimeToForm(scenario);
  for (const Instant moment : MomentsOf(last)) {
    now = now + std::min(moment - before, gap_max);
    before = moment;
    moved[moment] = now;
  }
  for (Fault& fault : last.faults) fault.at = moved[fault.at];
  for (Operation& item : last.operations) item.at = moved[item.at];
  last.options.fault_time = now - Instant();
  return last;
}

// Moves everything at or after `begin` earlier by `by`.
void MoveUp(Scenario& scenario, Instant begin, Duration by) {
  for (Fault& fault : scenario.faults) {
    if (fault.at >= begin) fault.at = fault.at - by;
  }
  for (Operation& operation : scenario.operations) {
    if (operation.at >= begin) operation.at = operation.at - by;
  }
  scenario.options.fault_time = scenario.options.fault_time - by;
}

// Shortens each of `count` durations for as long as the failure persists.
// `shorten` returns true if it made a duration shorter.
bool ShortenEach(Search& search, size_t tries, size_t count,
                 absl::FunctionRef<bool(Scenario&, size_t, int64_t)> shorten) {
  bool any = false;
  size_t done = 0;
  while (done < count) {
    const auto hit = search.AdoptWithSeeds(
        (count - done) * kDivisors.size(), tries,
        [&](size_t number) -> std::optional<Scenario> {
          Scenario shorter = search.best();
          const size_t place = done + number / kDivisors.size();
          const int64_t divisor = kDivisors[number % kDivisors.size()];
          if (!shorten(shorter, place, divisor)) return std::nullopt;
          return shorter;
        });
    if (!hit.has_value()) return any;
    done += *hit / kDivisors.size();
    any = true;
  }
  return any;
}

}  // namespace

void CutTail(Search& search) {
  // Scenario files store whole microseconds.
  const Duration end =
      Microseconds(search.verdict().simulated.microseconds() + 1);
  if (end >= search.best().options.fault_time) return;
  search.Adopt(1, [&](size_t) {
    Scenario shorter = search.best();
    shorter.options.fault_time = end;
    const auto late = [end](const auto& item) {
      return item.at - Instant() >= end;
    };
    std::erase_if(shorter.faults, late);
    std::erase_if(shorter.operations, late);
    return shorter;
  });
}

bool CutHead(Search& search, size_t tries) {
  return search
      .AdoptWithSeeds(kTails.size(), tries,
                      [&search](size_t number) {
                        return TailOf(search.best(), kTails[number]);
                      })
      .has_value();
}

bool KeepLastEvents(Search& search, size_t tries) {
  return search
      .AdoptWithSeeds(kKept.size() * kGaps.size(), tries,
                      [&search](size_t number) {
                        return LastEvents(search.best(),
                                          kKept[number / kGaps.size()],
                                          kGaps[number % kGaps.size()]);
                      })
      .has_value();
}

bool CloseGaps(Search& search, size_t tries) {
  const size_t count = MomentsOf(search.best()).size();
  return ShortenEach(search, tries, count,
                     [](Scenario& scenario, size_t place, int64_t divisor) {
                       const std::vector<Instant> moments = MomentsOf(scenario);
                       if (place >= moments.size()) return false;
                       const Instant before =
                           place == 0 ? Instant() : moments[place - 1];
                       const Duration gap = moments[place] - before;
                       const Duration shorter = Part(gap, divisor, kLeast);
                       if (shorter >= gap) return false;
                       MoveUp(scenario, moments[place], gap - shorter);
                       return true;
                     });
}

bool ShortenFaults(Search& search, size_t tries) {
  const size_t count = search.best().faults.size();
  return ShortenEach(search, tries, count,
                     [](Scenario& scenario, size_t place, int64_t divisor) {
                       Duration& length = scenario.faults[place].length;
                       const Duration shorter =
                           Part(length, divisor, Duration());
                       if (length <= kLeast || shorter >= length) return false;
                       length = shorter;
                       return true;
                     });
}

}  // namespace jaco::sim
