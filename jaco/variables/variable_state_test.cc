#include "jaco/variables/variable_state.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/app/state_resources.h"
#include "jaco/base/error.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/testing.h"

namespace jaco::fsm {
namespace {

class VariableStateTest : public ::testing::Test {
 protected:
  VariableStateTest() {
    testing::ApplyNext(state_, testing::Init());
    Do("first_key { id: 'k1' }");
  }

  // Applies a command. Returns the verdict or the error code.
  std::string Do(const std::string& text) {
    VariableCommand command;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &command));
    const ApplyResult result = testing::ApplyNext(
        state_,
        CommandWith(testing::FromLocal(), VariableState::kCommand, command));
    if (!result.status.ok())
      return std::string(ErrorCodeName(CodeOf(result.status)));
    VariableOutcome outcome;
    EXPECT_TRUE(outcome.ParseFromString(result.reply));
    return VariableOutcome::Verdict_Name(outcome.verdict());
  }
  const VariableState& variables() const { return state_.Get<VariableState>(); }
  uint64_t index() const { return state_.applied().value(); }

  ClusterState state_ = NewClusterState();
};

TEST_F(VariableStateTest, ExpiryAfterRenewalIsIgnored) {
  EXPECT_EQ(Do("write { path: 'a' acquire { id: 'x' ttl_ns: 1 } }"), "DONE");
  const std::string lapse = absl::StrCat(
      "upkeep { lapsed { path: 'a' renew_index: ", index(), " } }");
  const uint64_t acquired = index();
  EXPECT_EQ(Do("renew { path: 'a' lock_id: 'x' }"), "DONE");
  const uint64_t renewed = index();
  Do(lapse);
  EXPECT_EQ(variables().variables().Find("a")->modify_index(), acquired);
  EXPECT_EQ(Do("write { path: 'a' acquire { id: 'y' ttl_ns: 1 } }"),
            "OTHER_LOCK");
  EXPECT_EQ(Do("remove { path: 'a' }"), "OTHER_LOCK");
  Do(absl::StrCat("upkeep { lapsed { path: 'a' renew_index: ", renewed,
                  " } }"));
  EXPECT_EQ(variables().variables().Find("a")->modify_index(), index());
  EXPECT_EQ(Do("renew { path: 'a' lock_id: 'x' }"), "conflict");
  EXPECT_EQ(Do("write { path: 'a' lock_id: 'x' }"), "OTHER_LOCK");
  EXPECT_EQ(
      Do("write { path: 'a' lock_id: 'x' acquire { id: 'y' ttl_ns: 1 } }"),
      "DONE");
  EXPECT_EQ(variables().locks().Find("a")->id(), "y");
}

TEST_F(VariableStateTest, KeepsKeyUntilNoVariableUsesIt) {
  EXPECT_EQ(Do("write { path: 'a' key_id: 'k1' sealed_items: 'old' }"), "DONE");
  const std::string reseal = absl::StrCat(
      "upkeep { resealed { path: 'a' key_id: 'k2' sealed_items: 'old' "
      "modify_index: ",
      index(), " } }");
  Do("first_key { id: 'other' }");
  Do("rotate { id: 'k2' }");
  EXPECT_EQ(variables().keys().size(), 2);
  EXPECT_EQ(Do("write { path: 'b' key_id: 'k1' sealed_items: 'x' }"),
            "OLD_KEY");
  EXPECT_EQ(Do("write { path: 'a' key_id: 'k2' sealed_items: 'newer' }"),
            "DONE");
  Do(reseal);
  EXPECT_EQ(variables().variables().Find("a")->sealed_items(), "newer");
  EXPECT_EQ(variables().keys().size(), 1);
}

TEST_F(VariableStateTest, NamespacesAndSigningKeysNeedLevel8) {
  const std::string write = R"(write { path: 'ops\037a' })";
  EXPECT_EQ(Do(write), "validation_failed");
  Do("rotate { id: 'k2' }");
  EXPECT_EQ(variables().mark().signing_salts_size(), 0);
}

TEST_F(VariableStateTest, TheLimitHoldsAfterASnapshotAndRefusalsChangeNothing) {
  const std::string large(VariableState::kBytesMax / 32, 'x');
  const auto put = [&](int number) {
    VariableCommand command;
    command.mutable_write()->set_path(absl::StrCat("v", number));
    command.mutable_write()->set_key_id("k1");
    command.mutable_write()->set_sealed_items(large);
    return testing::ApplyNext(state_,
                              CommandWith(testing::FromLocal(),
                                          VariableState::kCommand, command))
        .status;
  };
  for (int i = 0; i < 32; ++i) ASSERT_TRUE(put(i).ok());
  ASSERT_TRUE(state_.RestoreSnapshot(state_.TakeSnapshot()()).ok());
  const Digest before = state_.digest();
  EXPECT_EQ(CodeOf(put(32)), ErrorCode::kTooLarge);
  EXPECT_EQ(Do("write { path: 'a.b' }"), "validation_failed");
  EXPECT_EQ(Do("remove { path: 'v0' check_index: true }"), "OTHER_INDEX");
  EXPECT_EQ(state_.digest(), before);
  EXPECT_TRUE(put(0).ok());
}

}  // namespace
}  // namespace jaco::fsm
