#include "jaco/cmd/sim/runner/search_progress.h"

#include <algorithm>
#include <bit>

#include "absl/strings/str_cat.h"
#include "jaco/sim/shrink/settings.h"

namespace jaco::sim {
namespace {

constexpr std::chrono::seconds kElsewhere(10);

}  // namespace

ScenarioSize SizeOf(const Scenario& scenario) {
  return {.faults = scenario.faults.size(),
          .operations = scenario.operations.size(),
          .options = SettingsOf(scenario.options).size()};
}

int PermilleDone(size_t events_before, size_t events_now) {
  const auto halvings = [](size_t events) {
    return static_cast<size_t>(std::bit_width(std::max<size_t>(events, 1)) - 1);
  };
  const size_t all = std::max<size_t>(halvings(events_before), 1);
  const size_t left = std::min(halvings(events_now), all);
  return static_cast<int>(1000 * (all - left) / all);
}

SearchProgress::SearchProgress()
    : progress_(std::chrono::nanoseconds(kElsewhere).count()),
      start_(std::chrono::steady_clock::now()) {}

std::chrono::nanoseconds SearchProgress::elapsed() const {
  return std::chrono::steady_clock::now() - start_;
}

void SearchProgress::Show(const Search& search) {
  const std::chrono::nanoseconds now = elapsed();
  if (!progress_.IsTime(now.count())) return;
  const ScenarioSize size = SizeOf(search.best());
  progress_.Show(
      PermilleDone(before_.events(), size.events()), now.count(),
      absl::StrCat(
          size.events(), " of ", before_.events(), " events, ", size.options,
          " of ", before_.options, " options, ", search.trials(), " trials, ",
          std::chrono::duration_cast<std::chrono::seconds>(now).count(), " s"));
}

}  // namespace jaco::sim
