#include "jaco/kv/service/apply/store_lifecycle.h"

#include "gtest/gtest.h"
#include "jaco/base/time.h"
#include "jaco/kv/service/kv_applier.h"
#include "jaco/kv/service/testing/manual_loop.h"

namespace jaco::server {
namespace {

class StoreLifecycleTest : public ::testing::Test {
 protected:
  ApplyBatch::Opening Open(bool has_space) {
    ApplyBatch batch = lifecycle_.BeginOpening();
    batch.opened = batch.has_rows = has_space;
    lifecycle_.EndOpening(batch);
    return batch.opening;
  }

  testing::ManualLoop loop_;
  StoreLifecycle lifecycle_{&loop_, [] {}};
};

TEST_F(StoreLifecycleTest, BacksOffWhileTheDiskIsFull) {
  EXPECT_FALSE(lifecycle_.NeedsOpening());
  lifecycle_.Use();
  for (const int seconds : {1, 2, 4}) {
    Open(/*has_space=*/false);
    loop_.Advance(Seconds(seconds) - Milliseconds(1));
    EXPECT_FALSE(lifecycle_.NeedsOpening());
    loop_.Advance(Milliseconds(1));
    ASSERT_TRUE(lifecycle_.NeedsOpening());
  }
  EXPECT_EQ(Open(/*has_space=*/true), ApplyBatch::Opening::kOpen);
  EXPECT_TRUE(lifecycle_.is_open());
  EXPECT_TRUE(lifecycle_.TakeDiskWasFull());
}

TEST_F(StoreLifecycleTest, ReplacesACorruptStoreWithASnapshotIfThereIsOne) {
  lifecycle_.Use();
  lifecycle_.OnCorrupt();
  EXPECT_EQ(Open(/*has_space=*/true), ApplyBatch::Opening::kReset);
  lifecycle_.OnCorrupt();
  lifecycle_.SetHasSnapshot(true);
  EXPECT_EQ(Open(/*has_space=*/true), ApplyBatch::Opening::kAdopt);
  EXPECT_FALSE(lifecycle_.NeedsOpening());
}

}  // namespace
}  // namespace jaco::server
