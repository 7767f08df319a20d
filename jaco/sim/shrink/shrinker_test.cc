#include "jaco/sim/shrink/shrinker.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>

#include "absl/strings/match.h"
#include "jaco/sim/shrink/times.h"

namespace jaco::sim {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Decides each trial's result with a function, sequentially.
class FakeTrials final : public Trials {
 public:
  using Oracle = std::function<std::string(const Scenario&)>;
  explicit FakeTrials(Oracle oracle) : oracle_(std::move(oracle)) {}

  std::vector<Verdict> Run(size_t count, Maker make,
                           absl::string_view wanted) override {
    std::vector<Verdict> verdicts;
    while (verdicts.size() < count && left_ > 0) {
      --left_;
      const auto trial = make(verdicts.size());
      verdicts.emplace_back();
      if (!trial.has_value()) continue;
      verdicts.back() = {oracle_(trial->scenario), 1,
                         trial->scenario.options.fault_time};
      if (verdicts.back().cause == wanted) break;
    }
    return verdicts;
  }
  void StopAfter(uint64_t trials) { left_ = trials; }

 private:
  const Oracle oracle_;
  uint64_t left_ = ~uint64_t{0};
};

Instant At(int64_t ms) { return Instant() + Milliseconds(ms); }

// Returns 300 faults of three kinds and 900 operations of three clients.
Scenario Large() {
  Scenario scenario;
  scenario.seed = 77;
  scenario.options.servers = 5;
  scenario.options.link.loss = 4000;
  scenario.options.keys = true;
  for (int i = 0; i < 300; ++i) {
    constexpr FaultKind kKinds[] = {FaultKind::kCrash, FaultKind::kPause,
                                    FaultKind::kClog};
    scenario.faults.push_back({.at = At(int64_t{100} * i),
                               .kind = kKinds[i % 3],
                               .node = static_cast<NodeNumber>(i % 6),
                               .length = Milliseconds(70),
                               .draw = static_cast<uint64_t>(i)});
  }
  for (int i = 0; i < 900; ++i) {
    scenario.operations.push_back({.at = At(int64_t{33} * i),
                                   .what = i % 5 == 0 ? "issue" : "list",
                                   .client = static_cast<uint32_t>(i % 3),
                                   .draw = static_cast<uint64_t>(i)});
  }
  return scenario;
}

bool HasFault(const Scenario& scenario, uint64_t draw) {
  return std::any_of(scenario.faults.begin(), scenario.faults.end(),
                     [draw](const Fault& fault) { return fault.draw == draw; });
}

bool HasOperation(const Scenario& scenario, uint64_t draw) {
  return std::any_of(
      scenario.operations.begin(), scenario.operations.end(),
      [draw](const Operation& operation) { return operation.draw == draw; });
}

struct Outcome {
  Scenario scenario;
  ShrinkResult shrunk;
  uint64_t trials;
};

Outcome ShrinkLarge(const FakeTrials::Oracle& oracle) {
  FakeTrials trials(oracle);
  Search search(trials, [](const Search&, bool) {});
  EXPECT_TRUE(search.Begin(Large()));
  const ShrinkResult shrunk = Shrink(search);
  EXPECT_EQ(oracle(search.best()), search.cause());
  EXPECT_EQ(shrunk.without.size(),
            search.best().faults.size() + search.best().operations.size());
  return {search.best(), shrunk, search.trials()};
}

TEST(ShrinkerTest, AFaultAndAnOperationStay) {
  const Outcome outcome = ShrinkLarge([](const Scenario& scenario) {
    return HasFault(scenario, 123) && HasOperation(scenario, 456) ? "it" : "";
  });
  ASSERT_EQ(outcome.scenario.faults.size(), 1u);
  ASSERT_EQ(outcome.scenario.operations.size(), 1u);
  EXPECT_EQ(outcome.scenario.faults[0].draw, 123u);
  EXPECT_EQ(outcome.scenario.operations[0].draw, 456u);
  EXPECT_EQ(outcome.scenario.options.servers, 1);
  EXPECT_EQ(outcome.scenario.options.link.loss, 0u);
  EXPECT_FALSE(outcome.scenario.options.keys);
  EXPECT_LE(outcome.scenario.options.fault_time, Milliseconds(3));
  EXPECT_EQ(outcome.scenario.faults[0].length, Duration());
  EXPECT_THAT(outcome.shrunk.without, ElementsAre("", ""));
  EXPECT_TRUE(outcome.shrunk.minimal);
}

TEST(ShrinkerTest, AnyTwoOfThreeStay) {
  const Outcome outcome = ShrinkLarge([](const Scenario& scenario) {
    const int count = int{HasFault(scenario, 7)} +
                      int{HasFault(scenario, 150)} +
                      int{HasOperation(scenario, 800)};
    return count >= 2 ? "it" : count == 1 ? "something else" : "";
  });
  EXPECT_THAT(outcome.shrunk.without,
              ElementsAre("something else", "something else"));
}

TEST(ShrinkerTest, OrderStays) {
  const Outcome outcome = ShrinkLarge([](const Scenario& scenario) {
    const auto& faults = scenario.faults;
    for (size_t i = 0; i < faults.size(); ++i) {
      if (faults[i].kind != FaultKind::kPause) continue;
      for (size_t j = i + 1; j < faults.size(); ++j) {
        if (faults[j].kind == FaultKind::kCrash &&
            faults[j].at > faults[i].at) {
          return "it";
        }
      }
    }
    return "";
  });
  ASSERT_EQ(outcome.scenario.faults.size(), 2u);
  EXPECT_EQ(outcome.scenario.faults[0].kind, FaultKind::kPause);
  EXPECT_EQ(outcome.scenario.faults[1].kind, FaultKind::kCrash);
  EXPECT_TRUE(outcome.scenario.operations.empty());
}

TEST(ShrinkerTest, NodesAreRenumbered) {
  const Outcome outcome = ShrinkLarge([](const Scenario& scenario) {
    // The failure needs at least two nodes and a fault on the last one.
    const auto last = static_cast<NodeNumber>(scenario.options.servers);
    const bool struck =
        std::any_of(scenario.faults.begin(), scenario.faults.end(),
                    [last](const Fault& fault) { return fault.node == last; });
    return last >= 2 && struck ? "it" : "";
  });
  EXPECT_EQ(outcome.scenario.options.servers, 2);
  ASSERT_EQ(outcome.scenario.faults.size(), 1u);
  EXPECT_EQ(outcome.scenario.faults[0].node, 2);
}

TEST(ShrinkerTest, TriesOtherSeeds) {
  const Outcome outcome = ShrinkLarge([](const Scenario& scenario) {
    const bool lucky = scenario.seed % 7 == 0 || scenario.faults.size() > 250;
    return lucky && HasFault(scenario, 5) ? "it" : "";
  });
  EXPECT_EQ(outcome.scenario.faults.size(), 1u);
}

TEST(ShrinkerTest, TheSameInputGivesTheSameScenario) {
  const auto oracle = [](const Scenario& scenario) {
    return HasFault(scenario, 9) || HasOperation(scenario, 10) ? "it" : "";
  };
  EXPECT_EQ(ScenarioText(ShrinkLarge(oracle).scenario),
            ScenarioText(ShrinkLarge(oracle).scenario));
}

TEST(ShrinkerTest, TrialsAreFew) {
  const Outcome outcome = ShrinkLarge([](const Scenario& scenario) {
    for (uint64_t i = 10; i < 300; i += 29) {
      if (!HasFault(scenario, i)) return "";
    }
    return "it";
  });
  EXPECT_EQ(outcome.scenario.faults.size(), 10u);
  EXPECT_LT(outcome.trials, 5000u);
}

TEST(ShrinkerTest, TriesLastEventsInQuickSuccession) {
  const Outcome outcome = ShrinkLarge([](const Scenario& scenario) {
    if (scenario.seed == 77) return "it";
    const auto& done = scenario.operations;
    const bool quick =
        done.size() >= 2 &&
        done.back().at - done[done.size() - 2].at < Milliseconds(5);
    return quick && scenario.seed == 20 ? "it" : "";
  });
  EXPECT_LE(outcome.scenario.operations.size(), 2u);
}

TEST(ShrinkerTest, WhenStoppedTheBestSoFarIsThere) {
  FakeTrials trials([](const Scenario& scenario) {
    return HasFault(scenario, 123) ? "it" : "";
  });
  Search search(trials, [](const Search&, bool) {});
  ASSERT_TRUE(search.Begin(Large()));
  trials.StopAfter(700);
  const ShrinkResult shrunk = Shrink(search);
  EXPECT_FALSE(shrunk.minimal);
  EXPECT_TRUE(search.stopped());
  EXPECT_TRUE(HasFault(search.best(), 123));
  EXPECT_LT(search.best().faults.size(), 300u);
}

TEST(ShrinkerTest, ARunThatPassesDoesNotBegin) {
  FakeTrials trials([](const Scenario&) { return ""; });
  Search search(trials, [](const Search&, bool) {});
  EXPECT_FALSE(search.Begin(Large()));
  EXPECT_FALSE(search.stopped());
}

TEST(ShrinkerTest, RejectsDifferentViolation) {
  FakeTrials trials([](const Scenario&) { return "repair: of a log"; });
  Search search(trials, [](const Search&, bool) {});
  Scenario scenario = Large();
  for (const char* other : {"durability", "rep", "repair: of"}) {
    scenario.violates = other;
    EXPECT_FALSE(search.Begin(scenario)) << other;
    EXPECT_EQ(search.cause(), "repair: of a log");
  }
  for (const char* same : {"", "repair", "repair: of a log"}) {
    scenario.violates = same;
    EXPECT_TRUE(search.Begin(scenario)) << same;
  }
}

TEST(ShrinkerTest, TheTextReportsWhyEachEventIsThere) {
  Scenario scenario;
  scenario.faults.resize(1);
  scenario.operations.push_back({.what = "issue"});
  const std::string text =
      AnnotatedText(scenario, {.without = {"", "lease"}, .minimal = true});
  EXPECT_THAT(text, HasSubstr("}  # without it: passes\n"));
  EXPECT_THAT(text, HasSubstr("}  # without it: fails otherwise: lease\n"));
  const auto read = ParseScenario(text);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->faults, scenario.faults);
  EXPECT_EQ(read->operations, scenario.operations);
}

// Fails at event 10,000, three seconds into a thirty-second run.
class EarlyFailure final : public Trials {
 public:
  std::vector<Verdict> Run(size_t, Maker make, absl::string_view) override {
    return {{make(0)->last_event < 10'000 ? "" : "early", 10'000, Seconds(3)}};
  }
};

TEST(ShrinkerTest, DropsEventsAfterFailureInOneTrial) {
  EarlyFailure trials;
  Search search(trials, [](const Search&, bool) {});
  ASSERT_TRUE(search.Begin(Large()));
  CutTail(search);
  EXPECT_EQ(search.best().faults.size(), 31u);
}

}  // namespace
}  // namespace jaco::sim
