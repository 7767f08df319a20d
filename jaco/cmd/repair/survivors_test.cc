#include "jaco/cmd/repair/survivors.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/server/node/peers_json.h"

namespace jaco::cmd {
namespace {

using Part = Recovery::Part;
using ::testing::HasSubstr;
using ::testing::Not;

// Describes a log: the term and index of the first entry of each term, the last
// index, and the commit index.
struct Log {
  std::vector<std::pair<int, int>> terms;
  int last;
  int committed = 0;
  int start = 0;
};

std::string IdJson(int term, int index) {
  return absl::StrCat("{\"term\":", term, ",\"index\":", index, "}");
}

int TermAt(const Log& log, int index) {
  int found = 0;
  for (const auto& [term, first] : log.terms) {
    if (first <= index) found = term;
  }
  return found;
}

// Returns the `raft info` output of node `number` in a cluster of five voters.
std::string OutputOf(int number, const Log& log, const std::string& damage = "",
                     const std::string& cluster = "c-1") {
  std::vector<std::string> members, terms;
  for (int i = 1; i <= 5; ++i) {
    members.push_back(absl::StrCat("{\"id\":\"", i, "\",\"name\":\"n", i,
                                   "\",\"address\":\"10.0.0.", i,
                                   ":7001\",\"voter\":true}"));
  }
  for (const auto& [term, index] : log.terms) {
    terms.push_back(IdJson(term, index));
  }
  return absl::StrCat(
      "{\"node\":{\"id\":\"", number, "\",\"name\":\"n", number,
      "\"},\"cluster\":{\"id\":\"", cluster, "\"},\"log\":{\"compacted_to\":",
      IdJson(log.start > 0 ? 1 : 0, log.start),
      ",\"last\":", IdJson(TermAt(log, log.last), log.last), ",\"terms\":[",
      absl::StrJoin(terms, ","),
      "]},\"committed\":", IdJson(TermAt(log, log.committed), log.committed),
      ",\"configuration\":{\"index\":1,\"members\":[",
      absl::StrJoin(members, ","), "]},\"damage\":[",
      damage.empty() ? "" : absl::StrCat("\"", damage, "\""), "]}");
}

std::vector<Survivor> Parse(const std::vector<std::string>& outputs) {
  std::vector<Survivor> survivors;
  for (const std::string& output : outputs) {
    auto survivor =
        ParseSurvivor(absl::StrCat("file-", survivors.size() + 1), output);
    EXPECT_TRUE(survivor.ok()) << survivor.status();
    if (survivor.ok()) survivors.push_back(*std::move(survivor));
  }
  return survivors;
}

// Returns a summary of the plan, such as "n2 votes, n1 catches up", or the
// error message.
std::string Plan(const std::vector<std::string>& outputs) {
  const std::vector<Survivor> survivors = Parse(outputs);
  const auto recovery = PlanRecovery(survivors);
  if (!recovery.ok()) return std::string(recovery.status().message());
  const auto peers = net::DecodePeersJson(recovery->peers_json);
  EXPECT_TRUE(peers.ok()) << peers.status() << recovery->peers_json;
  std::vector<std::string> parts;
  size_t listed = 0;
  for (const Recovery::Row& row : recovery->rows) {
    const bool out = row.part == Part::kMustBeWiped;
    parts.push_back(absl::StrCat(row.survivor->name, out ? " is wiped"
                                                     : row.part == Part::kVotes
                                                         ? " votes"
                                                         : " catches up"));
    if (out) continue;
    EXPECT_EQ(peers->at(listed).id, row.survivor->id);
    EXPECT_EQ(peers->at(listed).address,
              absl::StrCat("10.0.0.", row.survivor->id, ":7001"));
    EXPECT_EQ(peers->at(listed).non_voter, row.part != Part::kVotes);
    ++listed;
  }
  EXPECT_EQ(peers->size(), listed);
  return absl::StrJoin(parts, ", ");
}

// The first server was partitioned and kept appending entries that were never
// committed. The second has the entries that were acknowledged since then.
TEST(SurvivorsTest, TheLaterTermWinsNotTheLongerLog) {
  const std::string longest = OutputOf(1, {{{1, 1}, {2, 5}}, 90, 6});
  const std::string latest = OutputOf(2, {{{1, 1}, {2, 5}, {3, 8}}, 12, 9});
  EXPECT_EQ(Plan({longest, latest}), "n2 votes, n1 catches up");
  EXPECT_EQ(Plan({latest, longest}), "n2 votes, n1 catches up");
}

TEST(SurvivorsTest, WithinATermTheLongerLogWins) {
  EXPECT_EQ(Plan({OutputOf(1, {{{1, 1}, {2, 5}}, 10}),
                  OutputOf(2, {{{1, 1}, {2, 5}}, 12}),
                  OutputOf(3, {{{1, 1}, {2, 5}}, 12})}),
            "n2 votes, n3 votes, n1 catches up");
}

// The time to compare logs does not depend on the number of entries.
TEST(SurvivorsTest, LongLogsAreCompared) {
  constexpr int kLast = 2'000'000'000;
  EXPECT_EQ(Plan({OutputOf(1, {{{1, 1}, {2, 5}}, kLast}),
                  OutputOf(2, {{{1, 1}, {2, 5}, {3, kLast}}, kLast})}),
            "n2 votes, n1 catches up");
}

TEST(SurvivorsTest, CompactedLogsAreCompared) {
  EXPECT_EQ(Plan({OutputOf(1, {{{2, 51}}, 70, 60, 50}),
                  OutputOf(2, {{{1, 1}, {2, 20}}, 66, 64})}),
            "n1 votes, n2 catches up");
}

// A server with corrupt files does not vote, because it may have lost entries
// that it acknowledged.
TEST(SurvivorsTest, ACorruptServerDoesNotVote) {
  const Log log{{{1, 1}}, 9};
  EXPECT_EQ(Plan({OutputOf(1, {{{1, 1}, {4, 3}}, 20}, "x.log is corrupt"),
                  OutputOf(2, log)}),
            "n2 votes, n1 catches up");
  EXPECT_THAT(Plan({OutputOf(1, log, "x.log is corrupt")}),
              HasSubstr("jaco restore"));
}

TEST(SurvivorsTest, ReportsLostCommittedEntries) {
  EXPECT_EQ(Plan({OutputOf(1, {{{1, 1}, {2, 5}}, 90, 80}),
                  OutputOf(2, {{{1, 1}, {3, 5}}, 12, 9})}),
            "n2 votes, n1 is wiped");
  // These logs violate log matching, which cannot happen without outside
  // intervention.
  EXPECT_EQ(Plan({OutputOf(1, {{{1, 1}, {2, 5}, {4, 8}}, 10}),
                  OutputOf(2, {{{1, 1}, {3, 5}, {4, 8}}, 12})}),
            "n2 votes, n1 is wiped");
}

TEST(SurvivorsTest, OutputsHaveToBelongTogether) {
  const Log log{{{1, 1}}, 9};
  EXPECT_EQ(Plan({OutputOf(1, log), OutputOf(2, log, "", "c-2")}),
            "file-2 is from cluster c-2, file-1 from cluster c-1");
  EXPECT_THAT(Plan({OutputOf(1, log), OutputOf(2, log), OutputOf(1, log)}),
              HasSubstr("file-1 and file-3 are both from n1"));
}

TEST(SurvivorsTest, WhatIsMissingIsNamed) {
  const auto refusal = [](const std::string& text) {
    const auto survivor = ParseSurvivor("a.json", text);
    EXPECT_EQ(CodeOf(survivor.status()), ErrorCode::kValidationFailed);
    return std::string(survivor.status().message());
  };
  EXPECT_THAT(refusal("Node: id 1"), HasSubstr("a.json is not JSON"));
  EXPECT_THAT(refusal(""), HasSubstr("a.json is not JSON"));
  const std::string whole = OutputOf(1, {{{1, 1}}, 9});
  for (const std::string field : {"cluster", "last", "terms", "committed",
                                  "members", "damage", "voter", "address"}) {
    const std::string text = absl::StrReplaceAll(
        whole, {{absl::StrCat("\"", field, "\""), "\"other\""}});
    EXPECT_THAT(refusal(text), HasSubstr(absl::StrCat(field))) << field;
  }
}

TEST(SurvivorsTest, OutputsMayBeSavedByOtherShells) {
  const std::string output = OutputOf(1, {{{1, 1}}, 9});
  std::string utf16 = "\xff\xfe";
  for (const char c : output) utf16 += {c, '\0'};
  EXPECT_EQ(Plan({utf16}), "n1 votes");
  EXPECT_EQ(Plan({absl::StrCat("\xef\xbb\xbf", output, "\r\n")}), "n1 votes");
}

TEST(SurvivorsTest, TheRestOfTheClusterIsNamed) {
  const Log log{{{1, 1}}, 9};
  std::vector<Survivor> survivors = Parse({OutputOf(1, log), OutputOf(2, log)});
  auto recovery = PlanRecovery(survivors);
  ASSERT_TRUE(recovery.ok());
  EXPECT_FALSE(recovery->has_quorum);
  std::string text = FormatRecovery(*recovery);
  for (const char* missing : {"n3 @ 10.0.0.3:7001", "n4", "n5"}) {
    EXPECT_THAT(text, HasSubstr(absl::StrCat("No output from ", missing)));
  }
  EXPECT_THAT(text, HasSubstr(recovery->peers_json));
  survivors = Parse({OutputOf(1, log), OutputOf(2, log), OutputOf(3, log)});
  recovery = PlanRecovery(survivors);
  ASSERT_TRUE(recovery.ok());
  EXPECT_TRUE(recovery->has_quorum);
  text = FormatRecovery(*recovery);
  EXPECT_THAT(text, HasSubstr("can elect a leader as they are"));
  EXPECT_THAT(text, Not(HasSubstr("Write this")));
}

}  // namespace
}  // namespace jaco::cmd
