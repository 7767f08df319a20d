#include "jaco/regions/authority/copy_plan.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/fsm/testing.h"
#include "jaco/regions/authority/testing/test_region.h"

namespace jaco::regions {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

constexpr char kDevToken[] = "label { global: true } scope { policies: 'dev' }";

class CopyPlanTest : public ::testing::Test {
 protected:
  static void Ok(const absl::Status& status) {
    ASSERT_TRUE(status.ok()) << status;
  }

  void SetUp() override {
    Ok(east_.PutPolicy("dev", "east"));
    Ok(east_.Issue("ci", 1, kDevToken));
    Ok(east_.RunJobs("namespace_put { name: 'team' }"));
    west_.Follow(east_);
  }

  void Sync() { west_.Sync(east_); }
  void Accept() {
    west_.Accept();
    Sync();
    EXPECT_THAT(west_.Held(), IsEmpty());
  }
  std::string SourceOfDev() const {
    return west_.own()
        .FindRow("policy/dev")
        .value_or(CopiedRow())
        .policy()
        .source();
  }
  void AddNodeInWest(const std::string& pool) {
    Ok(west_.RunJobs(absl::StrCat(
        "host_register { host_id: '00000000-0000-4000-8000-000000000001' "
        "secret_hash: '",
        fsm::testing::Hash(99),
        "' start_count: 1 empty: true facts { name: 'h' datacenter: 'dc1' "
        "node_pool: '",
        pool, "' } }")));
  }
  // Returns the next response with an unknown field in the row `key`.
  CopyResponse PollFromNewerBuild(const std::string& key) {
    west_.ChangeLeader();
    CopyResponse response = west_.Poll(east_);
    for (CopyResponse::Item& item : *response.mutable_items()) {
      if (item.key() == key) item.mutable_row()->append("\xf8\x07\x01");
    }
    response.add_items()->set_key("auth_method/oidc");
    return response;
  }

