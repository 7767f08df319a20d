#include "jaco/server/node/advertise_address.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/env/pki.h"

namespace jaco::server {
namespace {

using ::testing::ElementsAre;

class FakeHost final : public env::Host {
 public:
  env::HostFacts Facts(absl::string_view) override { return {}; }
  std::vector<env::HostAddress> Addresses() override { return addresses; }
  std::string FullName() override { return name; }

  std::vector<env::HostAddress> addresses;
  std::string name;
};

class AdvertiseAddressTest : public ::testing::Test {
 protected:
  AdvertiseAddress Of(const std::string& peer, const std::string& api = "",
                      const std::vector<std::string>& hosts = {}) {
    return {peer, api, hosts, &host_};
  }
  std::string ForPeers(const std::string& known = "") {
    return Of("0.0.0.0:7001").ForPeers(known);
  }

  FakeHost host_;
  const env::HostAddress loopback_{"127.0.0.1", "lo", false, true};
  const env::HostAddress eth0_{"10.0.0.5", "eth0", false, true};
  const env::HostAddress eth1_{"192.168.1.2", "eth1", false, true};
  const env::HostAddress earlier_{"10.88.0.1", "aaa0", false, true};
};

TEST_F(AdvertiseAddressTest, ConfiguredAddressWins) {
  host_.addresses = {eth0_};
  EXPECT_EQ(Of("203.0.113.5:17001").ForPeers("10.0.0.5:7001"),
            "203.0.113.5:17001");
  EXPECT_EQ(Of("node-1:7001").ForPeers(""), "node-1:7001");
}

TEST_F(AdvertiseAddressTest, DefaultsToFirstRoutablePrivateAddress) {
  host_.addresses = {{"203.0.113.5", "abc0", false, false},
                     {"10.88.0.1", "cni-podman0", false, true},
                     {"172.17.0.1", "docker0", false, true},
                     eth1_,
                     {"169.254.1.1", "eth2", false, true},
                     loopback_};
  EXPECT_EQ(ForPeers(), "192.168.1.2:7001");
  host_.addresses = {{"fe80::1", "eth0", true, true},
                     {"fd00::5", "eth0", true, true}};
  EXPECT_EQ(ForPeers(), "127.0.0.1:7001") << "nobody listens on IPv6";
  EXPECT_EQ(Of("[::]:7001").ForPeers(""), "[fd00::5]:7001");
}

TEST_F(AdvertiseAddressTest, KeepsKnownAddressWhileHostHasIt) {
  host_.addresses = {earlier_, eth0_, eth1_};
  EXPECT_EQ(ForPeers("192.168.1.2:7001"), "192.168.1.2:7001");
  EXPECT_EQ(ForPeers("192.168.1.2:9001"), "192.168.1.2:7001") << "another port";
  EXPECT_EQ(ForPeers("10.9.9.9:7001"), "10.0.0.5:7001") << "it is gone";
}

// Models machines that have a private network in addition to the shared one.
TEST_F(AdvertiseAddressTest, AdvertisesNearestAddress) {
  host_.addresses = {earlier_, eth0_, eth1_, loopback_};
  EXPECT_EQ(ForPeers("192.168.1.77:7001"), "192.168.1.2:7001")
      << "another lease in the same network";
  EXPECT_EQ(ForPeers(), "10.88.0.1:7001");
  const AdvertiseAddress told("0.0.0.0:7001", "0.0.0.0:7000", {}, &host_,
                              {"node-1:7000", "192.168.1.1:7000"});
  EXPECT_EQ(told.ForPeers(""), "192.168.1.2:7001");
  EXPECT_EQ(told.ForPeers("127.0.0.1:7001"), "192.168.1.2:7001");
  EXPECT_EQ(told.ForPeers("10.0.0.6:7001"), "10.0.0.5:7001");
  EXPECT_EQ(told.ForClients("127.0.0.1:7001"), "192.168.1.2:7000");
}

// Other hosts cannot reach a loopback address.
TEST_F(AdvertiseAddressTest, APublicAddressIsBetterThanNone) {
  host_.addresses = {{"203.0.113.5", "eth0", false, false},
                     {"2001:db8::5", "eth0", true, false},
                     {"fe80::5", "eth0", true, true},
                     loopback_};
  EXPECT_EQ(ForPeers(), "203.0.113.5:7001");
  host_.addresses.erase(host_.addresses.begin());
  EXPECT_EQ(ForPeers(), "127.0.0.1:7001");
  EXPECT_EQ(Of("[::]:7001").ForPeers(""), "[2001:db8::5]:7001");
}

TEST_F(AdvertiseAddressTest, LoopbackDoesNotReplaceBetterAddress) {
  host_.addresses = {loopback_};
  EXPECT_EQ(ForPeers(), "127.0.0.1:7001");
  EXPECT_EQ(ForPeers("10.0.0.5:7001"), "10.0.0.5:7001");
  host_.addresses = {eth0_, loopback_};
  EXPECT_EQ(ForPeers("127.0.0.1:7001"), "10.0.0.5:7001");
}

TEST_F(AdvertiseAddressTest, UsesKnownAddressBeforeFirstScan) {
  host_.addresses = {earlier_};
  EXPECT_EQ(Of("0.0.0.0:7001").Before("10.0.0.5:7001"), "10.0.0.5:7001");
  EXPECT_EQ(Of("0.0.0.0:7001").Before(""), "10.88.0.1:7001");
  EXPECT_EQ(Of("10.0.0.6:7001").Before("10.0.0.5:7001"), "10.0.0.6:7001");
}

TEST_F(AdvertiseAddressTest, AdvertisesSameHostToClientsAndPeers) {
  host_.addresses = {earlier_, eth0_};
  const AdvertiseAddress all = Of("0.0.0.0:7001", "0.0.0.0:7000");
  EXPECT_EQ(all.ForClients("10.0.0.5:7001"), "10.0.0.5:7000");
  EXPECT_EQ(all.ForClients("127.0.0.1:7001"), "10.88.0.1:7000");
  EXPECT_EQ(Of("0.0.0.0:7001", "api.example.net:443").ForClients("n:7001"),
            "api.example.net:443");
}

TEST_F(AdvertiseAddressTest, TheCertificateFollowsTheHost) {
  host_.addresses = {{"172.17.0.1", "docker0", false, true},
                     eth0_,
                     {"2001:db8::5", "eth0", true, false},
                     loopback_};
  host_.name = "node-1.example.net";
  EXPECT_THAT(Of("", "", {"node-1", "10.9.0.1"}).ForCertificate({"a:1"}),
              ElementsAre("node-1", "10.9.0.1", "node-1.example.net"));
  EXPECT_THAT(Of("", "", {"node-1", "0.0.0.0"}).ForCertificate({"10.0.0.5:1"}),
              ElementsAre("node-1", "node-1.example.net", "10.0.0.5"));
  EXPECT_THAT(Of("", "", {"::"}).ForCertificate({"[2001:db8::5]:1"}),
              ElementsAre("node-1.example.net", "2001:db8::5", "10.0.0.5"));
}

TEST_F(AdvertiseAddressTest, LimitsHostsInCertificate) {
  for (int i = 0; i < 40; ++i) {
    host_.addresses.push_back(
        {"10.0.1." + std::to_string(i), "eth0", false, true});
  }
  EXPECT_EQ(Of("", "", {"n", "0.0.0.0"}).ForCertificate({}).size(),
            env::kCertificateHostsMax);
}

TEST(IsLoopbackHostTest, LocalhostIsTheOnlyLoopbackName) {
  for (const char* host : {"127.0.0.1", "127.9.8.7", "::1", "localhost"}) {
    EXPECT_TRUE(IsLoopbackHost(host)) << host;
  }
  for (const char* host :
       {"", "127.0.0.1.example.net", "127.com", "10.0.0.1"}) {
    EXPECT_FALSE(IsLoopbackHost(host)) << host;
  }
}

}  // namespace
}  // namespace jaco::server
