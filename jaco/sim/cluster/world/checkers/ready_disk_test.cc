#include "jaco/sim/cluster/world/checkers/ready_disk.h"

#include <gtest/gtest.h>

#include "jaco/sim/cluster/world/testing/fake_node.h"
#include "jaco/storage/promise.h"

namespace jaco::sim {
namespace {

class ReadyDiskTest : public ::testing::Test {
 protected:
  ReadyDiskTest() {
    for (const char* path : {"/d", "/d/raft", "/d/snapshots"}) {
      EXPECT_TRUE(files_.CreateDirectory(path).ok());
    }
  }
  bool NamesLast() {
    Findings findings;
    CheckNamesAreDurable(1, files_, "/d", findings);
    return !findings.first().has_value();
  }
  bool MayBeRepaired(raft::NodeId sole_voter) {
    EXPECT_TRUE(storage::PromiseFile("/d/raft")
                    .Store(files_, {.sole_voter = sole_voter})
                    .ok());
    Findings findings;
    CheckMayBeRepaired(node_.view, files_, "/d", findings);
    return !findings.first().has_value();
  }

  SimFileSystem files_{Prng(1)};
  FakeNode node_{1, {1}};
};

TEST_F(ReadyDiskTest, ASnapshotHasADurableName) {
  ASSERT_TRUE(files_.Open("/d/snapshots/a.tmp", env::OpenMode::kCreate).ok());
  EXPECT_TRUE(NamesLast());
  ASSERT_TRUE(
      files_.Rename("/d/snapshots/a.tmp", "/d/snapshots/a.snapshot").ok());
  EXPECT_FALSE(NamesLast());
  ASSERT_TRUE(files_.SyncDirectory("/d/snapshots").ok());
  EXPECT_TRUE(NamesLast());
}

TEST_F(ReadyDiskTest, RepairingServerIsNotSoleVoter) {
  node_.configuration.voters = {raft::NodeId(1)};
  EXPECT_TRUE(MayBeRepaired(raft::NodeId(1)));
  node_.view.at.repairing = true;
  EXPECT_FALSE(MayBeRepaired(raft::NodeId(1)));
  EXPECT_TRUE(MayBeRepaired(raft::kNoNode));
}

}  // namespace
}  // namespace jaco::sim
