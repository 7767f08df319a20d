#include <poll.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include <array>
#include <csignal>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/agent/env/testing/host_probes.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/network/bridge/namespace_file.h"
#include "jaco/agent/network/bridge/network_table.h"
#include "jaco/agent/network/detached_program.h"
#include "jaco/agent/network/mesh/mesh_key.h"
#include "jaco/agent/network/mesh/mesh_trial.h"
#include "jaco/agent/network/posix_task_networks.h"
#include "jaco/agent/network/testing/dns_client.h"
#include "jaco/agent/network/testing/namespace_client.h"
#include "jaco/env/posix/process_table.h"

namespace jaco::agent {
namespace {

using ::testing::HasSubstr;

constexpr char kOtherNode[] = "/run/other";
constexpr char kLanMachine[] = "/run/lan";  // It routes through kNode.

// The third number of an address tells the node.
constexpr char kWeb[] = "10.248.0.2";
constexpr char kCache[] = "10.248.0.3";
constexpr char kBlog[] = "10.248.0.4";
constexpr char kDb[] = "10.248.1.2";

// Two nodes and another machine, in namespaces that have no route out.
class NodeMeshTest : public testing::Test {
 protected:
  void SetUp() override {
    if (!HostAllowsBridges()) GTEST_SKIP() << "needs root, nft and CNI plugins";
    ASSERT_EQ(CheckBridgeSupport({}), absl::OkStatus());
    for (const char* tool : {"dnsmasq", "wg", "wireguard-go", "iptables"}) {
      if (!HostHas(tool)) GTEST_SKIP() << "no " << tool;
    }
    ASSERT_EQ(unshare(CLONE_NEWNS), 0);
    ASSERT_EQ(mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), 0);
    ASSERT_EQ(mount("run", "/run", "tmpfs", 0, nullptr), 0);
    Boot();
    for (const size_t node : {0U, 1U}) {
      mkdir(RootOf(node).c_str(), 0700);
      peers_.at(node) = {LoadOrCreateMeshKey(RootOf(node))->public_key,
                         absl::StrCat("192.0.2.", node + 1, ":51820"),
                         absl::StrCat("10.248.", node, ".0/24")};
      Restart(node, {});
    }
  }

  // Every test also checks that nothing remains.
  void TearDown() override {
    if (!tables_[1]) return;
    for (const size_t node : {0U, 1U}) {
      Restart(node, {});
      On(node).SetMesh({});
    }
    for (const char* machine : machines_) {
      EXPECT_EQ(
          ShellIn(
              machine,
              R"((nft list ruleset; ip link; ip rule; ls /run/jaco-*/ /run/wireguard) |
          sed -n '/jacom\|10.248/p')"),
          "");
    }
    EXPECT_THAT(env::Children(), testing::IsEmpty());
  }

  static void Boot() {
    for (const char* path : {kNode, kOtherNode, kLanMachine})
      JACO_CHECK(CreateNamespaceFile(path).ok());
    ShellIn(kLanMachine, R"sh(ip link add lan up type bridge
        ip address add 192.0.2.9/24 dev lan; ip route add default via 192.0.2.1
        for node in node other; do
          ip link add $node up master lan type veth peer eth0 netns /run/$node
          nsenter --net=/run/$node sh -ec "ip link set eth0 up
            ip address add 192.0.2.$((i += 1))/24 dev eth0
            ip route add default via 192.0.2.9
            echo 1 >/proc/sys/net/ipv4/conf/all/rp_filter"
        done)sh");
  }

  static std::string RootOf(size_t node) {
    return absl::StrCat("/run/agent", node);
  }

  NetworkTable& On(size_t node) {
    Enter(machines_.at(node));
    return *tables_.at(node);
  }

  void Restart(size_t node, const std::set<std::string>& kept) {
    tables_.at(node).emplace(NetworkOptions{
        .root = RootOf(node), .dns_servers = {"192.0.2.9"}, .mesh_mtu = mtu_});
    EXPECT_EQ(On(node).Sweep(kept), absl::OkStatus());
  }

  MeshView ViewOf(size_t node) const {
    return {"10.248.0.0/16",
            peers_.at(node).subnet,
            {peers_.at(1 - node)},
            members_,
            keeps_client_addresses_};
  }

