#include "jaco/sim/variation.h"

#include <algorithm>

namespace jaco::sim {
namespace {

constexpr uint64_t kChangesMax = 6;
// The maximum number of faults in a scenario that is mutated repeatedly.
constexpr size_t kVariedFaultsMax = 4000;

Fault& Any(std::vector<Fault>& faults, Prng& prng) {
  return faults[prng.Below(faults.size())];
}

// Returns `at` shifted randomly by up to a second, usually much less.
Instant Near(Instant at, Prng& prng) {
  const Duration by = Microseconds(1) * (int64_t{1} << prng.Below(20));
  return prng.Chance(1, 2) ? at + by : std::max(Instant(), at - by);
}

// Copies some faults from `other`. Only kinds enabled in `scenario` are copied,
// because servers are configured for those kinds.
void TakeSome(const Scenario& other, Scenario& scenario, Prng& prng) {
  const int nodes = scenario.options.servers + scenario.options.spares;
  for (const Fault& fault : other.faults) {
    const auto kind = static_cast<size_t>(fault.kind);
    const bool known = scenario.options.faults[kind].interval > Duration() &&
                       std::max(fault.node, fault.peer) <= nodes;
    if (known && prng.Chance(1, 4)) scenario.faults.push_back(fault);
  }
}

void ChangeOne(Scenario& scenario, Prng& prng) {
  std::vector<Fault>& faults = scenario.faults;
  Fault& fault = Any(faults, prng);
  switch (prng.Below(6)) {
    case 0:
      fault.at = Near(fault.at, prng);
      break;
    case 1:
      fault.length = prng.Chance(1, 2) ? fault.length * 2 : fault.length / 2;
      fault.length = Microseconds(fault.length.microseconds());
      break;
    case 2:
      fault.node = Any(faults, prng).node;
      break;
    case 3:
      fault.draw = prng.Next();
      break;
    case 4: {
      Fault again = fault;
      again.at = Near(again.at, prng);
      faults.push_back(again);
      break;
    }
    default:
      // Make two faults coincide, which is a case that code often overlooks.
      fault.at = Near(Any(faults, prng).at, prng);
  }
}

}  // namespace

Scenario Vary(const Scenario& parent, const Scenario& other, Prng& prng) {
  Scenario scenario = parent;
  if (prng.Chance(1, 2)) scenario.seed = prng.Next();
  if (prng.Chance(1, 4)) TakeSome(other, scenario, prng);
  for (uint64_t i = prng.Between(1, kChangesMax); i > 0; --i) {
    if (!scenario.faults.empty()) ChangeOne(scenario, prng);
  }
  if (scenario.faults.size() > kVariedFaultsMax)
    scenario.faults.resize(kVariedFaultsMax);
  std::stable_sort(scenario.faults.begin(), scenario.faults.end(),
                   [](const Fault& a, const Fault& b) { return a.at < b.at; });
  return scenario;
}

}  // namespace jaco::sim
