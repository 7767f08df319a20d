#include "jaco/sim/cluster/regions/copy_rules.h"

#include <utility>

#include "gtest/gtest.h"

namespace jaco::sim {
namespace {

// West follows east. It has copied the policy p, and has its own policy q.
class CopyRulesTest : public testing::Test {
 protected:
  CopyRulesTest() {
    east_.objects = {{"policy/p", "1"}, {"policy/q", "2"}};
    west_.objects = {{"policy/p", "1"}, {"policy/q", "own"}};
    Apply(east_);
    Apply(west_);
  }

  void Apply(const CopyRules::State& state) {
    rules_.OnState(state, now_);
    now_ = now_ + Seconds(1);
  }
  void RevokeIn(CopyRules::State& state) {
    state.revoked = {"token/t"};
    Apply(state);
  }

  std::string found_;
  CopyRules rules_{[this](absl::string_view invariant, const auto&) {
    found_ = std::string(invariant);
  }};
  Instant now_;
  CopyRules::State east_ = {1, "east", false, "e"};
  CopyRules::State west_ = {2, "west", true, "w", 0, "e"};
};

TEST_F(CopyRulesTest, AnEmptyAuthorityDeletesNothing) {
  west_.objects.erase("policy/p");
  Apply(west_);
  EXPECT_EQ(found_, "copy_lost");
}

TEST_F(CopyRulesTest, AClientDeletesOnlyCopies) {
  rules_.OnDeletionSent("policy/p");
  rules_.OnDeletionSent("policy/q");
  west_.objects.erase("policy/p");
  Apply(west_);
  EXPECT_EQ(found_, "");
  west_.objects.erase("policy/q");
  Apply(west_);
  EXPECT_EQ(found_, "copy_lost");
}

TEST_F(CopyRulesTest, ACopyOnlyGetsNewer) {
  east_.objects["policy/p"] = west_.objects["policy/p"] = "3";
  Apply(east_);
  Apply(west_);
  EXPECT_EQ(found_, "");
  west_.objects["policy/p"] = "1";
  Apply(west_);
  EXPECT_EQ(found_, "copy_lost");
}

TEST_F(CopyRulesTest, ConsentCoversOnlyTheListedObjects) {
  rules_.OnConsent(2, "policy/p");
  west_.objects.erase("policy/p");
  Apply(west_);
  EXPECT_EQ(found_, "");
  west_.objects["policy/q"] = "2";
  Apply(west_);
  EXPECT_EQ(found_, "copy_lost");
}

TEST_F(CopyRulesTest, ARestoreMayDropObjectsButNoRevocation) {
  RevokeIn(west_);
  west_ = {2, "west", true, "w", 9, "e"};
  Apply(west_);
  EXPECT_EQ(found_, "");
  west_.accepted = {"token/t"};
  Apply(west_);
  EXPECT_EQ(found_, "token_revived");
}

TEST_F(CopyRulesTest, ARegionThatJoinsAgainRefusesEarlierRevocations) {
  RevokeIn(east_);
  west_.accepted = {"token/t"};
  Apply(west_);
  EXPECT_EQ(found_, "");
  west_.key = "w2";
  Apply(west_);
  EXPECT_EQ(found_, "token_revived");
}

TEST_F(CopyRulesTest, ABackupRevivesNoTokenUnlessTheOperatorKeepsIt) {
  RevokeIn(east_);
  CopyRules::State restored = {3, "east", false, "e"};
  restored.is_backup = true;
  restored.objects = {{"token/t", "hash"}};
  restored.accepted = {"token/t"};
  Apply(restored);
  EXPECT_EQ(std::exchange(found_, ""), "token_revived");
  rules_.OnKeepSent(3);
  Apply(restored);
  EXPECT_EQ(found_, "");
}

TEST_F(CopyRulesTest, NoLaterRequestSucceedsWithARevokedToken) {
  const Instant before = now_;
  RevokeIn(west_);
  rules_.OnAccepted(2, "token/t", before);
  EXPECT_EQ(found_, "");
  rules_.OnAccepted(2, "token/t", now_);
  EXPECT_EQ(found_, "token_revived");
}

}  // namespace
}  // namespace jaco::sim
