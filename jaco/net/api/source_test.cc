#include "jaco/net/api/source.h"

#include "gtest/gtest.h"

namespace jaco::net {
namespace {

TEST(SourceTest, ANetworkOfIpv6IsOne) {
  EXPECT_EQ(SourceOf("10.0.0.5"), "10.0.0.5");
  EXPECT_EQ(SourceOf("::ffff:10.0.0.5"), "10.0.0.5");
  EXPECT_EQ(SourceOf("2001:db8:0:1::5"), "2001:db8:0:1::/64");
  EXPECT_EQ(SourceOf("2001:db8:0:1:ffff:ffff:ffff:ffff"), "2001:db8:0:1::/64");
  EXPECT_EQ(SourceOf("2001:db8:0:2::5"), "2001:db8:0:2::/64");
  EXPECT_EQ(SourceOf("fe80::5%2"), "fe80::/64%2");
  EXPECT_EQ(SourceOf(""), "");
  EXPECT_EQ(SourceOf("nonsense"), "nonsense");
}

}  // namespace
}  // namespace jaco::net
