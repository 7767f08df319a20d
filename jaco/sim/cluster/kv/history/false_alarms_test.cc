#include "jaco/sim/cluster/kv/history/false_alarms.h"

#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {
namespace {

TEST(FalseAlarmsTest, FiresForAnotherNodeOrStore) {
  FalseAlarms checker;
  checker.OnCorrupted(1, "keys");
  Findings none;
  checker.Check(1, "keys", "checksum mismatch", none);
  checker.Check(2, "keys", "", none);
  EXPECT_FALSE(none.first().has_value());

  Findings other_node;
  checker.Check(2, "keys", "checksum mismatch", other_node);
  ASSERT_TRUE(other_node.first().has_value());
  EXPECT_EQ(other_node.first()->invariant, "false_alarm");
  Findings other_store;
  checker.Check(1, "state", "checksum mismatch", other_store);
  EXPECT_TRUE(other_store.first().has_value());
}

TEST(FalseAlarmsTest, AllowsAnUndecidedVoteOnARealDifference) {
  FalseAlarms checker;
  const auto fires = [&checker](absl::string_view finding) {
    Findings findings;
    checker.Check(1, "digest of keys", finding, findings);
    return findings.first().has_value();
  };
  constexpr char kUndecided[] = "no digest has a majority (n2 b, n3 unknown)";
  checker.OnCorrupted(2, "keys");
  EXPECT_TRUE(fires(kUndecided));
  checker.OnCorrupted(2, "digest of keys");
  EXPECT_FALSE(fires(kUndecided));
  EXPECT_TRUE(fires("no digest has a majority (n2 b, n3 c)"));
  EXPECT_TRUE(fires("differs from that of the majority (n2 b, n3 unknown)"));
}

}  // namespace
}  // namespace jaco::sim