  void SendViews() {
    for (const size_t node : {0U, 1U}) {
      On(node).SetMesh(ViewOf(node));
      EXPECT_EQ(On(node).mesh().AnyError(), absl::OkStatus());
    }
  }

  // The allocation's ID is its address.
  void Add(const std::string& address, const MeshMembership& membership,
           NetworkSpec spec = {}) {
    members_.push_back({address, "job", {membership}});
    SendViews();
    spec.mode = NetworkSpec::Mode::kMesh;
    spec.mesh = {address, "job", {membership.network}, spec.mesh.internal};
    paths_[address] = On(*ParseIpv4(address) >> 8 & 1)
                          .Acquire({address}, spec)
                          .value()
                          .namespace_path;
  }

  void AddShopAndBlog() {
    Add(kWeb, {"shop"});
    Add(kCache, {"shop"});
    Add(kBlog, {"blog"});
    Add(kDb, {"shop", {"db"}});
    EXPECT_TRUE(Reaches(kWeb, kDb));
  }

  // A place is a member's address or the path of a namespace.
  std::string PathOf(const std::string& place) const {
    return paths_.contains(place) ? paths_.at(place) : place;
  }

  // Sends datagrams, so that a leak in only one direction shows too.
  bool Delivers(const std::string& from, const std::string& address,
                const std::string& to, int attempts) const {
    const env::Descriptor server =
        SocketIn(PathOf(to), SOCK_DGRAM, bind, {address, 53});
    const env::Descriptor client =
        SocketIn(PathOf(from), SOCK_DGRAM, connect, {address, 53});
    EXPECT_TRUE(server.ok() && client.ok());
    pollfd readable = {.fd = server.get(), .events = POLLIN};
    for (int i = 0; i < attempts; ++i) {
      env::WriteAll(client.get(),
                    std::string(3000, 'x'));  // More than the MTU.
      if (poll(&readable, 1, 150) == 1) return true;
    }
    return false;
  }
  bool Reaches(const std::string& from, const std::string& member) const {
    return Delivers(from, member, member, 150);
  }
  bool IsBlocked(const std::string& from, const std::string& member) const {
    return !Delivers(from, member, member, 1);
  }

  std::string Lookup(const std::string& member, const std::string& name) const {
    const env::Descriptor file = SocketIn(PathOf(member), SOCK_DGRAM, connect,
                                          {kMemberResolverAddress, 53});
    env::WriteAll(file.get(), DnsQueryFor(name));
    return DnsSummary(ReceiveOnce(file));
  }

  // Waits for a new name, because dnsmasq reloads its hosts in the background.
  std::string AwaitName(const std::string& member,
                        const std::string& name) const {
    for (int i = 0; i < 500 && Lookup(member, name) == "NXDOMAIN"; ++i)
      poll(nullptr, 0, 20);
    return Lookup(member, name);
  }

  static void StopPrograms(size_t node) {
    const std::string directory =
        "/run/jaco-networks-mesh/" + MeshNameOf(RootOf(node)) + "/";
    for (const std::string& name : NamesInPath(directory)) {
      const DetachedProgram program(directory + name.substr(0, name.find('.')));
      while (program.Signal(SIGKILL)) poll(nullptr, 0, 5);
    }
  }

