#include "jaco/sim/shrink/search.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "jaco/base/check.h"
#include "jaco/sim/shrink/settings.h"
#include "jaco/sim/subject.h"

namespace jaco::sim {
namespace {

// The number of events that a variant may run beyond its estimated need. A
// variant that does not fail about as early as the best scenario is not worth
// waiting for.
constexpr uint64_t kEventsMore = 1500;

std::optional<Scenario> Without(const Scenario& scenario, const Parts& parts,
                                size_t first, size_t last) {
  Scenario simpler = scenario;
  if (!parts.remove(simpler, first, last)) return std::nullopt;
  return simpler;
}

}  // namespace

bool IsNamed(absl::string_view cause, absl::string_view name) {
  return absl::ConsumePrefix(&cause, name) &&
         (cause.empty() || name.empty() || absl::StartsWith(cause, ": "));
}

bool Search::Begin(Scenario scenario) {
  best_ = std::move(scenario);
  fair_ = IsFair(best_);
  const auto verdicts = trials_.Run(
      1,
      [this](size_t) {
        return TrialSpec{best_, Subject::kNoEvent};
      },
      "");
  stopped_ = verdicts.empty();
  if (stopped_) return false;
  verdict_ = verdicts.front();
  ++count_;
  return !cause().empty() && IsNamed(cause(), best_.violates);
}

// Returns the event limit for `variant`: 25% more than the best scenario needed
// for the same simulated time. Liveness failures have no limit, because they
// show only at the end of a run.
uint64_t Search::LastEventOf(const Scenario& variant) const {
  const Duration time = verdict_.simulated;
  if (time > best_.options.fault_time) return Subject::kNoEvent;
  const auto share = [](Duration part) {
    return static_cast<uint64_t>(std::max<int64_t>(part.milliseconds(), 1));
  };
  const Duration left = std::min(variant.options.fault_time, time);
  return verdict_.events * share(left) / share(time) * 5 / 4 + kEventsMore;
}

std::vector<Verdict> Search::Run(size_t count, Variants variants,
                                 bool patience) {
  if (stopped_ || count == 0) return {};
  const auto make = [&](size_t number) -> std::optional<TrialSpec> {
    std::optional<Scenario> variant = variants(number);
    if (!variant.has_value() || (fair_ && !IsFair(*variant))) return {};
    const uint64_t last = patience ? Subject::kNoEvent : LastEventOf(*variant);
    return TrialSpec{*std::move(variant), last};
  };
  std::vector<Verdict> verdicts = trials_.Run(count, make, cause());
  count_ += verdicts.size();
  for (const Verdict& verdict : verdicts) events_ += verdict.events;
  const bool found = !verdicts.empty() && verdicts.back().cause == cause();
  stopped_ = !found && verdicts.size() < count;
  if (found) {
    best_ = *variants(verdicts.size() - 1);
    verdict_ = verdicts.back();
  }
  on_progress_(*this, found);
  return verdicts;
}

std::optional<size_t> Search::Adopt(size_t count, Variants variants) {
  const auto verdicts = Run(count, variants, /*patience=*/false);
  if (verdicts.empty() || verdicts.back().cause != cause()) return std::nullopt;
  return verdicts.size() - 1;
}

std::optional<size_t> Search::AdoptWithSeeds(size_t count, size_t tries,
                                             Variants variants) {
  const auto hit = Adopt(count * tries, [&](size_t number) {
    std::optional<Scenario> variant = variants(number / tries);
    const uint64_t other = number % tries;
    if (variant.has_value() && other > 0) variant->seed = other;
    return variant;
  });
  if (!hit.has_value()) return std::nullopt;
  return *hit / tries;
}

bool Search::Clear(const Parts& parts, size_t tries) {
  bool any = false;
  size_t chunk = parts.count(best_);
  while (chunk > 0 && !stopped_) {
    const bool went = ClearChunks(parts, chunk, tries);
    any = any || went;
    // Repeat after a removal, because another part may have become removable.
    if (chunk == 1 && !went) break;
    chunk = (chunk + 1) / 2;
  }
  return any;
}

bool Search::ClearChunks(const Parts& parts, size_t chunk, size_t tries) {
  bool any = false;
  size_t needed = 0;  // Leading parts known to be required.
  for (;;) {
    const size_t count = parts.count(best_);
    if (needed >= count) return any;
    const size_t chunks = (count - needed + chunk - 1) / chunk;
    const auto hit = AdoptWithSeeds(chunks, tries, [&](size_t number) {
      const size_t first = needed + number * chunk;
      return Without(best_, parts, first, std::min(first + chunk, count));
    });
    if (!hit.has_value()) return any;
    needed += *hit * chunk;
    any = true;
  }
}

std::optional<std::vector<std::string>> Search::CausesWithout(
    const Parts& parts) {
  const size_t count = parts.count(best_);
  const auto verdicts = Run(
      count,
      [&](size_t number) { return Without(best_, parts, number, number + 1); },
      /*patience=*/true);
  if (verdicts.size() < count) return std::nullopt;
  std::vector<std::string> causes;
  causes.reserve(count);
  for (const Verdict& verdict : verdicts) causes.push_back(verdict.cause);
  if (!causes.empty() && causes.back() == cause()) return std::nullopt;
  return causes;
}

}  // namespace jaco::sim
