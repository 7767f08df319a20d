#include "jaco/sim/process/linearizability.h"

#include <gtest/gtest.h>

#include <set>

#include "jaco/base/prng.h"
#include "jaco/sim/process/register_model.h"

namespace jaco::sim {
namespace {

using RegisterKind = RegisterModel::Kind;

struct TimedOperation {
  RegisterModel::Input input;
  std::optional<RegisterModel::Output> output;
  int invoked = 0;
  int returned = 0;
};

// Tries every order of every subset that includes the completed operations.
bool HasOrderByBruteForce(const std::vector<TimedOperation>& left,
                          RegisterModel::State state = {}) {
  std::optional<int> deadline;
  for (const TimedOperation& operation : left) {
    if (!operation.output.has_value()) continue;
    deadline =
        std::min(operation.returned, deadline.value_or(operation.returned));
  }
  if (!deadline.has_value()) return true;
  for (size_t i = 0; i < left.size(); ++i) {
    RegisterModel::State next = state;
    if (left[i].invoked > *deadline ||
        !RegisterModel::Step(next, left[i].input, left[i].output)) {
      continue;
    }
    std::vector<TimedOperation> rest = left;
    rest.erase(rest.begin() + static_cast<ptrdiff_t>(i));
    if (HasOrderByBruteForce(rest, next)) return true;
  }
  return false;
}

// Records a random history. An operation's track is its index.
std::vector<TimedOperation> RecordRandomHistory(
    Prng& prng, LinearizabilityChecker<RegisterModel>& checker) {
  const auto value = [&prng] {
    return static_cast<int64_t>(prng.Below(3)) - 1;
  };
  std::vector<TimedOperation> history;
  for (int time = 0; time < 18; ++time) {
    if (history.empty() || (history.size() < 7 && prng.Chance(1, 2))) {
      const RegisterModel::Input input{
          time == 0 ? RegisterKind::kWrite
                    : static_cast<RegisterKind>(prng.Below(3)),
          value(), value()};
      checker.Invoke(absl::StrCat(history.size()), Instant(), input);
      history.push_back({.input = input, .invoked = time});
      continue;
    }
    const size_t id = prng.Below(history.size());
    TimedOperation& operation = history[id];
    if (operation.output.has_value()) continue;
    operation.output = {RegisterModel::Result::kOk, value()};
    if (operation.input.kind == RegisterKind::kCas && prng.Chance(1, 2)) {
      operation.output->result = RegisterModel::Result::kMismatch;
    }
    if (operation.input.kind != RegisterKind::kWrite && prng.Chance(1, 8)) {
      operation.output->result = RegisterModel::Result::kNotFound;
    }
    operation.returned = time;
    checker.Return(id, Instant(), *operation.output);
  }
  return history;
}

template <typename Model>
Violation ViolationOf(const LinearizabilityChecker<Model>& checker) {
  Findings findings;
  checker.Check(findings);
  return findings.first().value_or(Violation());
}

TEST(LinearizabilityTest, VerdictAndEvidenceAgreeWithBruteForce) {
  int failures = 0;
  for (uint64_t seed = 0; seed < 1000; ++seed) {
    Prng prng(seed);
    LinearizabilityChecker<RegisterModel> checker;
    std::vector<TimedOperation> history = RecordRandomHistory(prng, checker);
    const Violation violation = ViolationOf(checker);
    ASSERT_EQ(violation.invariant,
              HasOrderByBruteForce(history) ? "" : "linearizability")
        << seed;
    if (violation.invariant.empty()) continue;
    ++failures;
    std::set<size_t> named;
    for (const Evidence& item : violation.evidence) {
      named.insert(std::stoul(item.track));
    }
    for (size_t i = 0; i < history.size(); ++i) {
      if (!named.contains(i)) history[i].output.reset();
    }
    ASSERT_FALSE(HasOrderByBruteForce(history)) << seed;
    for (const size_t i : named) {
      std::vector<TimedOperation> fewer = history;
      fewer[i].output.reset();
      ASSERT_TRUE(HasOrderByBruteForce(fewer)) << seed;
    }
  }
  EXPECT_GT(failures, 200);
  EXPECT_LT(failures, 800);
}

TEST(LinearizabilityTest, FindsAStaleReadAmongManyLostWrites) {
  LinearizabilityChecker<RegisterModel> checker;
  const Instant now;
  for (int64_t i = 1; i <= 500; ++i) {
    checker.Invoke("a", now, {RegisterKind::kWrite, 1000 + i});
    checker.Return(checker.Invoke("b", now, {RegisterKind::kWrite, i}), now,
                   {});
    checker.Return(checker.Invoke("c", now, {}), now,
                   {.value = i == 400 ? 399 : i});
  }
  EXPECT_EQ(ViolationOf(checker).detail,
            "no sequential order explains 3 responses; b: write 399 -> ok; b: "
            "write 400 -> ok; c: read -> 399");
}

// Reads that wait for an election or a disk all overlap.
TEST(LinearizabilityTest, DoesNotPermuteConcurrentReads) {
  constexpr size_t kReads = 40;
  for (const int64_t last : {1, 3}) {
    LinearizabilityChecker<RegisterModel> checker({}, /*steps_max=*/2000);
    const Instant now;
    for (size_t i = 0; i < kReads; ++i) checker.Invoke("a", now, {});
    const size_t one = checker.Invoke("b", now, {RegisterKind::kWrite, 1});
    const size_t two = checker.Invoke("c", now, {RegisterKind::kWrite, 2});
    checker.Return(one, now, {});
    checker.Return(two, now, {});
    for (size_t i = 0; i < kReads; ++i) checker.Return(i, now, {.value = 2});
    checker.Return(checker.Invoke("d", now, {}), now, {.value = last});
    EXPECT_EQ(ViolationOf(checker).invariant,
              last == 1 ? "" : "linearizability");
  }
}

// Records a correct register with unique values. Each operation is invoked,
// applied and answered at random times, and some responses are lost.
void RecordBusyRegister(Prng& prng, size_t clients,
                        LinearizabilityChecker<RegisterModel>& checker) {
  using Result = RegisterModel::Result;
  struct Client {
    std::optional<size_t> id;
    RegisterModel::Input input;
    std::optional<RegisterModel::Output> output;
  };
  std::vector<Client> all(clients);
  RegisterModel::State state;
  for (int64_t time = 1; time <= 1500; ++time) {
    Client& client = all[prng.Below(clients)];
    if (!client.id.has_value()) {
      client.input = {static_cast<RegisterKind>(prng.Below(3)), time,
                      state.value_or(0)};
      client.id = checker.Invoke("a", Instant(), client.input);
    } else if (!client.output.has_value()) {
      for (const Result result :
           {Result::kOk, Result::kNotFound, Result::kMismatch}) {
        client.output = {result, state.value_or(0)};
        if (RegisterModel::Step(state, client.input, client.output)) break;
      }
    } else {
      if (prng.Chance(9, 10))
        checker.Return(*client.id, Instant(), *client.output);
      client = {};
    }
  }
}

TEST(LinearizabilityTest, AcceptsManyClientsWithUniqueValues) {
  for (size_t clients = 10; clients <= 40; clients += 10) {
    Prng prng(clients);
    LinearizabilityChecker<RegisterModel> checker;
    RecordBusyRegister(prng, clients, checker);
    EXPECT_EQ(ViolationOf(checker).detail, "") << clients;
  }
}

TEST(LinearizabilityTest, OnlyLiveWritesOfThePartitionExplainARead) {
  LinearizabilityChecker<RegisterModel> checker;
  const Instant now;
  checker.Invoke("a", now, {RegisterKind::kWrite, 7}, "x");
  const size_t write = checker.Invoke("b", now, {RegisterKind::kWrite, 7}, "y");
  checker.Return(checker.Invoke("c", now, {}, "y"), now, {.value = 7});
  EXPECT_EQ(ViolationOf(checker).invariant, "");
  checker.Discard(write);
  EXPECT_EQ(ViolationOf(checker).detail,
            "y: no sequential order explains 1 response; c: read -> 7");
}

// Appends a letter and returns the whole text. Every order has its own state.
struct TextModel {
  using State = std::string;
  using Input = char;
  using Output = std::string;