  std::array<const char*, 2> machines_ = {kNode, kOtherNode};
  std::array<MeshPeer, 2> peers_;
  int mtu_ = NetworkOptions().mesh_mtu;
  bool keeps_client_addresses_ = false;
  std::array<std::optional<NetworkTable>, 2> tables_;
  std::vector<MeshMember> members_;
  std::map<std::string, std::string> paths_;
};

TEST_F(NodeMeshTest, OnlyMembersAndNodesReachAMember) {
  AddShopAndBlog();
  const std::string bridged = On(0).Acquire({"b"}, {})->namespace_path;
  for (const char* member : {kCache, kDb}) {
    EXPECT_EQ(SeenAs(PathOf(kWeb), {member, 80}, PathOf(member)), kWeb);
    EXPECT_EQ(SeenAs(kNode, {member, 80}, PathOf(member)), "10.248.0.1");
    for (const char* from : {kBlog, kLanMachine, bridged.c_str()}) {
      EXPECT_TRUE(IsBlocked(from, member)) << from << " to " << member;
    }
  }
  EXPECT_FALSE(Delivers(kWeb, "10.248.1.1", kOtherNode, 1));
  ShellIn(kNode,
          "for f in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 >$f; done");
  for (const char* from : {kBlog, kLanMachine}) {
    ShellIn(PathOf(from), R"(ip address add 10.248.0.2/32 dev lo
        ip route flush 10.248.0.0/16
        ip route replace $(ip route show default) src 10.248.0.2)");
    EXPECT_TRUE(IsBlocked(from, kCache) && IsBlocked(from, kDb)) << from;
  }
  EXPECT_EQ(AwaitName(kWeb, "db"), kDb);
  EXPECT_EQ(Lookup(kBlog, "db"), "NXDOMAIN");
  // The receiving node does not rely on the sender's view.
  members_.erase(members_.begin());
  On(1).SetMesh(ViewOf(1));
  EXPECT_TRUE(IsBlocked(kWeb, kDb));
  // The servers give the address of a running allocation to another one.
  members_[0].allocation = "another";
  SendViews();
  EXPECT_TRUE(IsBlocked(kCache, kDb) && IsBlocked(kNode, kCache));
}

TEST_F(NodeMeshTest, PortsLeadInAndOnlyExternalNetworksLeadOut) {
  ShellIn(kNode, "iptables -P FORWARD DROP");
  Add(kWeb, {"shop"},
      {.ports = {{"a", "192.0.2.1", 81, 80}, {"b", "127.0.0.1", 82, 80}}});
  Add(kDb, {"shop"}, {.mesh = {.internal = true}});
  EXPECT_TRUE(Reaches(kDb, kWeb));
  const std::string web = PathOf(kWeb);
  const std::string bridged =
      On(0)
          .Acquire({"b"}, {.ports = {{"c", "192.0.2.1", 83, 80}}})
          ->namespace_path;
  EXPECT_EQ(SeenAs(kLanMachine, {"192.0.2.1", 81}, web), "192.0.2.9");
  EXPECT_EQ(SeenAs(kNode, {"192.0.2.1", 81}, web), "192.0.2.1");
  EXPECT_EQ(SeenAs(web, {"192.0.2.1", 81}, web), "10.248.0.1");
  EXPECT_EQ(SeenAs(bridged, {"192.0.2.1", 81}, web), "10.248.0.1");
  EXPECT_EQ(SeenAs(kNode, {"127.0.0.1", 82}, web), "10.248.0.1");
  EXPECT_EQ(SeenAs(web, {"192.0.2.1", 83}, bridged), "172.26.64.1");
  EXPECT_EQ(SeenAs(web, {"192.0.2.9", 80}, kLanMachine), "192.0.2.1");
  EXPECT_EQ(SeenAs(web, {"10.248.0.1", 80}, kNode), kWeb);
  EXPECT_FALSE(Delivers(kDb, "192.0.2.9", kLanMachine, 1));
  EXPECT_FALSE(Delivers(kDb, "192.0.2.2", kOtherNode, 1));
  EXPECT_EQ(Lookup(kDb, "www.example"), "NXDOMAIN");
  // The ingress forwards ports in this way.
  ShellIn(kNode, R"(nft 'table ip ingress { chain in {
      type nat hook prerouting priority -100
      tcp dport 84 dnat to 10.248.1.2:80; }; }')");
  for (const char* from : {kLanMachine, web.c_str()}) {
    EXPECT_EQ(SeenAs(from, {"192.0.2.1", 84}, PathOf(kDb)), "10.248.0.1");
  }
  ShellIn(kNode, "nft delete table ip ingress");
}

TEST_F(NodeMeshTest, DriftFailsClosedAndIsRepaired) {
  AddShopAndBlog();
  EXPECT_FALSE(On(0).RepairMesh(true, ""));
  const std::string name = "n=" + MeshNameOf(RootOf(0)) + "\n";
  ShellIn(kNode, name + "nft insert rule inet $n isolate goto admit");
  EXPECT_TRUE(Reaches(kBlog, kCache));
  EXPECT_TRUE(On(0).RepairMesh(false, ""));
  for (const char* change :
       {"ip rule delete priority 91", "nft flush ruleset",
        "nft flush chain inet $n isolate", "ip link delete $n",
        "ip link set ${n}0002 down", "ip route flush dev ${n}wg",
        "wg set ${n}wg peer $(wg show ${n}wg peers) remove"}) {
    ShellIn(kNode, name + change);
    EXPECT_TRUE(IsBlocked(kBlog, kCache)) << change;
    On(0).RepairMesh(true, "");
    EXPECT_TRUE(Reaches(kWeb, kDb)) << change;
  }
  StopPrograms(0);
  On(0).RepairMesh(false, "");
  EXPECT_TRUE(Reaches(kDb, kWeb));
  EXPECT_EQ(AwaitName(kWeb, "db"), kDb);
}

