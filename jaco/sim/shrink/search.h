// Tracks the simplest scenario found so far that reproduces a given failure.

#ifndef JACO_SIM_SHRINK_SEARCH_H_
#define JACO_SIM_SHRINK_SEARCH_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/sim/scenario.h"
#include "jaco/sim/shrink/parts.h"
#include "jaco/sim/shrink/trials.h"

namespace jaco::sim {

// Returns variant `number` of the best scenario, or nullopt if there is none.
using Variants = absl::FunctionRef<std::optional<Scenario>(size_t number)>;

// Returns true if `cause` matches `name`, which is a scenario file's `violates`
// value. `name` may be a whole cause or only the name of a check. An empty
// `name` matches any cause.
bool IsNamed(absl::string_view cause, absl::string_view name);

class Search {
 public:
  // `trials` must outlive the search. `on_progress` is called after trials have
  // run, with `better` set if best() has changed.
  using OnProgress = std::function<void(const Search& search, bool better)>;
  Search(Trials& trials, OnProgress on_progress)
      : trials_(trials), on_progress_(std::move(on_progress)) {}

  // Runs `scenario` and makes its failure cause the target of the search.
  // Returns false if the scenario passes, fails differently than it declares,
  // or the search is stopped.
  bool Begin(Scenario scenario);

  // Makes the first variant that reproduces the cause the new best scenario.
  // Returns its number, or nullopt if no variant reproduces the cause.
  std::optional<size_t> Adopt(size_t count, Variants variants);
  // Like `Adopt`, but tries `tries` seeds for each variant, starting with the
  // current seed.
  std::optional<size_t> AdoptWithSeeds(size_t count, size_t tries,
                                       Variants variants);

  // Removes parts in ever smaller chunks until no single part can be removed.
  // Returns true if any part was removed.
  bool Clear(const Parts& parts, size_t tries = 1);

  // Returns, for each part, the failure cause of the best scenario without that
  // part, or an empty string if it then passes. Returns nullopt if a part
  // turned out to be removable and was removed, or if the search is stopped.
  std::optional<std::vector<std::string>> CausesWithout(const Parts& parts);

  const Scenario& best() const { return best_; }
  const Verdict& verdict() const { return verdict_; }  // The result of best().
  const std::string& cause() const { return verdict_.cause; }
  uint64_t trials() const { return count_; }
  // Returns the total events of all trials, a machine-independent cost measure.
  uint64_t events() const { return events_; }
  bool stopped() const { return stopped_; }

 private:
  // Runs variants. Unless `patience` is set, each trial has an event limit.
  std::vector<Verdict> Run(size_t count, Variants variants, bool patience);
  bool ClearChunks(const Parts& parts, size_t chunk, size_t tries);
  uint64_t LastEventOf(const Scenario& variant) const;

  Trials& trials_;
  const OnProgress on_progress_;
  Scenario best_;
  Verdict verdict_;
  // True if IsFair() holds for the original scenario. It must then hold for
  // every variant too.
  bool fair_ = true;
  uint64_t count_ = 0;
  uint64_t events_ = 0;
  bool stopped_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_SHRINK_SEARCH_H_
