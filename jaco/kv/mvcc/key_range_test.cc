#include "jaco/kv/mvcc/key_range.h"

#include <gtest/gtest.h>

#include <string>

namespace jaco::kv {
namespace {

TEST(KeyRangeTest, WithoutEndIsOneKey) {
  const KeyRange range = RangeOf("k", "");
  EXPECT_TRUE(Contains(range, "k"));
  EXPECT_FALSE(Contains(range, std::string("k\0", 2)));
  EXPECT_FALSE(Contains(range, "j"));
}

TEST(KeyRangeTest, ZeroByteIsNoEnd) {
  const KeyRange range = RangeOf("k", std::string(1, '\0'));
  EXPECT_TRUE(Contains(range, "\xff\xff\xff"));
  EXPECT_FALSE(Contains(range, "j"));
  EXPECT_FALSE(IsEmpty(range));
}

TEST(KeyRangeTest, EndIsExclusiveAndMayBeBelowTheKey) {
  EXPECT_TRUE(Contains(RangeOf("a", "c"), "b"));
  EXPECT_FALSE(Contains(RangeOf("a", "c"), "c"));
  EXPECT_TRUE(IsEmpty(RangeOf("b", "a")));
  EXPECT_TRUE(IsEmpty(RangeOf("b", "b")));
  EXPECT_FALSE(IsEmpty(RangeOf("b", "")));
}

}  // namespace
}  // namespace jaco::kv
