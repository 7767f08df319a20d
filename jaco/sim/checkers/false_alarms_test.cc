#include "jaco/sim/checkers/false_alarms.h"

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

}  // namespace
}  // namespace jaco::sim
