#include "jaco/kv/rocksdb/value_usage.h"

#include <cstdint>
#include <optional>
#include <string>

#include "gtest/gtest.h"

namespace jaco::kv {
namespace {

TEST(ValueUsageTest, StaysSmallAndNearlyExact) {
  constexpr Revision kRevisions = 100'000;
  constexpr uint64_t kBytes = 10'000;
  ValueUsage usage;
  usage.Add((kRevisions + 1) * kBytes);
  for (Revision revision = 1; revision <= kRevisions; ++revision)
    usage.Replace(revision, kBytes);
  EXPECT_EQ(usage.latest_bytes(), kBytes);
  EXPECT_LT(usage.Encode().size(), 5000);
  for (Revision revision = 0; revision <= kRevisions; revision += 2500) {
    const auto exact = static_cast<uint64_t>(kRevisions - revision) * kBytes;
    EXPECT_GE(usage.BytesReplacedAfter(revision), exact);
    EXPECT_LE(usage.BytesReplacedAfter(revision),
              exact + kRevisions * kBytes / 100);
  }
  usage.Compact(kRevisions + 1);
  EXPECT_EQ(usage.BytesReplacedAfter(0), 0);
}

TEST(ValueUsageTest, DecodesOnlyWhatItEncodes) {
  ValueUsage usage;
  usage.Add(30);
  usage.Replace(7, 10);
  const std::string bytes = usage.Encode();
  const ValueUsage decoded = ValueUsage::Decode(bytes).value_or(ValueUsage());
  EXPECT_EQ(decoded.latest_bytes(), 20);
  EXPECT_EQ(decoded.BytesReplacedAfter(6), 10);
  EXPECT_EQ(decoded.BytesReplacedAfter(7), 0);
  EXPECT_FALSE(ValueUsage::Decode(bytes + "x").has_value());
  EXPECT_FALSE(ValueUsage::Decode("").has_value());
}

}  // namespace
}  // namespace jaco::kv
