#include "jaco/cmd/sim/runner/guided_hunt.h"

#include <unistd.h>

#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/check.h"
#include "jaco/cmd/sim/runner/child.h"
#include "jaco/sim/state_coverage.h"
#include "jaco/sim/variation.h"

namespace jaco::sim {
namespace {

// The number of scenarios kept for mutation. The oldest are dropped first.
constexpr size_t kParentsMax = 200;
// One in this many runs uses a fresh seed, regardless of coverage.
constexpr uint64_t kFreshOneIn = 2;

// One run in a separate process.
struct GuidedTrial {
  Child child;
  uint64_t number = 0;
  Scenario scenario;
  std::string said;
};

class GuidedHunter {
 public:
  GuidedHunter(
      const Subject& subject, const HuntOptions& options,
      const std::function<bool(const HuntResult&)>& progress,
      const std::function<bool(const SeedReport&, const Scenario&)>& failed)
      : subject_(subject),
        options_(options),
        progress_(progress),
        failed_(failed),
        next_(options.first),
        prng_(options.first),
        trials_(static_cast<size_t>(options.jobs)) {}

  HuntResult Run();

 private:
  bool Begin(GuidedTrial& trial);
  Scenario Draw();
  const Scenario* RareParent();
  void LearnSituations(const Scenario& scenario, const SituationCounts& hits);
  void Poll();
  void Read(GuidedTrial& trial);
  void OnEnd(GuidedTrial& trial);
  void Learn(const Scenario& scenario, absl::string_view states);

  const Subject& subject_;
  const HuntOptions& options_;
  const std::function<bool(const HuntResult&)>& progress_;
  const std::function<bool(const SeedReport&, const Scenario&)>& failed_;
  uint64_t next_;
  uint64_t fresh_ = 0;
  Prng prng_;
  std::set<uint64_t> states_;
  std::deque<Scenario> parents_;
  // For each rare situation, a scenario that reached it.
  std::map<size_t, std::shared_ptr<const Scenario>> rare_parents_;
  std::vector<GuidedTrial> trials_;
  bool stopping_ = false;
  HuntResult result_;
};

HuntResult GuidedHunter::Run() {
  const auto start = std::chrono::steady_clock::now();
  bool running = true;
  while (running && !stopping_) {
    running = false;
    for (GuidedTrial& trial : trials_) {
      running = trial.child.running() || Begin(trial) || running;
    }
    if (running) Poll();
    result_.wall_ns = std::chrono::duration_cast<std::chrono::nanoseconds>(
                          std::chrono::steady_clock::now() - start)
                          .count();
    if (!progress_(result_)) stopping_ = true;
  }
  return std::move(result_);
}

bool GuidedHunter::Begin(GuidedTrial& trial) {
  if (next_ > options_.last) return false;
  trial.number = next_++;
  trial.scenario = Draw();
  trial.said.clear();
  trial.child.Start([&](int fd) {
    Child::LimitRun(kSeedSecondsMax);
    StateCoverage coverage;
    const RunResult result = subject_.Run(trial.scenario, &coverage);
    std::string states;
    for (const uint64_t state : coverage.states()) {
      absl::StrAppend(&states, state, " ");
    }
    SeedReport report = MakeReport(trial.number, result);
    report.situations = TakeSituationHits();
    Child::Write(fd, absl::StrCat(states, "\n", Encode(report)));
  });
  return true;
}

Scenario GuidedHunter::Draw() {
  const bool fresh = parents_.empty() || prng_.Chance(1, kFreshOneIn);
  if (fresh) return options_.scenario_of(options_.first + fresh_++);
  const Scenario* rare = prng_.Chance(3, 4) ? RareParent() : nullptr;
  const Scenario& parent =
      rare != nullptr ? *rare : parents_[prng_.Below(parents_.size())];
  // The options and the seed select the features that clients use. Keeping them
  // with new faults and operations reaches the same situation in other ways.
  Scenario sibling = subject_.Draw(prng_.Next(), parent.options);
  sibling.seed = parent.seed;
  return prng_.Chance(1, 2) ? sibling : Vary(parent, sibling, prng_);
}

// Chooses a situation with a probability that is inverse to the number of runs
// that have reached it, and returns its parent. Returns null if there is none.
const Scenario* GuidedHunter::RareParent() {
  const Scenario* chosen = nullptr;
  uint64_t total = 0;
  for (const auto& [situation, parent] : rare_parents_) {
    const uint64_t weight = result_.seeds / result_.situations[situation];
    total += weight;
    if (prng_.Below(total) < weight) chosen = parent.get();
  }
  return chosen;
}

// The latest run replaces earlier ones, so that one unusual world cannot take
// over the hunt.
void GuidedHunter::LearnSituations(const Scenario& scenario,
                                   const SituationCounts& hits) {
  const auto shared = std::make_shared<const Scenario>(scenario);
  for (size_t i = 0; i < hits.size(); ++i) {
    if (hits[i] > 0) rare_parents_[i] = shared;
  }
}

void GuidedHunter::Poll() {
  std::vector<int> pipes;
  pipes.reserve(trials_.size());
  for (const GuidedTrial& trial : trials_) pipes.push_back(trial.child.fd());
  for (const size_t i : WaitForAny(pipes)) {
    if (!stopping_) Read(trials_[i]);
  }
}

void GuidedHunter::Read(GuidedTrial& trial) {
  char buffer[1 << 16];
  const ssize_t size = read(trial.child.fd(), buffer, sizeof(buffer));
  if (size > 0) {
    trial.said.append(buffer, static_cast<size_t>(size));
  } else {
    OnEnd(trial);
  }
}

void GuidedHunter::OnEnd(GuidedTrial& trial) {
  SeedReport report;
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(trial.said, absl::MaxSplits('\n', 1));
  if (parts.second.empty()) {
    if (trial.child.Reap(report)) report = RunInChild(subject_, trial.scenario);
    report.seed = trial.number;
  } else {
    trial.child.Kill();  // The report is complete.
    report = DecodeReport(absl::StripSuffix(parts.second, "\n"));
    Learn(trial.scenario, parts.first);
    LearnSituations(trial.scenario, report.situations);
  }
  Add(report, &result_);
  result_.states = states_.size();
  if (report.outcome == Outcome::kPassed) return;
  trial.scenario.violates = CauseOf(report);
  if (!failed_(report, trial.scenario) || !options_.keep_going) {
    stopping_ = true;
  }
}

void GuidedHunter::Learn(const Scenario& scenario, absl::string_view states) {
  const size_t before = states_.size();
  for (const absl::string_view text :
       absl::StrSplit(states, ' ', absl::SkipEmpty())) {
    uint64_t state = 0;
    JACO_CHECK(absl::SimpleAtoi(text, &state));
    states_.insert(state);
  }
  if (states_.size() == before) return;
  parents_.push_back(scenario);
  if (parents_.size() > kParentsMax) parents_.pop_front();
}

}  // namespace

HuntResult GuidedHunt(
    const Subject& subject, const HuntOptions& options,
    const std::function<bool(const HuntResult&)>& progress,
    const std::function<bool(const SeedReport&, const Scenario&)>& failed) {
  return GuidedHunter(subject, options, progress, failed).Run();
}

}  // namespace jaco::sim
