#include "jaco/cmd/sim/system/history/client_history.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::sim {
namespace {

using ::testing::HasSubstr;

// Each line is "PROCESS TYPE", then "F" for an invocation, then a value and
// more fields. Lines are a millisecond apart.
struct TestHistory {
  TestHistory(absl::string_view checker, const std::vector<std::string>& lines)
      : history(checker, {"server", "client"}, trace, findings) {
    Instant now;
    for (const std::string& text : lines) {
      const bool invokes = text.substr(2, 6) == "invoke";
      std::vector<std::string> words =
          absl::StrSplit(text, absl::MaxSplits(' ', invokes ? 3 : 2));
      if (!invokes) words.insert(words.begin() + 2, "f");
      if (words.size() == 3) words.emplace_back("null");
      const auto line = ParseClientLine(
          absl::StrCat(R"({"process":)", words[0], R"(,"type":")", words[1],
                       R"(","f":")", words[2], R"(","value":)", words[3], "}"));
      now = now + Milliseconds(1);
      status.Update(line.ok() ? history.Add(2, *line, now) : line.status());
    }
    history.CheckFinal();
  }

  Trace trace{nullptr};
  Findings findings;
  ClientHistory history;
  absl::Status status;
};

// Returns the violation or the error, or an empty string.
std::string VerdictOn(absl::string_view checker,
                      const std::vector<std::string>& lines) {
  const TestHistory test(checker, lines);
  if (!test.status.ok()) return std::string(test.status.message());
  return test.findings.first().value_or(Violation()).invariant;
}

TEST(ClientHistoryTest, Register) {
  const auto read_after = [](const char* outcome, const char* value) {
    return VerdictOn("register",
                     {"0 invoke write 1", "0 ok", "0 invoke cas [1,2]", outcome,
                      "1 invoke read", absl::StrCat("1 ok ", value)});
  };
  EXPECT_EQ(read_after("0 ok", "2"), "");
  EXPECT_EQ(read_after("0 ok", "1"), "linearizability");
  EXPECT_EQ(read_after("0 ok", "null"), "linearizability");
  EXPECT_EQ(read_after("0 fail", "2"), "linearizability");
  EXPECT_EQ(read_after("0 info", "1"), "");
  EXPECT_EQ(read_after("0 info", "2"), "");
  EXPECT_EQ(VerdictOn("register", {R"(0 invoke write 1,"key":"a")", "0 ok",
                                   R"(0 invoke read null,"key":"b")", "0 ok"}),
            "");
}

TEST(ClientHistoryTest, Set) {
  const auto read_after = [](const char* outcome, const char* value) {
    return VerdictOn("set", {"0 invoke add 1", outcome, "1 invoke read",
                             absl::StrCat("1 ok ", value)});
  };
  EXPECT_EQ(read_after("0 ok", "[1]"), "");
  EXPECT_EQ(read_after("0 ok", "[]"), "set_missing");
  EXPECT_EQ(read_after("0 ok", "[1,2]"), "set_unexpected");
  EXPECT_EQ(read_after("0 fail", "[1]"), "set_unexpected");
  EXPECT_EQ(read_after("0 info", "[1]"), "");
  EXPECT_EQ(read_after("0 info", "[]"), "");
  EXPECT_EQ(VerdictOn("set", {R"(0 invoke add {"a":1,"b":2})", "0 ok",
                              "0 invoke read", R"(0 ok [{"b":2,"a":1}])"}),
            "");
  // An addition that is acknowledged during a read need not be in it.
  EXPECT_EQ(
      VerdictOn("set", {"1 invoke read", "0 invoke add 1", "0 ok", "1 ok []"}),
      "");
  EXPECT_EQ(VerdictOn("set", {"0 invoke add 1", "1 invoke read", "1 ok [1]",
                              "1 invoke read", "1 ok []"}),
            "set_missing");
  EXPECT_EQ(VerdictOn("set", {"0 invoke add 1", "1 invoke read", "1 ok [1]",
                              "0 fail"}),
            "set_unexpected");
}

TEST(ClientHistoryTest, Counter) {
  const auto read = [](int value) {
    return VerdictOn("counter",
                     {"0 invoke add 5", "0 ok", "0 invoke add 100", "0 fail",
                      "0 invoke add -1", "0 info", "1 invoke read",
                      "0 invoke add 2", "0 ok", absl::StrCat("1 ok ", value)});
  };
  EXPECT_EQ(read(3), "counter_bounds");
  EXPECT_EQ(read(4), "");
  EXPECT_EQ(read(7), "");
  EXPECT_EQ(read(8), "counter_bounds");
  EXPECT_EQ(VerdictOn("counter",
                      {"0 invoke add 1", "1 invoke read", "1 ok 1", "0 fail"}),
            "counter_bounds");
}