TEST_F(NodeMeshTest, TheNextAgentAdoptsOrRebuildsTheMesh) {
  AddShopAndBlog();
  const auto programs = env::Children();
  RemoveNamespaceFile(PathOf(kWeb));  // As in a new mount namespace.
  Restart(0, {kWeb, kCache, kBlog});
  EXPECT_TRUE(Reaches(kWeb, kDb));
  members_.back().networks[0].aliases = {"pg"};
  SendViews();
  EXPECT_EQ(AwaitName(kWeb, "pg"), kDb);
  EXPECT_TRUE(Reaches(kWeb, kDb) && IsBlocked(kBlog, kWeb));
  EXPECT_EQ(env::Children(), programs);

  for (const size_t node : {0U, 1U}) StopPrograms(node);
  for (const auto& [address, path] : paths_) RemoveNamespaceFile(path);
  Boot();
  for (const size_t node : {0U, 1U}) Restart(node, {kWeb, kDb});
  members_.clear();
  AddShopAndBlog();

  peers_[0].subnet = "10.248.2.0/24";
  Add("10.248.2.2", {"shop"});
  EXPECT_TRUE(Reaches("10.248.2.2", kDb));
}

TEST_F(NodeMeshTest, AFormerAddressLeadsToItsSuccessor) {
  constexpr char kSecond[] = "10.248.0.5", kThird[] = "10.248.1.6";
  AddShopAndBlog();
  const env::Descriptor flow =
      SocketIn(PathOf(kWeb), SOCK_DGRAM, connect, {kDb, 81});
  const auto flow_reaches = [&](const char* member) {
    const env::Descriptor server =
        SocketIn(PathOf(member), SOCK_DGRAM, bind, {member, 81});
    env::WriteAll(flow.get(), "x");
    return ReceiveOnce(server) == "x";
  };
  EXPECT_TRUE(flow_reaches(kDb));
  members_.back().networks[0].aliases.clear();  // It is stopping.
  Add(kSecond, {"shop", {"added", "db"}});
  EXPECT_EQ(SeenAs(PathOf(kWeb), {kDb, 80}, PathOf(kSecond)), kWeb);
  EXPECT_TRUE(flow_reaches(kSecond));
  EXPECT_TRUE(Reaches(kSecond, kDb));  // Its own group is exempt.

  Restart(0, {kWeb, kCache, kBlog, kSecond});
  SendViews();
  members_.resize(3);
  Add(kThird, {"shop", {"db"}});
  EXPECT_EQ(SeenAs(PathOf(kWeb), {kDb, 80}, PathOf(kThird)), kWeb);
  EXPECT_TRUE(flow_reaches(kThird));
  EXPECT_EQ(SeenAs(PathOf(kBlog), {kDb, 80}, PathOf(kThird)), "unreachable");

  members_.push_back({.address = kDb,
                      .job = "other",
                      .networks = {{"shop"}},
                      .allocation = kDb});
  SendViews();
  EXPECT_TRUE(Reaches(kWeb, kDb));
}

TEST_F(NodeMeshTest, ALowerMtuPassesAPathThatDropsLargePackets) {
  ShellIn(kLanMachine, "ip link set other mtu 1300");
  mtu_ = 1220;
  Restart(0, {});
  AddShopAndBlog();
}

TEST_F(NodeMeshTest, ABlockedTunnelIsReported) {
  ShellIn(kLanMachine, "ip link set other nomaster");
  peers_[1].responds_to_probes = true;
  Add(kWeb, {"shop"});
  Add(kDb, {"shop"});
  const auto tunnel_error = [this](bool is_awaited) {
    std::string text;
    for (int i = 0; i < 120; ++i, poll(nullptr, 0, 500)) {
      On(0).RepairMesh(false, "");
      for (text.clear(); const auto& fault : On(0).mesh().health().faults) {
        if (fault.kind() == NetworkFault::KIND_TUNNEL) text = fault.text();
      }
      if (text.empty() != is_awaited) break;
    }
    return text;
  };
  EXPECT_THAT(tunnel_error(true),
              HasSubstr("192.0.2.2:51820 does not respond"));
  ShellIn(kLanMachine, "ip link set other master lan");
  EXPECT_EQ(tunnel_error(false), "");
}

