#include "jaco/sim/process/lost_writes.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::sim {
namespace {

TEST(LostWritesTest, NamesOnlyTheFilesThatDiffer) {
  EXPECT_THAT(DescribeLostWrites({{"log", "abcd"}, {"new", ""}, {"same", "x"}},
                                 {{"log", "ab?"}, {"old", ""}, {"same", "x"}}),
              ::testing::ElementsAre("log loses unsynced changes from byte 2 "
                                     "on; it had 4 bytes and now has 3",
                                     ::testing::StartsWith("new disappears"),
                                     ::testing::StartsWith("old reappears")));
}

}  // namespace
}  // namespace jaco::sim
