#include "jaco/cluster/membership/etcd_urls.h"

#include <gtest/gtest.h>

namespace jaco::server {
namespace {

TEST(EtcdUrlsTest, AllAddressesOfAHostAreTheOneThatPeersKnow) {
  EXPECT_EQ(UrlAt("http://0.0.0.0:2379", "10.0.0.5:7001"),
            "http://10.0.0.5:2379");
  EXPECT_EQ(UrlAt("https://[::]:2379", "[fd00::5]:7001"),
            "https://[fd00::5]:2379");
}

TEST(EtcdUrlsTest, OthersStayAsTheyAre) {
  for (const char* url : {"http://127.0.0.1:2379", "https://etcd.example:2379",
                          "unix://0.0.0.0"}) {
    EXPECT_EQ(UrlAt(url, "10.0.0.5:7001"), url);
  }
}

TEST(EtcdUrlsTest, PlaceholderMemberIsUnstarted) {
  fsm::Node node;
  node.set_status(fsm::NODE_STATUS_JOINING);
  node.set_address("10.0.0.5:2380");
  const EtcdUrls urls = {.clients = {}, .peers = {"http://10.0.0.5:2380"}};
  EXPECT_TRUE(IsPlaceholder(node, urls));
  EXPECT_FALSE(
      IsPlaceholder(node, {.clients = {}, .peers = {"http://0.0.0.5:1"}}));
  node.set_version("0.1.0");
  EXPECT_FALSE(IsPlaceholder(node, urls));
}

}  // namespace
}  // namespace jaco::server