TEST_F(NodeMeshTest, AMemberWithoutRoutesIsReported) {
  for (const char* member : {kWeb, kCache, kBlog}) Add(member, {"shop"});
  ShellIn(PathOf(kWeb), "ip link set eth0 down; ip link set eth0 up");
  ShellIn(PathOf(kCache), "ip route delete default");  // As for a VPN.
  const auto subjects = [this](bool is_awaited) {
    std::vector<std::string> all;
    for (int i = 0; i < 120; ++i, poll(nullptr, 0, 500)) {
      On(0).RepairMesh(true, "");
      for (all.clear(); const auto& fault : On(0).mesh().health().faults) {
        if (fault.kind() == NetworkFault::KIND_ADDRESS)
          all.push_back(fault.subject());
      }
      if (all.empty() != is_awaited) break;
    }
    return all;
  };
  EXPECT_THAT(subjects(true), testing::ElementsAre(kWeb));
  EXPECT_EQ(ShellIn(PathOf(kCache), "ip route show default"), "");
  EXPECT_TRUE(Reaches(kCache, kBlog) && Reaches(kBlog, kCache));
  ShellIn(PathOf(kWeb), "ip route add default via 10.248.0.1 dev eth0 onlink");
  EXPECT_THAT(subjects(false), testing::IsEmpty());
  EXPECT_TRUE(Reaches(kBlog, kWeb));
}

TEST_F(NodeMeshTest, AConfinedNodeSeesClientsButReachesNoOtherMember) {
  keeps_client_addresses_ = peers_[1].is_confined = true;
  AddShopAndBlog();
  ShellIn(kNode, absl::StrCat(R"(nft 'table ip test { chain c {
      type nat hook prerouting priority -99; tcp dport 8080 dnat to )",
                              kDb, ":80; }; }'"));
  EXPECT_EQ(SeenAs(kLanMachine, {"192.0.2.1", 8080}, PathOf(kDb)), "192.0.2.9");
  ShellIn(kNode, "nft delete table ip test");
  EXPECT_TRUE(Reaches(kDb, kWeb));
  EXPECT_TRUE(IsBlocked(kOtherNode, kWeb));
}

TEST_F(NodeMeshTest, AgentsOnOneMachineNeedNoTunnel) {
  machines_[1] = kNode;
  peers_[1].endpoint = peers_[0].endpoint;
  AddShopAndBlog();
  EXPECT_EQ(SeenAs(PathOf(kDb), {kWeb, 80}, PathOf(kWeb)), kDb);
  EXPECT_TRUE(IsBlocked(kBlog, kDb));
  EXPECT_EQ(ShellIn(kNode, "wg show interfaces"), "");
}

TEST_F(NodeMeshTest, ErrorsNameTheirCause) {
  const auto error_for = [this](const char* address) {
    return On(0)
        .Acquire({"a"}, {.mode = NetworkSpec::Mode::kMesh, .mesh = {address}})
        .status()
        .ToString();
  };
  ShellIn(kNode, "ip route add 10.248.9.0/24 dev eth0");
  On(0).SetMesh(ViewOf(0));
  EXPECT_THAT(error_for(kWeb), HasSubstr("route to 10.248.9.0/24 on eth0"));
  ShellIn(kNode, "ip route delete 10.248.9.0/24");
  env::Descriptor taken = SocketIn(kNode, SOCK_DGRAM, bind, {"0.0.0.0", 51820});
  EXPECT_THAT(error_for(kWeb), HasSubstr("UDP port 51820"));
  EXPECT_FALSE(On(0).mesh().status().ok());
  taken = env::Descriptor();
  AddShopAndBlog();
  EXPECT_THAT(error_for(kWeb), HasSubstr("still in use"));
  EXPECT_THAT(error_for(kDb), HasSubstr("not in this node's subnet"));
}

