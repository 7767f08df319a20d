#include "jaco/kv/service/response_memory.h"

#include "gtest/gtest.h"

namespace jaco::server {
namespace {

// All responses together may take 2,000 bytes.
constexpr kv::MemoryLimits kLimits = {.request_bytes = 1600,
                                      .ordinary_response_bytes = 100,
                                      .small_response_bytes = 10};

TEST(ResponseMemoryTest, OneLargeReadAtATimeGrows) {
  ResponseMemory memory(kLimits);
  ReadMemory first;
  ReadMemory second;
  EXPECT_TRUE(memory.Claim(first, 200));
  EXPECT_TRUE(memory.Claim(second, 100));
  EXPECT_FALSE(memory.Claim(second, 200));
  EXPECT_EQ(memory.used(), 200);
  EXPECT_FALSE(memory.MayStep(second));
  EXPECT_TRUE(memory.Claim(first, 1600));
  EXPECT_TRUE(memory.MayStep(first));
  EXPECT_TRUE(ResponseMemory(kLimits, /*unsent=*/1600).MayStep(second));
}

TEST(ResponseMemoryTest, ALargeReadKeepsItsResponseWhileItWaits) {
  ResponseMemory memory(kLimits, /*unsent=*/1500);
  ReadMemory large;
  EXPECT_TRUE(memory.Claim(large, 200));
  EXPECT_TRUE(memory.Claim(large, 350));
  EXPECT_FALSE(memory.MayStep(large));
  ReadMemory ordinary;
  EXPECT_TRUE(memory.Claim(ordinary, 50));

  ResponseMemory later(kLimits, /*unsent=*/1000);
  later.Add(large);
  EXPECT_TRUE(later.MayStep(large));
}

TEST(ResponseMemoryTest, EventsAndSmallReadsAreTheLastToWait) {
  ResponseMemory memory(kLimits, /*unsent=*/1900);
  ReadMemory read;
  EXPECT_FALSE(memory.Claim(read, 11));
  EXPECT_TRUE(memory.HasRoomForEvents());
  memory.AddResponse(34);
  EXPECT_FALSE(memory.HasRoomForEvents());
  EXPECT_TRUE(memory.Claim(read, 10));
  EXPECT_EQ(memory.WriteAnswerBytes(), 33);
}

}  // namespace
}  // namespace jaco::server