TEST(ClientHistoryTest, Lock) {
  EXPECT_EQ(VerdictOn("lock",
                      {"0 invoke acquire", "0 ok", "1 invoke acquire", "1 ok"}),
            "lock_exclusion");
  EXPECT_EQ(VerdictOn("lock", {"0 invoke acquire", "0 ok 1", "1 invoke acquire",
                               "0 invoke release", "1 ok 2"}),
            "");
  EXPECT_EQ(VerdictOn("lock", {"0 invoke acquire", "0 ok 2", "0 invoke release",
                               "1 invoke acquire", "1 ok 2"}),
            "lock_token");
  EXPECT_EQ(VerdictOn("lock", {"0 invoke acquire", "1 invoke acquire", "0 ok 5",
                               "0 invoke release", "1 ok 5"}),
            "lock_token");
  const auto after_lease = [](int milliseconds) {
    return VerdictOn(
        "lock",
        {absl::StrCat(R"(0 invoke acquire null,"lease_ms":)", milliseconds),
         "0 ok", "1 invoke acquire", "1 ok"});
  };
  EXPECT_EQ(after_lease(3), "");
  EXPECT_EQ(after_lease(4), "lock_exclusion");
}

TEST(ClientHistoryTest, OnlyAReadAfterTheFaultsIsEvidence) {
  TestHistory test("set", {"0 invoke read", "0 ok []"});
  test.history.RequireEvidence();
  EXPECT_FALSE(test.findings.first().has_value());
  test.history.OnHealed();
  test.history.RequireEvidence();
  EXPECT_EQ(test.findings.first().value_or(Violation()).invariant,
            "nothing_checked");
}

TEST(ClientHistoryTest, EvidenceNeedsAWriteAndAReadOfItsKey) {
  TestHistory deaf("set",
                   {"0 invoke add 1", "0 info", "0 invoke read", "0 ok []"});
  deaf.history.RequireEvidence();
  EXPECT_FALSE(deaf.history.goals().at("a write succeeds"));
  TestHistory other("set", {R"(0 invoke add 1,"key":"a")", "0 ok",
                            "0 invoke read", "0 ok []"});
  other.history.RequireEvidence();
  EXPECT_TRUE(other.history.goals().at("a write succeeds"));
  EXPECT_EQ(other.findings.first().value_or(Violation()).invariant,
            "nothing_checked");
}

TEST(ClientHistoryTest, AComparisonMustNotMissItsValue) {
  for (const char* old : {"1", "2"}) {
    EXPECT_EQ(VerdictOn("register", {"0 invoke write 1", "0 ok",
                                     absl::StrCat("0 invoke cas [", old, ",3]"),
                                     "0 ok false"}),
              old[0] == '1' ? "linearizability" : "");
  }
}

TEST(ClientHistoryTest, InvalidLinesAreExplained) {
  EXPECT_THAT(VerdictOn("set", {"0 ok"}), HasSubstr("has not invoked"));
  EXPECT_THAT(VerdictOn("set", {"0 invoke read", "0 invoke read"}),
              HasSubstr("has not completed"));
  EXPECT_THAT(VerdictOn("set", {"0 invoke write 1"}), HasSubstr("a set has"));
  EXPECT_THAT(VerdictOn("set", {"0 invoke read", "0 ok 1"}),
              HasSubstr("array"));
  EXPECT_THAT(VerdictOn("register", {R"(0 invoke write "a")"}),
              HasSubstr("integer"));
  EXPECT_THAT(VerdictOn("set", {"0 OK"}), HasSubstr("invoke, ok, fail"));
}

TEST(ClientHistoryTest, ExportsEdnForElle) {
  const TestHistory test(
      "none", {R"(7 invoke txn [["append",1,2],["r","x\"",null]])", "7 info",
               R"(7 invoke read null,"key":3)", "7 ok [4]"});
  EXPECT_EQ(
      test.history.ToEdn(),
      R"({:index 0, :time 1000000, :type :invoke, :process 0, :f :txn, :value [[:append 1 2] [:r "x\"" nil]]}
{:index 1, :time 2000000, :type :info, :process 0, :f :txn, :value [[:append 1 2] [:r "x\"" nil]]}
{:index 2, :time 3000000, :type :invoke, :process 1, :f :read, :value [3 nil]}
{:index 3, :time 4000000, :type :ok, :process 1, :f :read, :value [3 [4]]}
)");
}

}  // namespace
}  // namespace jaco::sim
