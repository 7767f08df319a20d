#include "jaco/agent/network/bridge/subnet.h"

#include "gtest/gtest.h"

namespace jaco::agent {
namespace {

TEST(SubnetTest, TheDefaultAvoidsTheNodesRoutes) {
  const auto first = [](const char* address, int bits) {
    const auto subnet =
        ChooseSubnet("", {{"eth0", {*ParseIpv4(address), bits}}});
    return subnet.ok() ? Ipv4Text(subnet->first) : "none";
  };
  EXPECT_EQ(first("0.0.0.0", 0), "172.26.64.0");
  EXPECT_EQ(first("172.26.79.255", 32), "172.26.80.0");
  EXPECT_EQ(first("172.26.0.0", 16), "172.27.0.0");
  EXPECT_EQ(first("172.16.0.0", 12), "none");
}

TEST(SubnetTest, RefusesInvalidSettings) {
  EXPECT_TRUE(ChooseSubnet("10.1.0.0/16", {}).ok());
  for (const char* text :
       {"10.1.0.0", "10.1.0.1/24", "10.0.0.0/8", "10.0.0.0/30", "fd00::/24"}) {
    EXPECT_FALSE(ChooseSubnet(text, {}).ok()) << text;
  }
}

}  // namespace
}  // namespace jaco::agent
