#include "jaco/ops/overview/region_problems.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::server {
namespace {

using ::testing::ContainsRegex;

class RegionProblemsTest : public ::testing::Test {
 protected:
  using State = regions::RegionView::State;

  RegionProblemsTest() {
    Add("east", State::kLocal);
    AddServer("a", "east");
  }
  regions::RegionView& Add(const std::string& name, State state) {
    regions::RegionView& view = facts_.views.emplace_back();
    view.region.set_name(name);
    view.region.set_key(absl::StrCat("key", facts_.views.size()));
    view.state = state;
    view.status.set_leader(1);
    view.status.set_authority("east");
    return view;
  }
  void AddServer(const std::string& name, const std::string& region,
                 const std::string& authority = "") {
    members_.push_back(
        {.node = {.hostname = name},
         .vitals = ServerStats{.region = region, .authority = authority}});
  }
  std::string Findings() const {
    std::string text;
    for (const Problem& one : RegionProblems(facts_, members_)) {
      absl::StrAppend(&text, SeverityName(one.severity), " ", one.code, ": ",
                      one.what, "\n");
    }
    return text;
  }

  FederationFacts facts_;
  std::vector<MemberView> members_;
};

TEST_F(RegionProblemsTest, WarnsAboutRegionsThatDoNotWork) {
  Add("north", State::kAlive);
  Add("new", State::kUnknown).status.Clear();
  EXPECT_EQ(Findings(), "");
  Add("south", State::kAlive).status.set_leader(0);
  Add("west", State::kUnreachable).error = "refused";
  EXPECT_EQ(Findings(),
            "warning region_no_leader: region south has no leader\n"
            "warning region_unreachable: region west does not respond: "
            "refused\n");
}

TEST_F(RegionProblemsTest, NamesTheKeysOfRegionsWithOneName) {
  Add("west", State::kAlive);
  Add("west", State::kAlive);
  EXPECT_THAT(Findings(),
              ContainsRegex("^warning region_name_conflict.*west.*key2, key3"));
}

TEST_F(RegionProblemsTest, IndependentRegionsAreOnlyANote) {
  Add("west", State::kAlive).status.set_authority("west");
  EXPECT_THAT(Findings(), ContainsRegex("^note region_authority"));
  Add("south", State::kAlive);
  EXPECT_THAT(Findings(),
              ContainsRegex("^warning region_authority.*east according to "
                            "east, south; west according to west"));
}

TEST_F(RegionProblemsTest, SaysThatTheRegionMustJoinAgain) {
  facts_.exit = FederationFacts::Exit::kRestored;
  EXPECT_THAT(Findings(), ContainsRegex("^warning region_restored"));
  facts_.exit = FederationFacts::Exit::kLeft;
  EXPECT_THAT(Findings(), ContainsRegex("^note region_removed"));
  facts_.views[0].status.set_authority("west");
  EXPECT_THAT(Findings(), ContainsRegex("^warning region_removed"));
}

TEST_F(RegionProblemsTest, ComparesTheSettingsOfTheServers) {
  AddServer("b", "east", "east");
  EXPECT_EQ(Findings(), "");
  AddServer("c", "");
  EXPECT_THAT(Findings(), ContainsRegex("setting: none on c; east on a, b\n$"));
  facts_.federated_name = "east";
  EXPECT_THAT(Findings(), ContainsRegex("as east, .* is none on c\n$"));
  AddServer("d", "east", "west");
  EXPECT_THAT(Findings(), ContainsRegex("authoritative_region.*west on d\n$"));
}

}  // namespace
}  // namespace jaco::server
