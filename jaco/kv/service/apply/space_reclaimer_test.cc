#include "jaco/kv/service/apply/space_reclaimer.h"

#include "gtest/gtest.h"
#include "jaco/base/time.h"
#include "jaco/kv/service/testing/manual_loop.h"

namespace jaco::server {
namespace {

class SpaceReclaimerTest : public ::testing::Test {
 protected:
  // Returns the number of defragmentations in the next `time`, none of which
  // frees anything.
  int PassesIn(Duration time, const SpaceReclaimer::Space& space) {
    passes_ = 0;
    for (; time > Duration(); time = time - Seconds(1)) {
      reclaimer_.Update(space);
      loop_.Advance(Seconds(1));
    }
    return passes_;
  }

  testing::ManualLoop loop_;
  int passes_ = 0;
  SpaceReclaimer reclaimer_{&loop_, /*bytes_min=*/100, [this](env::Task done) {
                              ++passes_;
                              done();
                            }};
};

TEST_F(SpaceReclaimerTest, LeavesLittleOrShortLivedGarbageAlone) {
  EXPECT_EQ(PassesIn(Seconds(200), {.bytes = 100, .garbage_bytes = 99}), 0);
  EXPECT_EQ(PassesIn(Seconds(200), {.bytes = 1000, .garbage_bytes = 300}), 0);
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(PassesIn(Seconds(50), {.bytes = 1000, .garbage_bytes = 900}), 0);
    EXPECT_EQ(PassesIn(Seconds(1), {.bytes = 100}), 0);
  }
}

TEST_F(SpaceReclaimerTest, WaitsLongerAfterEachUselessPass) {
  EXPECT_EQ(
      PassesIn(Seconds(60 + 120 + 240), {.bytes = 1000, .garbage_bytes = 400}),
      3);
  EXPECT_EQ(PassesIn(Seconds(1), {.bytes = 600}), 0);
  EXPECT_EQ(PassesIn(Seconds(60), {.bytes = 1000, .garbage_bytes = 400}), 1);
}

TEST_F(SpaceReclaimerTest, WaitsNoLongerAfterAUsefulPass) {
  EXPECT_EQ(PassesIn(Seconds(60), {.bytes = 2000, .garbage_bytes = 1500}), 1);
  EXPECT_EQ(PassesIn(Seconds(60), {.bytes = 1000, .garbage_bytes = 500}), 1);
}

TEST_F(SpaceReclaimerTest, HurriesNearTheQuotaAndOnAFullDisk) {
  EXPECT_EQ(PassesIn(Seconds(1),
                     {.bytes = 950, .garbage_bytes = 90, .quota_bytes = 1000}),
            1);
  EXPECT_EQ(PassesIn(Seconds(1), {.bytes = 860}), 0);
  EXPECT_EQ(PassesIn(Seconds(1),
                     {.bytes = 1000, .garbage_bytes = 100, .lacks_disk = true}),
            1);
}

}  // namespace
}  // namespace jaco::server
