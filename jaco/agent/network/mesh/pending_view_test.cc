#include "jaco/agent/network/mesh/pending_view.h"

#include "gtest/gtest.h"

namespace jaco::agent {
namespace {

TEST(PendingViewTest, KeepsTheNewestViewAndTheOldestTime) {
  const auto at = [](int second) { return Instant() + Seconds(second); };
  PendingView pending;
  EXPECT_TRUE(pending.Put({.pool = "old"}, at(2)));
  EXPECT_FALSE(pending.Put({.pool = "new"}, at(3)));
  EXPECT_FALSE(pending.TakeIfWaitingSince(at(1)).has_value());
  EXPECT_EQ(pending.TakeIfWaitingSince(at(2)).value_or(MeshView()).pool, "new");
  EXPECT_FALSE(pending.TakeIfWaitingSince(at(4)).has_value());
  EXPECT_TRUE(pending.Put({}, at(5)));
}

}  // namespace
}  // namespace jaco::agent
