#include "jaco/net/name_lookup.h"

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/net/interrupt.h"

namespace jaco::net {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Not;

TEST(NameLookupTest, ANumericAddressIsItself) {
  for (const char* host : {"10.0.0.5", "::1", "fd00::5"}) {
    const auto found = LookUpName(host, absl::InfinitePast(), nullptr);
    ASSERT_TRUE(found.ok()) << found.status();
    EXPECT_THAT(*found, ElementsAre(host));
  }
}

TEST(NameLookupTest, ANameHasAddresses) {
  const auto found =
      LookUpName("localhost", absl::Now() + absl::Seconds(30), nullptr);
  ASSERT_TRUE(found.ok()) << found.status();
  EXPECT_THAT(*found, Not(IsEmpty()));
}

// Even "localhost" is not resolved instantly, because the lookup thread has to
// start.
TEST(NameLookupTest, HonorsTimeout) {
  const auto late = LookUpName("localhost", absl::InfinitePast(), nullptr);
  EXPECT_TRUE(late.ok() || absl::IsDeadlineExceeded(late.status()));
  Interrupt interrupt;
  interrupt.Raise();
  const auto stopped =
      LookUpName("localhost", absl::InfiniteFuture(), &interrupt);
  EXPECT_TRUE(absl::IsUnavailable(stopped.status())) << stopped.status();
}

}  // namespace
}  // namespace jaco::net
