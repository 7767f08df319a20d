#include "jaco/net/grpc/grpc_timeout.h"

#include <cstdint>
#include <limits>

#include "gtest/gtest.h"

namespace jaco::net {
namespace {

TEST(GrpcTimeoutTest, ReadsEveryUnit) {
  EXPECT_EQ(ParseGrpcTimeout("4989658u"), Microseconds(4'989'658));
  EXPECT_EQ(ParseGrpcTimeout("1n"), Nanoseconds(1));
  EXPECT_EQ(ParseGrpcTimeout("20m"), Milliseconds(20));
  EXPECT_EQ(ParseGrpcTimeout("00000005S"), Seconds(5));
  EXPECT_EQ(ParseGrpcTimeout("2M"), Seconds(120));
  EXPECT_EQ(ParseGrpcTimeout("1H"), Seconds(3600));
}

TEST(GrpcTimeoutTest, TheLongestIsCut) {
  EXPECT_EQ(ParseGrpcTimeout("99999999H"),
            Nanoseconds(std::numeric_limits<int64_t>::max()));
}

TEST(GrpcTimeoutTest, RefusesOtherTexts) {
  for (const char* text : {"", "S", "5", "5s", "123456789S", "-5S", "+5S",
                           " 5S", "5 S", "5.0S", "0x5S"}) {
    EXPECT_EQ(ParseGrpcTimeout(text), std::nullopt) << text;
  }
}

TEST(GrpcTimeoutTest, RoundsUp) {
  EXPECT_EQ(FormatGrpcTimeout(Seconds(5)), "5000000u");
  EXPECT_EQ(FormatGrpcTimeout(Nanoseconds(-1)), "0n");
  EXPECT_EQ(FormatGrpcTimeout(Nanoseconds(100'000'001)), "100001u");
  for (int64_t ns = 1; ns > 0 && ns < std::numeric_limits<int64_t>::max() / 3;
       ns = 3 * ns + 1) {
    const auto back = ParseGrpcTimeout(FormatGrpcTimeout(Nanoseconds(ns)));
    ASSERT_TRUE(back.has_value());
    EXPECT_GE(back->nanoseconds(), ns);
    EXPECT_LE(back->nanoseconds() - ns, ns / 50'000);
  }
}

}  // namespace
}  // namespace jaco::net
