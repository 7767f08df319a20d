#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/ops/overview/overview.h"
#include "jaco/server/permissions.h"

namespace jaco::server {
namespace {

// Returns the problems of three healthy servers after `change` is applied.
std::string After(const std::function<void(ClusterView&)>& change) {
  ClusterView view{.time = absl::FromUnixSeconds(1'800'000'000),
                   .status = {.lifecycle = Lifecycle::kMember, .leader = "a"}};
  for (const char* name : {"a", "b", "c"}) {
    view.members.push_back(
        {.node = {.hostname = name},
         .voter = true,
         .health = ServerHealth{.alive = true, .healthy = true},
         .vitals = ServerStats{.disk_bytes = 10'000'000'000,
                               .disk_free_bytes = 5'000'000'000}});
  }
  change(view);
  std::string text;
  for (const Problem& problem : ProblemsOf(view))
    absl::StrAppend(&text, SeverityName(problem.severity), " ", problem.code,
                    ";");
  return text;
}

TEST(ProblemsTest, HealthyServersHaveNoProblems) {
  EXPECT_EQ(After([](auto&) {}), "");
}

TEST(ProblemsTest, NotesDifferentVersionsOfOneFeatureLevel) {
  EXPECT_EQ(After([](auto& view) { view.members[1].node.version = "0.4.1"; }),
            "");
  EXPECT_EQ(After([](auto& view) {
              view.members[0].node.version = "0.4.0";
              view.members[1].node.version = "0.4.1";
            }),
            "note versions;");
}

TEST(ProblemsTest, CountsWhatItDoesNotList) {
  ClusterView view{.status = {.lifecycle = Lifecycle::kMember, .leader = "a"}};
  view.workload_problems.assign(
      kListedProblemsMax + 3,
      {.code = "crash_loop", .name_space = "team", .job = "web"});
  ClusterView larger = view;
  larger.omitted_problems = 4;
  EXPECT_EQ(ProblemsFor(Caller::Local(), larger).back().what,
            "further problems that are not listed: 7");
  const auto all = ProblemsFor(Caller::Local(), view);
  ASSERT_EQ(all.size(), kListedProblemsMax + 1);
  EXPECT_EQ(all.back().what, "further problems that are not listed: 3");

  const auto none =
      ProblemsFor({.rights = std::make_shared<Permissions>()}, view);
  ASSERT_EQ(none.size(), 1U);
  EXPECT_EQ(none[0].code, "hidden_problems");
  EXPECT_EQ(none[0].severity, Problem::Severity::kBroken);
}

TEST(ProblemsTest, TheWorstComeFirst) {
  EXPECT_EQ(After([](ClusterView& view) {
              view.members[0].vitals->disk_free_bytes = 900'000'000;
              view.members[1].node.feature_level = 1;
              view.members[2].health->alive = false;
              view.keys_full = true;
            }),
            "broken member_down;broken keys_full;warning disk;warning "
            "no_reserve;note versions;");
}

TEST(ProblemsTest, SuggestsRemovalOnlyForAMemberThatDoesNotRespond) {
  for (const bool responds : {false, true}) {
    ClusterView view{
        .status = {.lifecycle = Lifecycle::kMember, .leader = "a"}};
    view.members.push_back({.health = ServerHealth{.alive = false}});
    if (responds) view.members[0].vitals = ServerStats();
    EXPECT_NE(absl::StrContains(ProblemsOf(view).at(0).next, "node remove"),
              responds);
  }
}

TEST(ProblemsTest, AClockCountsAsWrongOnlyBeyondTheRoundTrip) {
  const auto behind = [](absl::Duration round_trip) {
    return After([round_trip](ClusterView& view) {
      view.members[1].vitals->clock_ahead = -absl::Milliseconds(2300);
      view.members[1].vitals->round_trip = round_trip;
    });
  };
  EXPECT_EQ(behind(absl::Milliseconds(1)), "warning clock;");
  EXPECT_EQ(behind(absl::Milliseconds(900)), "");
}

TEST(ProblemsTest, ThingsThatWillBreakAreWarnings) {
  EXPECT_EQ(After([](ClusterView& view) {
              view.members[0].vitals->certificate_end =
                  view.time + absl::Hours(24);
            }),
            "warning certificate;");
  EXPECT_EQ(After([](ClusterView& view) {
              view.members[0].vitals->certificate_end = view.time;
            }),
            "broken certificate;");
  EXPECT_EQ(
      After([](ClusterView& view) {
        view.keys_quota_bytes = 100;
        view.keys_used_bytes = 81;
        view.tokens_ending = {"ci"};
        view.members[1].health->healthy = false;
      }),
      "warning member_behind;warning keys_nearly_full;warning token_ending;");
}

}  // namespace
}  // namespace jaco::server
