#include "jaco/regions/federation_state.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "jaco/base/error.h"
#include "jaco/base/prng.h"
#include "jaco/regions/testing/federated_state.h"

namespace jaco::regions {
namespace {

using fsm::testing::Hash;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class FederationStateTest : public ::testing::Test, protected FederatedState {
 protected:
  void Invite(uint64_t token) {
    FederationChange change;
    change.mutable_invite()->set_hash(Hash(token));
    change.mutable_invite()->set_life_ms(1'000);
    ASSERT_TRUE(Apply(change).ok());
  }
  absl::Status Admit(uint64_t token, const Region& region) {
    FederationChange change;
    change.mutable_admit()->set_hash(Hash(token));
    *change.mutable_admit()->mutable_region() = region;
    return Apply(change);
  }
  absl::Status Remove(uint64_t number) {
    FederationChange change;
    change.set_remove(Hash(number));
    return Apply(change);
  }
  absl::Status MergeOne(uint64_t from, const Region& region) {
    Regions regions;
    *regions.Add() = region;
    return Merge(from, regions);
  }
  std::vector<std::string> Names() const {
    std::vector<std::string> names;
    for (const Region* member : state().Members())
      names.push_back(member->name());
    return names;
  }
};

TEST_F(FederationStateTest, ATokenAdmitsOneRegionUntilItExpires) {
  const Region south = RegionNumbered(3, "south");
  const Region north = RegionNumbered(4, "north");
  EXPECT_EQ(CodeOf(Admit(7, south)), ErrorCode::kJoinTokenInvalid);
  Invite(7);
  Invite(8);
  EXPECT_TRUE(Admit(7, south).ok());
  EXPECT_TRUE(Admit(7, south).ok());
  EXPECT_EQ(CodeOf(Admit(7, north)), ErrorCode::kJoinTokenConsumed);
  now_ms += 1'000;
  EXPECT_EQ(CodeOf(Admit(8, north)), ErrorCode::kJoinTokenExpired);
  EXPECT_THAT(Names(), ElementsAre("south", "west"));
}

TEST_F(FederationStateTest, ANameOrAClusterJoinsOnlyOnce) {
  Invite(7);
  EXPECT_THAT(Admit(7, RegionNumbered(3, "west")).message(),
              HasSubstr("already has a region named west"));
  Region clone = RegionNumbered(3, "south");
  clone.set_cluster_id("c-2");
  EXPECT_THAT(Admit(7, clone).message(), HasSubstr("same ID as region west"));
  ASSERT_TRUE(Remove(2).ok());
  EXPECT_THAT(Admit(7, RegionNumbered(2, "west")).message(),
              HasSubstr("has removed"));
  EXPECT_TRUE(Admit(7, RegionNumbered(3, "west")).ok());
}

TEST_F(FederationStateTest, ANameThatTwoRegionsHaveLeadsToNeither) {
  ASSERT_TRUE(MergeOne(2, RegionNumbered(3, "west")).ok());
  EXPECT_THAT(state().MemberNamed("west").status().message(),
              HasSubstr("two regions have this name"));
  ASSERT_TRUE(Remove(2).ok());
  EXPECT_EQ(state().MemberNamed("west").value()->key(), Hash(3));
}

TEST_F(FederationStateTest, ARemovedRegionHasNoSay) {
  ASSERT_TRUE(Remove(2).ok());
  EXPECT_EQ(CodeOf(MergeOne(2, RegionNumbered(3, "south"))),
            ErrorCode::kPeerUntrusted);
  EXPECT_THAT(Names(), ElementsAre());
}

TEST_F(FederationStateTest, LeavingEndsAllTrustAndKeepsOnlyRemovals) {
  ASSERT_TRUE(Remove(1).ok());
  EXPECT_TRUE(state().has_left());
  EXPECT_EQ(state().MemberWithKey(Hash(2)), nullptr);
  FederationChange change;
  *change.mutable_create()->mutable_self() = RegionNumbered(5, "east");
  ASSERT_TRUE(Apply(change).ok());
  EXPECT_THAT(Names(), ElementsAre());
  EXPECT_TRUE(state().rows().at(Hash(1)).removed());
}

TEST_F(FederationStateTest, ASnapshotKeepsTheMembersAndABackupDetaches) {
  fsm::Command restore = fsm::testing::FromLocal();
  fsm::RestorePiece& piece = *restore.mutable_state_restore()->mutable_piece();
  piece.set_restore_id("r");
  piece.set_data(cluster.TakeSnapshot()());
  piece.set_total(piece.data().size());
  ASSERT_TRUE(MergeOne(2, RegionNumbered(3, "south")).ok());
  ASSERT_TRUE(Remove(2).ok());
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(fsm::testing::ApplyNext(cluster, restore).status.ok());
    EXPECT_THAT(Names(), ElementsAre("south"));
    EXPECT_EQ(state().identity()->restore_index(), cluster.applied().value());
  }
  ASSERT_TRUE(cluster
                  .BeginAnew(cluster.applied().Next(),
                             fsm::testing::NodeNamed(9, "new"), now_ms)
                  .ok());
  EXPECT_EQ(state().self(), nullptr);
  EXPECT_FALSE(state().has_left());
}

TEST(FederationMergeTest, TheOrderOfNewsDoesNotMatter) {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    SCOPED_TRACE(seed);
    Prng prng(seed);
    std::vector<Regions> news(12);
    for (Regions& regions : news) {
      const uint64_t number = 3 + prng.Next() % 4;
      Region& region = *regions.Add();
      region = RegionNumbered(number, "r" + std::to_string(number));
      region.set_version(prng.Next() % 4);
      region.set_removed(prng.Next() % 6 == 0);
    }
    std::string first;
    for (int order = 0; order < 3; ++order) {
      for (size_t i = 1; i < news.size(); ++i)
        std::swap(news[i], news[prng.Next() % (i + 1)]);
      FederatedState east;
      for (const Regions& regions : news)
        ASSERT_TRUE(east.Merge(2, regions).ok());
      std::string rows;
      for (const auto& [key, row] : east.state().rows())
        rows += row.DebugString();
      if (order == 0) first = rows;
      EXPECT_EQ(rows, first);
    }
  }
}

}  // namespace
}  // namespace jaco::regions
