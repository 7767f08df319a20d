#include "jaco/agent/copier/rsync.h"

#include "gtest/gtest.h"

namespace jaco::agent::copier {
namespace {

TEST(RsyncTest, OnlyAFixedVersionUpdatesInPlace) {
  EXPECT_FALSE(CanUpdateInPlace("rsync  version 3.2.7  protocol version 32"));
  EXPECT_FALSE(CanUpdateInPlace("rsync  version 2.6.9  protocol version 29"));
  EXPECT_FALSE(CanUpdateInPlace("openrsync: protocol version 29"));
  EXPECT_FALSE(CanUpdateInPlace(""));
  EXPECT_TRUE(CanUpdateInPlace("rsync  version 3.3.0  protocol version 31"));
  EXPECT_TRUE(CanUpdateInPlace("rsync  version v3.10.1  protocol version 32"));
  EXPECT_TRUE(CanUpdateInPlace("rsync  version 4.0.0  protocol version 33"));
}

}  // namespace
}  // namespace jaco::agent::copier