TEST_F(NodeMeshTest, TheSelfTestNoticesRulesWithoutEffect) {
  EXPECT_EQ(CheckMeshSupport({.root = RootOf(0)}).value(),
            peers_[0].public_key);
  const std::string nft = FindTool("nft");
  ShellIn(kNode, "nft=" + nft + R"(; cd /run; cp $nft real
      printf '#!/bin/sh\nsed "s/ drop/ goto admit/" | /run/real -f -' >fake
      chmod +x fake; mount --bind fake $nft)");
  EXPECT_THAT(TryMeshIsolation().ToString(),
              HasSubstr("arrived from another network"));
  EXPECT_EQ(umount(nft.c_str()), 0);
}

// Hardened hosts set arp_ignore, and new namespaces inherit it.
TEST_F(NodeMeshTest, LinksFollowNewMacAddressesWithAnyArpIgnore) {
  Add(kWeb, {"shop"});
  Add(kCache, {"shop"});
  for (const std::string value : {"0", "1", "2"}) {
    SCOPED_TRACE("arp_ignore " + value);
    for (const char* place : {kNode, kWeb, kCache}) {
      ShellIn(PathOf(place), absl::StrCat("cd /proc/sys/net/ipv4/conf; echo ",
                                          value, " | tee */arp_ignore"));
    }
    for (const char* member : {kWeb, kCache})
      ShellIn(PathOf(member), "ip link delete eth0");
    On(0).RepairMesh(true, "");
    EXPECT_TRUE(Delivers(kWeb, kCache, kCache, 30));
    EXPECT_EQ(
        ShellIn(PathOf(kWeb), "cat /proc/sys/net/ipv4/conf/all/arp_ignore"),
        value == "0" ? "0\n" : "1\n");

    ShellIn(PathOf(kCache), "ip link set eth0 address 02:00:00:00:00:99");
    EXPECT_TRUE(Delivers(kCache, kWeb, kWeb, 30));
    EXPECT_TRUE(Delivers(kWeb, kCache, kCache, 30));

    ShellIn(kNode, absl::StrCat("ip link set ", MeshNameOf(RootOf(0)),
                                "0002 address 02:00:00:00:00:77"));
    ShellIn(PathOf(kWeb), "ip neighbor flush dev eth0");  // As time would.
    EXPECT_TRUE(Delivers(kWeb, kCache, kCache, 30));
  }
}

TEST_F(NodeMeshTest, ALinkOfAnOlderAgentWorksWithArpIgnore) {
  Add(kWeb, {"shop"});
  Add(kCache, {"shop"});
  ShellIn(kNode, absl::StrCat("ip address delete 10.248.0.1/24 dev ",
                              MeshNameOf(RootOf(0)), "0002"));
  Restart(0, {kWeb, kCache});
  SendViews();
  ShellIn(kNode, "echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore");
  EXPECT_TRUE(Delivers(kWeb, kCache, kCache, 30));
}

TEST_F(NodeMeshTest, FixedAddressesLeadToTheirSocketsWithinANetwork) {
  Add(kWeb, {"shop", {"172.20.0.3"}});
  Add(kBlog, {"blog"});
  Add(kDb, {"shop", {"172.20.0.2", "172.20.0.5"}});
  for (const char* address : {"172.20.0.2", "172.20.0.5", kDb})
    EXPECT_TRUE(Delivers(kWeb, address, kDb, 150)) << address;
  EXPECT_FALSE(Delivers(kBlog, "172.20.0.5", kDb, 1));
}

TEST_F(NodeMeshTest, AUdpFlowFollowsAFixedAddress) {
  Add(kWeb, {"shop"});
  const env::Descriptor client =
      SocketIn(PathOf(kWeb), SOCK_DGRAM, connect, {"172.20.0.5", 99});
  for (const char* holder : {kCache, kBlog}) {
    members_.resize(1);
    Add(holder, {"shop", {"172.20.0.5"}});
    env::WriteAll(client.get(), holder);  // Nothing listens yet.
    const env::Descriptor server =
        SocketIn(PathOf(holder), SOCK_DGRAM, bind, {"172.20.0.5", 99});
    env::WriteAll(client.get(), holder);
    EXPECT_EQ(ReceiveOnce(server), holder);
  }
}

}  // namespace
}  // namespace jaco::agent
