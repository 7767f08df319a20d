#include "jaco/sim/cluster/regions/outage_rules.h"

#include <string>

#include "gtest/gtest.h"

namespace jaco::sim {
namespace {

class OutageRulesTest : public testing::Test {
 protected:
  static Instant At(int seconds) { return Instant() + Seconds(seconds); }

  std::string found_;
  OutageRules rules_{[this](absl::string_view invariant, const auto&) {
    found_ = std::string(invariant);
  }};
};

TEST_F(OutageRulesTest, ARequestFailsOnceAllServersAreSilent) {
  rules_.SetContact(1, 2, {.loses_output = true}, At(0));
  rules_.CheckPending("GET /", 1, {2, 3}, At(0), At(9));
  rules_.SetContact(1, 3, {.is_frozen = true}, At(10));
  rules_.SetContact(1, 3, {.is_frozen = true, .loses_input = true}, At(12));
  rules_.CheckPending("GET /", 1, {2, 3}, At(0), At(15));
  rules_.CheckPending("GET /", 1, {2, 3}, At(11), At(16));
  EXPECT_EQ(found_, "");
  rules_.CheckPending("GET /", 1, {2, 3}, At(0), At(16));
  EXPECT_EQ(found_, "region_timeout");
}

TEST_F(OutageRulesTest, TheEndOfACutRestartsTheTime) {
  rules_.SetContact(1, 2, {.is_frozen = true, .loses_input = true}, At(0));
  rules_.SetContact(1, 2, {.is_frozen = true}, At(3));
  rules_.CheckPending("GET /", 1, {2}, At(0), At(8));
  EXPECT_EQ(found_, "");
  rules_.CheckPending("GET /", 1, {2}, At(0), At(9));
  EXPECT_EQ(found_, "region_timeout");
}

TEST_F(OutageRulesTest, OnlyItsOwnFaultsExcuseARegion) {
  rules_.Disturb(2, At(10));
  rules_.OnLocalFailure("GET /", {1, 2}, At(12));
  EXPECT_EQ(found_, "");
  rules_.OnLocalFailure("GET /", {3}, At(10));
  EXPECT_EQ(found_, "region_isolation");
}

}  // namespace
}  // namespace jaco::sim