  static bool Step(State& text, char letter,
                   const std::optional<Output>& output) {
    text += letter;
    return output.value_or(text) == text;
  }
  static std::string Describe(char letter, const std::optional<Output>&) {
    return {letter};
  }
};

TEST(LinearizabilityTest, ReportsItsLimit) {
  for (const char* result : {"daz", "impossible"}) {
    LinearizabilityChecker<TextModel> checker({}, /*steps_max=*/20'000);
    for (char c = 'a'; c < 'm'; ++c) checker.Invoke("a", Instant(), c);
    checker.Return(checker.Invoke("b", Instant(), 'z'), Instant(), result);
    EXPECT_EQ(ViolationOf(checker).invariant,
              result[0] == 'd' ? "" : "linearizability_unknown");
  }
}

TEST(LinearizabilityTest, ReportsTheCheapestViolationFirst) {
  // Ruling out all orders of six letters takes 3,913 steps, so this limit also
  // requires that the search repeats no work.
  LinearizabilityChecker<TextModel> checker({}, /*steps_max=*/10'000);
  const Instant now;
  for (char c = 'a'; c < 'g'; ++c) checker.Invoke("a", now, c, "x");
  checker.Return(checker.Invoke("b", now, 'z', "x"), now, "wrong");
  EXPECT_EQ(ViolationOf(checker).detail,
            "x: no sequential order explains 1 response; b: z");
  checker.Return(checker.Invoke("c", now, 'z', "y"), now, "wrong");
  EXPECT_EQ(ViolationOf(checker).detail,
            "y: no sequential order explains 1 response; c: z");
}

}  // namespace
}  // namespace jaco::sim
