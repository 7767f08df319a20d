#include "jaco/kv/rocksdb/write_pace.h"

#include <cstddef>
#include <cstdint>

#include "gtest/gtest.h"

namespace jaco::kv {
namespace {

constexpr size_t kLayerBytes = size_t{64} << 20;

// Returns how much is written to the next layer during the flush of a full one.
size_t WrittenDuringFlush(size_t bytes_per_second) {
  size_t written = 0;
  for (int64_t left = kLayerBytes; left > 0;
       written += bytes_per_second / 1000) {
    left -= WritePace({kLayerBytes + written, kLayerBytes}) / 1000;
  }
  return written;
}

TEST(WritePaceTest, AFlushTakesSecondsUnderALightLoad) {
  EXPECT_GT(WrittenDuringFlush(1'000'000), 2'000'000u);
}

TEST(WritePaceTest, AFlushEndsBeforeWritersHaveToWait) {
  EXPECT_LT(WrittenDuringFlush(50'000'000), kLayerBytes);
  EXPECT_LT(WrittenDuringFlush(2'000'000'000), 2 * kLayerBytes);
}

TEST(WritePaceTest, CompactionsAreUnlimitedBeforeRocksDbSlowsWrites) {
  EXPECT_EQ(WritePace({.excess_files = 11}), WritePace({.is_awaited = true}));
}

}  // namespace
}  // namespace jaco::kv
