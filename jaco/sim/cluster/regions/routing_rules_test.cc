#include "jaco/sim/cluster/regions/routing_rules.h"

#include "gtest/gtest.h"
#include "jaco/sim/cluster/regions/region_caller.h"

namespace jaco::sim {
namespace {

// Server 1 is in the region east, and server 2 in west.
class RoutingRulesTest : public testing::Test {
 protected:
  RoutingRulesTest() {
    Apply(east_);
    Apply(west_);
  }

  void Apply(RoutingRules::Knowledge& server) {
    ++server.index;
    rules_.OnApplied(server, now_);
    now_ = now_ + Seconds(1);
  }
  void Remove(RoutingRules::Knowledge& server, const std::string& key) {
    server.members.erase(key);
    server.removed.insert(key);
    Apply(server);
  }
  uint64_t SendToWest() {
    return rules_.OnSent({"GET /", 1, "west", "west"}, now_);
  }

  std::string found_;
  const ReportViolation report_ = [this](absl::string_view invariant,
                                         const auto&) {
    found_ = std::string(invariant);
  };
  RoutingRules rules_{report_};
  Instant now_;
  RoutingRules::Knowledge east_ = {1, 1, 1, "east", 0, "e", {"e", "w"}};
  RoutingRules::Knowledge west_ = {2, 1, 2, "west", 0, "w", {"e", "w"}};
};

TEST_F(RoutingRulesTest, OnlyTheNamedRegionMayServe) {
  const uint64_t tag = SendToWest();
  rules_.OnHandled(tag, 2);
  rules_.OnResponded(tag, 2, 200);
  rules_.OnResponded(tag, 1, 500);
  EXPECT_EQ(found_, "");
  rules_.OnResponded(tag, 1, 404);
  EXPECT_EQ(found_, "wrong_region");
}

TEST_F(RoutingRulesTest, ARebuiltRegionIsNotTheOneThatJoined) {
  west_ = {2, 2, 3, "west"};
  Apply(west_);
  rules_.OnHandled(SendToWest(), 2);
  EXPECT_EQ(found_, "wrong_region");
}

TEST_F(RoutingRulesTest, ARequestMayOverlapARemoval) {
  const uint64_t tag = SendToWest();
  Remove(east_, "w");
  Remove(west_, "e");
  west_.key = "w2";
  Apply(west_);
  rules_.OnHandled(tag, 2);
  EXPECT_EQ(found_, "");
}

TEST_F(RoutingRulesTest, ARemovedRegionIsNotCalled) {
  Remove(east_, "w");
  rules_.OnHandled(SendToWest(), 2);
  EXPECT_EQ(found_, "region_removed");
}

TEST_F(RoutingRulesTest, ARemovedRegionIsNotServed) {
  Remove(west_, "e");
  rules_.OnHandled(SendToWest(), 2);
  EXPECT_EQ(found_, "region_removed");
}

TEST_F(RoutingRulesTest, ARegionThatHasLeftServesNoOther) {
  Remove(west_, "w");
  rules_.OnHandled(SendToWest(), 2);
  EXPECT_EQ(found_, "region_removed");
}

TEST_F(RoutingRulesTest, ARemovalIsPermanent) {
  Remove(east_, "w");
  east_.removed.clear();
  Apply(east_);
  EXPECT_EQ(found_, "region_removed");
}

TEST_F(RoutingRulesTest, ATokenAdmitsOneCluster) {
  rules_.OnJoined("token", 1);
  rules_.OnJoined("token", 1);
  EXPECT_EQ(found_, "");
  rules_.OnJoined("token", 2);
  EXPECT_EQ(found_, "region_token");
}

TEST_F(RoutingRulesTest, AResponseHasOnlyItsRegionsData) {
  CheckRegionResponse({.echo = "-1"}, "west", "in-west-1", report_);
  EXPECT_EQ(found_, "");
  CheckRegionResponse({.echo = "-1"}, "west", "in-west-2", report_);
  EXPECT_EQ(found_, "http_response");
  CheckRegionResponse({.echo = "-1"}, "west", "in-east-1", report_);
  EXPECT_EQ(found_, "wrong_region");
}

}  // namespace
}  // namespace jaco::sim