  testing::TestRegion east_{"east", 1};
  testing::TestRegion west_{"west", 2};
};

TEST_F(CopyPlanTest, StartsByItselfIfNothingIsLost) {
  Ok(east_.Issue("mine", 2, ""));
  Ok(west_.Issue("own", 3, ""));
  Ok(west_.PutPolicy("dev", "east"));
  Sync();
  EXPECT_THAT(west_.Held(), IsEmpty());
  EXPECT_TRUE(west_.Accepts(1) && west_.Accepts(3) && west_.Has("job/n/team"));
  EXPECT_FALSE(west_.Accepts(2));
  EXPECT_EQ(west_.state().Get<fsm::TokenState>().by_accessor().count(AccessorOf(
                east_.state().Get<fsm::TokenState>().tokens().at("ci"))),
            1);
  EXPECT_EQ(west_.Take(west_.Poll(east_)), 0);

  Ok(east_.RunAcl("remove: 'dev'"));
  const CopyResponse response = west_.Poll(east_);
  EXPECT_EQ(response.items_size(), 1);
  EXPECT_EQ(west_.Take(response), 1);
  EXPECT_FALSE(west_.Has("policy/dev"));
}

TEST_F(CopyPlanTest, HoldsTheFirstCopyIfSomethingIsLost) {
  Ok(west_.PutPolicy("dev", "west"));
  Ok(west_.Issue("old", 2));
  Sync();
  EXPECT_THAT(west_.Held(), ElementsAre("delete token old", "change policy dev",
                                        "add namespace team", "add token ci"));
  EXPECT_EQ(SourceOfDev(), "west");
  EXPECT_TRUE(west_.Accepts(2));
  EXPECT_FALSE(west_.Accepts(1));

  // Consent covers only the changes that were shown.
  west_.Accept();
  Ok(west_.PutPolicy("more", "west"));
  Sync();
  EXPECT_EQ(SourceOfDev(), "west");
  Accept();
  EXPECT_EQ(SourceOfDev(), "east");
  EXPECT_TRUE(west_.Accepts(1));
  EXPECT_FALSE(west_.Accepts(2));
}

TEST_F(CopyPlanTest, HoldsOnlyWhatWasWrittenLocally) {
  Sync();
  Ok(west_.PutPolicy("dev", "stray"));
  Ok(east_.Issue("new", 2, kDevToken));
  Ok(east_.Issue("admin", 3));
  Sync();
  EXPECT_THAT(west_.Held(), ElementsAre("change policy dev", "add token new"));
  EXPECT_TRUE(west_.Accepts(3));
}

TEST_F(CopyPlanTest, AnEmptyReplacementDeletesNothing) {
  Sync();
  testing::TestRegion rebuilt("east", 3);
  Ok(rebuilt.Issue("fresh", 2));
  west_.Remove(east_);
  EXPECT_FALSE(west_.Accepts(1));
  west_.Follow(rebuilt);
  west_.Sync(rebuilt);
  EXPECT_THAT(west_.Held(),
              UnorderedElementsAre("delete token ci", "delete policy dev",
                                   "delete namespace team", "add token fresh"));
  EXPECT_THAT(west_.report().reason(), HasSubstr("not the cluster"));
  EXPECT_EQ(west_.own().CountSuspended(), 1);
  west_.KeepTokens();
  EXPECT_TRUE(west_.Accepts(1));
}

TEST_F(CopyPlanTest, JoiningAgainDoesNotReviveTokensBeforeTheCopy) {
  Ok(east_.Issue("kept", 2));
  Sync();
  west_.Leave(3);
  Ok(east_.Revoke("ci"));
  west_.Follow(east_);
  EXPECT_FALSE(west_.Accepts(1) || west_.Accepts(2));
  Sync();
  EXPECT_FALSE(west_.Accepts(1));
  EXPECT_TRUE(west_.Accepts(2));
}

TEST_F(CopyPlanTest, ARestoredAuthorityBringsNothingBack) {
  Ok(east_.PutPolicy("wide", "east"));
  Ok(east_.Issue("gone", 2));
  const std::string snapshot = east_.Save();
  Ok(east_.Revoke("gone"));
  Ok(east_.RunAcl("remove: 'wide'"));
  Ok(east_.PutPolicy("later", "east"));
  Sync();
  east_.Restore(snapshot);
  EXPECT_FALSE(east_.Accepts(2));
  Ok(east_.Issue("new", 3, kDevToken));
  Ok(east_.Issue("risky", 4,
                 "label { global: true } scope { policies: 'later' }"));
  Ok(east_.Revoke("ci"));
  Sync();
  EXPECT_THAT(west_.Held(), ElementsAre("delete policy later",
                                        "add policy wide", "add token risky"));
  EXPECT_TRUE(west_.Accepts(3));
  EXPECT_FALSE(west_.Accepts(1));
  Accept();
  EXPECT_TRUE(west_.Has("policy/wide"));
  EXPECT_FALSE(west_.Accepts(2));
}

TEST_F(CopyPlanTest, AnAuthorityThatLostChangesStaysHeld) {
  for (int i = 0; i < 5; ++i) Ok(east_.PutPolicy("dev", "newer"));
  Sync();
  testing::TestRegion earlier("east", 1);
  for (int i = 0; i < 20; ++i) {
    west_.Sync(earlier);
    Ok(earlier.Issue(absl::StrCat("t", i), 10 + i, ""));
  }
  EXPECT_THAT(west_.report().reason(), HasSubstr("lost recent changes"));
  EXPECT_EQ(SourceOfDev(), "newer");
}

TEST_F(CopyPlanTest, ARestartOfTheAuthorityIsNoLoss) {
  Ok(east_.PutPolicy("old", "east"));
  Sync();
  Ok(east_.Issue("own", 2, ""));
  east_.Restart();
  Ok(east_.RunAcl("remove: 'old'"));
  Sync();
  EXPECT_FALSE(west_.Has("policy/old"));

  Ok(east_.PutPolicy("dev", "second"));
  Ok(east_.Issue("new", 3));
  Ok(east_.Revoke("ci"));
  east_.Restart();
  Sync();
  EXPECT_EQ(SourceOfDev(), "second");
  EXPECT_TRUE(west_.Accepts(3) && !west_.Accepts(1));
}

TEST_F(CopyPlanTest, ADeletionThatCannotBeToldFromALossIsHeld) {
  Sync();
  Ok(east_.RunAcl("remove: 'dev'"));
  east_.Restart();
  for (int i = 0; i < 2; ++i) Sync();
  EXPECT_THAT(west_.Held(), ElementsAre("delete policy dev"));
  Accept();
  EXPECT_FALSE(west_.Has("policy/dev"));
}

// The leader resumes from a memory snapshot, so its term is the same too.
TEST_F(CopyPlanTest, ARevertIsNoticedWhateverTheServersRemember) {
  Ok(east_.PutPolicy("dev", "narrower"));
  Sync();
  for (const bool restarts : {false, true}) {
    testing::TestRegion reverted("east", 1), west("west", 2);
    west.Follow(east_);
    west.Sync(east_);
    Ok(reverted.PutPolicy("dev", "east"));
    Ok(reverted.Issue("ci", 1, kDevToken));
    Ok(reverted.RunJobs("namespace_put { name: 'team' }"));
    for (int i = 0; i < 5; ++i)
      Ok(reverted.Issue(absl::StrCat("t", i), 10 + i, ""));
    if (restarts) reverted.Restart();
    west.Sync(reverted);
    EXPECT_THAT(west.Held(), ElementsAre("change policy dev")) << restarts;
  }
}

TEST_F(CopyPlanTest, ABackupDoesNotReviveRevokedTokens) {
  testing::TestRegion other("south", 3);
  Ok(east_.Issue("own", 2, ""));
  const std::string alone = east_.Save();
  east_.Admit(other);
  const std::string backup = east_.Save();
  east_.RestoreBackup(backup);
  EXPECT_FALSE(east_.Accepts(1));
  EXPECT_TRUE(east_.Accepts(2));
  east_.Restore(backup);
  EXPECT_FALSE(east_.Accepts(1));
  Ok(east_.Issue("new", 3));
  EXPECT_TRUE(east_.Accepts(3));
  east_.KeepTokens();
  EXPECT_TRUE(east_.Accepts(1));

  // No other region can know more than a backup from before the first join.
  other.RestoreBackup(alone);
  EXPECT_TRUE(other.Accepts(1));
}

TEST_F(CopyPlanTest, ALossIsNoticedAfterTheIndexHasCaughtUp) {
  Sync();
  testing::TestRegion recovered("east", 1);
  for (int i = 0; i < 20; ++i) Ok(recovered.PutPolicy("dev", "older"));
  west_.Sync(recovered);
  EXPECT_THAT(west_.report().reason(), HasSubstr("lost recent changes"));
  EXPECT_EQ(SourceOfDev(), "east");
  west_.Accept();
  west_.Sync(recovered);
  EXPECT_EQ(SourceOfDev(), "older");

  // A later restore still lets through what is created after it.
  recovered.Restore(recovered.Save());
  Ok(recovered.PutPolicy("new", "east"));
  west_.Sync(recovered);
  EXPECT_TRUE(west_.Has("policy/new"));
}

TEST_F(CopyPlanTest, ARestoredFollowerIsRepaired) {
  Sync();
  const std::string snapshot = west_.Save();
  Ok(east_.Rotate("ci", 2, /*grace_ms=*/1000));
  Ok(east_.PutPolicy("dev", "newer"));
  Sync();
  EXPECT_TRUE(west_.Accepts(1) && west_.Accepts(2));
  Ok(east_.Revoke("ci"));
  Sync();
  west_.Restore(snapshot);
  EXPECT_FALSE(west_.Accepts(1));
  Sync();
  EXPECT_THAT(west_.Held(), IsEmpty());
  EXPECT_EQ(SourceOfDev(), "newer");
}

TEST_F(CopyPlanTest, ALocalRevocationOvertakesARotation) {
  Sync();
  Ok(east_.Rotate("ci", 2));
  const CopyResponse in_flight = west_.Poll(east_);
  Ok(west_.Revoke("ci"));
  west_.Take(in_flight);
  EXPECT_FALSE(west_.Accepts(1) || west_.Accepts(2));
  Sync();
  EXPECT_FALSE(east_.Accepts(2));
  EXPECT_FALSE(east_.Issue("again", 1).ok());
  Ok(east_.Issue("ci", 3));
  Sync();
  EXPECT_TRUE(west_.Accepts(3));
  EXPECT_EQ(CodeOf(west_.Rotate("ci", 4)), ErrorCode::kConflict);
}

TEST_F(CopyPlanTest, ADeposedLeaderCannotGoBackwards) {
  const auto late = west_.Plan(west_.Poll(east_));
  ASSERT_EQ(late.size(), 1);
  Ok(east_.RunAcl("remove: 'dev'"));
  Sync();
  EXPECT_EQ(CodeOf(west_.Apply(late[0])), ErrorCode::kConflict);
  EXPECT_FALSE(west_.Has("policy/dev"));
}

TEST_F(CopyPlanTest, AnEmptyResponseIsNotAnEmptyAuthority) {
  Sync();
  west_.ChangeLeader();
  CopyResponse response;
  EXPECT_EQ(west_.Take(response), 0);
  response.set_index(1'000);
  EXPECT_EQ(west_.Take(response), 0);
  EXPECT_TRUE(west_.Accepts(1));
}

TEST_F(CopyPlanTest, ALocalTokenKeepsItsNameAndSecret) {
  Ok(west_.Issue("ci", 2, ""));
  Ok(west_.Issue("own", 3, ""));
  Ok(east_.Issue("twin", 3));
  Sync();
  EXPECT_THAT(west_.Skipped(),
              ElementsAre("change token ci", "add token twin"));
  EXPECT_TRUE(west_.Accepts(2));
  Ok(west_.Revoke("ci"));
  Sync();
  EXPECT_TRUE(west_.Accepts(1) && east_.Accepts(1));
}

TEST_F(CopyPlanTest, ANodeCreatesItsPoolInTheAuthority) {
  AddNodeInWest("gpu");
  Sync();
  Sync();
  EXPECT_TRUE(east_.Has("job/p/gpu"));
  Ok(east_.RunJobs("pool_delete: 'gpu'"));
  Sync();
  Sync();
  EXPECT_THAT(west_.Skipped(), ElementsAre("delete node pool gpu"));
  EXPECT_TRUE(west_.Has("job/p/gpu"));
  EXPECT_FALSE(east_.Has("job/p/gpu"));
}

TEST_F(CopyPlanTest, UnknownFieldsNeverWidenPermissions) {
  Sync();
  for (const char* key : {"t/ci", "policy/dev"}) {
    west_.Take(PollFromNewerBuild(key));
    EXPECT_FALSE(west_.Accepts(1)) << key;
    EXPECT_THAT(west_.Skipped(), ::testing::Not(IsEmpty()));
  }
  const fsm::Policy& dev =
      west_.state().Get<fsm::AclState>().policies().at("dev");
  EXPECT_EQ(dev.rules(0).granted(), 0);
  EXPECT_TRUE(dev.namespaces(0).denies());

  Ok(east_.PutPolicy("dev", "plain"));
  Sync();
  EXPECT_TRUE(west_.Accepts(1));
  EXPECT_THAT(west_.Skipped(), IsEmpty());
}

TEST_F(CopyPlanTest, SplitsALargeCopy) {
  for (int i = 0; i < 2 * kCopyStepsMax; ++i)
    Ok(east_.Issue(absl::StrCat("t", i), 10 + i));
  EXPECT_EQ(west_.Take(west_.Poll(east_)), 3);
  EXPECT_TRUE(west_.Accepts(9 + 2 * kCopyStepsMax));
}

}  // namespace
}  // namespace jaco::regions
