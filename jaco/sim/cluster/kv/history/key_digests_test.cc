#include "jaco/sim/cluster/kv/history/key_digests.h"

#include <gtest/gtest.h>

namespace jaco::sim {
namespace {

TEST(KeyDigestsTest, DifferentKeysAfterTheSameCommandAreDetected) {
  KeyDigests digests;
  Findings findings;
  digests.OnCommand(raft::LogIndex(3));
  digests.OnCommand(raft::LogIndex(7));
  digests.Check(1, raft::LogIndex(2), {9, 9}, findings);
  digests.Check(1, raft::LogIndex(3), {1, 1}, findings);
  // The entries in between are not key-value commands.
  digests.Check(2, raft::LogIndex(6), {1, 1}, findings);
  digests.Check(2, raft::LogIndex(8), {2, 2}, findings);
  EXPECT_FALSE(findings.first().has_value());
  digests.Check(3, raft::LogIndex(7), {2, 3}, findings);
  EXPECT_TRUE(findings.first().has_value());
}

}  // namespace
}  // namespace jaco::sim
