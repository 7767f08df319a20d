#include "jaco/auth/session/session_state.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "jaco/app/state_resources.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/testing.h"
#include "jaco/server/crypto/token.h"

namespace jaco::fsm {
namespace {

class SessionStateTest : public ::testing::Test {
 protected:
  SessionStateTest() { testing::ApplyNext(state_, testing::Init()); }

  bool Apply(const SessionChange& change) {
    Command command = testing::FromLocal();
    command.set_time_unix_ms(now_ms_);
    return testing::ApplyNext(
               state_, CommandWith(command, SessionState::kCommand, change))
        .status.ok();
  }
  bool Create(const std::string& secret, const std::string& identity = "ann") {
    SessionChange change;
    change.mutable_create()->set_hash(server::HashToken(secret));
    change.mutable_create()->set_identity(identity);
    return Apply(change);
  }
  bool Exchange(const std::string& one_time, const std::string& secret) {
    SessionChange change;
    change.mutable_exchange()->set_one_time_hash(server::HashToken(one_time));
    change.mutable_exchange()->set_hash(server::HashToken(secret));
    return Apply(change);
  }
  size_t Rows() const { return state_.Get<SessionState>().sessions().size(); }

  int64_t now_ms_ = 1'000;
  ClusterState state_ = NewClusterState();
};

TEST_F(SessionStateTest, OneTimeTokenWorksOnceAndExpires) {
  ASSERT_TRUE(Create("a") && Create("b"));
  now_ms_ += SessionState::kOneTimeMs - 1;
  EXPECT_TRUE(Exchange("a", "session"));
  EXPECT_FALSE(Exchange("a", "other"));
  EXPECT_FALSE(Exchange("session", "other"));
  ++now_ms_;
  EXPECT_FALSE(Exchange("b", "other"));
  now_ms_ += SessionState::kSessionMs;
  ASSERT_TRUE(Create("c"));
  EXPECT_EQ(Rows(), 1U);
}

TEST_F(SessionStateTest, AnIdentityDisplacesOnlyItsOwnRows) {
  ASSERT_TRUE(Create("a", "bob"));
  for (int i = 0; i < 40; ++i, ++now_ms_) ASSERT_TRUE(Create(absl::StrCat(i)));
  EXPECT_EQ(Rows(), SessionState::kRowsPerIdentityMax + 1);
  EXPECT_FALSE(Exchange("0", "x"));
  EXPECT_TRUE(Exchange("39", "x"));
  EXPECT_TRUE(Exchange("a", "y"));
}

TEST_F(SessionStateTest, ACopyIsShortLivedAndReplacesOnlyItself) {
  SessionChange change;
  SessionCopy& copy = *change.mutable_copy();
  copy.set_hash(server::HashToken("session"));
  copy.set_home("east");
  copy.set_life_ms(SessionState::kSessionMs);
  EXPECT_FALSE(Apply(change)) << "it has no token";
  copy.set_token_hash(server::HashToken("token"));
  const auto life_ms = [&] {
    return state_.Get<SessionState>().Find(copy.hash())->expires_at_unix_ms() -
           now_ms_;
  };
  ASSERT_TRUE(Apply(change));
  EXPECT_EQ(life_ms(), SessionState::kCopyMs);
  now_ms_ += 1'000;
  copy.set_life_ms(5);
  ASSERT_TRUE(Apply(change));
  EXPECT_EQ(life_ms(), 5);
  copy.set_home("south");
  EXPECT_FALSE(Apply(change));
  ASSERT_TRUE(Create("a") && Exchange("a", "own"));
  copy.set_hash(server::HashToken("own"));
  EXPECT_FALSE(Apply(change));
}

}  // namespace

}  // namespace jaco::fsm
