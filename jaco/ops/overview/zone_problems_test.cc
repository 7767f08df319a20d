#include "jaco/ops/overview/zone_problems.h"

#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::server {
namespace {

// Each letter is a member's zone, in upper case for a voter.
ClusterView ViewOfZones(absl::string_view zones) {
  ClusterView view;
  for (const char zone : zones) {
    view.members.push_back(
        {.node = {.hostname = absl::StrCat("n", view.members.size() + 1),
                  .zone = std::string(1, absl::ascii_tolower(zone))},
         .voter = absl::ascii_isupper(zone),
         .health = ServerHealth{.alive = true}});
  }
  return view;
}

std::vector<std::string> ZoneLines(const ClusterView& view) {
  std::vector<Problem> problems;
  AddZoneProblems(view, problems);
  std::vector<std::string> lines;
  lines.reserve(problems.size());
  for (const Problem& one : problems) {
    lines.push_back(absl::StrCat(SeverityName(one.severity), " ", one.code,
                                 ": ", one.what, "; ", one.next));
  }
  return lines;
}

template <typename... Patterns>
auto LinesMatch(Patterns... patterns) {
  return ::testing::ElementsAre(::testing::ContainsRegex(patterns)...);
}

TEST(ZoneProblemsTest, NamesTheZonesThatMayBeLost) {
  EXPECT_THAT(ZoneLines(ViewOfZones("AaaBC")),
              LinesMatch("note zones: .*: a, b, c;"));
  EXPECT_THAT(
      ZoneLines(ViewOfZones("AAB")),
      LinesMatch("warning zone_loss: .*zone a: 1 of 3 voters.*three zones",
                 "note zones: .*: b;"));
  EXPECT_THAT(ZoneLines(ViewOfZones("AAA")), LinesMatch("note zone_loss"));
}

TEST(ZoneProblemsTest, CountsVotersThatAreDown) {
  ClusterView view = ViewOfZones("AABBC");
  view.members[0].health = ServerHealth{.alive = false};
  EXPECT_THAT(ZoneLines(view), LinesMatch("zone b: 2 of 5 voters.*bring back",
                                          "note zones: .*: a, c;"));
}

TEST(ZoneProblemsTest, CountsAllMembersWithMemberQuorum) {
  ClusterView view = ViewOfZones("AaaBC");
  view.member_quorum = true;
  EXPECT_THAT(ZoneLines(view),
              LinesMatch("zone a: 2 of 5 members.*member_quorum",
                         "note zones: .*: b, c;"));
}

TEST(ZoneProblemsTest, PromisesNothingIfAServerHasNoZone) {
  ClusterView view = ViewOfZones("ABC");
  view.members[2].node.zone.clear();
  EXPECT_THAT(ZoneLines(view), LinesMatch("warning zone_missing: .*: n3;"));
  view.members[0].node.zone.clear();
  view.members[1].node.zone.clear();
  EXPECT_THAT(ZoneLines(view), ::testing::IsEmpty());
  view.members[0].node.non_voter = true;
  EXPECT_THAT(ZoneLines(view), LinesMatch("warning nonvoter_votes: n1 "));
}

TEST(ZoneProblemsTest, ReportsSettingsThatWaitForAnUpgrade) {
  EXPECT_FALSE(PendingZoneProblem("n1", "", false).has_value());
  EXPECT_EQ(PendingZoneProblem("n1", "a", true).value_or(Problem()).what,
            "autopilot ignores zone a and non_voting_server of n1 until all "
            "servers support zones");
}

}  // namespace
}  // namespace jaco::server
