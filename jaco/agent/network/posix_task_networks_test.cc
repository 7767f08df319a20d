#include "jaco/agent/network/posix_task_networks.h"

#include <sched.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/agent/env/testing/host_probes.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/network/bridge/namespace_file.h"
#include "jaco/agent/network/bridge/network_table.h"
#include "jaco/agent/network/bridge/node_links.h"
#include "jaco/agent/network/testing/dns_client.h"
#include "jaco/agent/network/testing/namespace_client.h"
#include "jaco/base/check.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/posix_event_loop.h"
#include "jaco/jobs/dns/transport/dns_listener.h"

namespace jaco::agent {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

// The namespace of another machine that routes through the node.
constexpr char kPeer[] = "/run/peer";
constexpr char kNodeAddress[] = "192.0.2.1";
constexpr char kGateway[] = "172.26.64.1";

NetworkSpec Publishing(uint16_t port, const char* address = kNodeAddress) {
  return {.ports = {{"http", address, port, 80}}};
}

// Moves the test into namespaces of its own, which have no route out.
class TaskNetworksTest : public testing::Test {
 protected:
  void SetUp() override {
    if (!HostAllowsBridges()) GTEST_SKIP() << "needs root, nft and CNI plugins";
    ASSERT_EQ(CheckBridgeSupport(options_), absl::OkStatus());
    ASSERT_EQ(unshare(CLONE_NEWNS), 0);
    ASSERT_EQ(mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), 0);
    ASSERT_EQ(mount("run", "/run", "tmpfs", 0, nullptr), 0);
    Boot();
    Restart({});
  }

  static void Boot() {
    JACO_CHECK(CreateNamespaceFile(kNode).ok() &&
               CreateNamespaceFile(kPeer).ok());
    ShellIn(kNode, R"(ip link add uplink type veth peer eth0 netns /run/peer
        ip address add 192.0.2.1/24 dev uplink; ip link set uplink up)");
    ShellIn(kPeer, R"(ip address add 192.0.2.2/24 dev eth0; ip link set eth0 up
        ip route add default via 192.0.2.1)");
  }

  void Restart(std::set<std::string> kept) {
    networks_.reset();
    networks_ = OpenPosixTaskNetworks(options_, &loop_, &logger_);
    networks_->Sweep(std::move(kept));
    Release({"absent"});
  }

  absl::StatusOr<TaskNetwork> Try(const NetworkId& id, NetworkSpec spec = {}) {
    absl::StatusOr<TaskNetwork> result;
    networks_->Acquire(id, std::move(spec), [&](auto network) {
      result = std::move(network);
      loop_.Stop();
    });
    loop_.Run();
    return result;
  }

  std::string Acquire(const NetworkId& id, NetworkSpec spec = {}) {
    return Try(id, std::move(spec)).value().namespace_path;
  }

  void Release(const NetworkId& id) {
    networks_->Release(id, [this] { loop_.Stop(); });
    loop_.Run();
  }

  static std::string Remains() {
    return ShellIn(kNode, R"(nft list tables; ls /run/jaco-networks
        ip -o link | sed '/ lo:\| uplink/d')");
  }

  std::string Resolve(const std::string& client, const std::string& name,
                      int type, const char* server = kGateway) {
    const env::Descriptor file = SocketIn(client, type, connect, {server, 53});
    const std::string query = DnsQueryFor(name);
    const std::string length =
        type == SOCK_STREAM
            ? jobs::DnsNumber(static_cast<uint16_t>(query.size()))
            : "";
    env::WriteAll(file.get(), length + query);
    std::string answer;
    std::thread reader([&] {
      answer = ReceiveOnce(file);
      loop_.Post([this] { loop_.Stop(); });
    });
    loop_.Run();
    reader.join();
    return DnsSummary(answer.substr(length.size()));
  }

  // Nothing listens at the first DNS server.
  NetworkOptions options_ = {.root = "/agent",
                             .dns_servers = {"192.0.2.2", "127.0.0.53"}};
  env::PosixEventLoop loop_;
  NullLogger logger_;
  std::unique_ptr<TaskNetworks> networks_;
};

TEST_F(TaskNetworksTest, APublishedPortIsReachableFromEverywhere) {
  const std::string web = Acquire({"a"}, Publishing(8080));
  const std::string other = Acquire({"a", "a\ttask"});
  for (const char* filters_bridges : {"0", "1"}) {
    SetNetworkParameter("bridge/bridge-nf-call-iptables", filters_bridges)
        .IgnoreError();
    EXPECT_EQ(SeenAs(kPeer, {kNodeAddress, 8080}, web), "192.0.2.2");
    EXPECT_EQ(SeenAs(kNode, {kNodeAddress, 8080}, web), kNodeAddress);
    EXPECT_EQ(SeenAs(other, {kNodeAddress, 8080}, web), kGateway);
    EXPECT_EQ(SeenAs(web, {kNodeAddress, 8080}, web), kGateway);
    EXPECT_EQ(SeenAs(other, {"172.26.64.2", 80}, web), "172.26.64.3");
    EXPECT_EQ(SeenAs(web, {"192.0.2.2", 80}, kPeer), kNodeAddress);
  }
  EXPECT_EQ(SeenAs(kPeer, {"172.26.64.2", 80}, web), "unreachable");
  Release({"a"});
  EXPECT_EQ(Remains(), "");
}

TEST_F(TaskNetworksTest, LoopbackPortsStayOnTheNode) {
  const std::string web = Acquire({"a"}, Publishing(8080, "127.0.0.1"));
  EXPECT_EQ(SeenAs(kNode, {"127.0.0.1", 8080}, web), kGateway);
  EXPECT_EQ(SeenAs(web, {kGateway, 8080}, web), kGateway);
  EXPECT_EQ(SeenAs(kPeer, {kGateway, 8080}, web), "unreachable");
  ShellIn(web,
          "ip address flush lo; echo 1 "
          ">/proc/sys/net/ipv4/conf/all/route_localnet");
  EXPECT_EQ(SeenAs(web, {"127.0.0.1", 80}, kNode), "unreachable");
}

TEST_F(TaskNetworksTest, ATaskCanSendOnlyFromItsOwnAddresses) {
  const std::string web = Acquire({"a"});
  const std::string other = Acquire({"b"});
  const Endpoint server = {"172.26.64.2", 80};
  EXPECT_EQ(SeenAs(other, server, web), "172.26.64.3");
  ShellIn(other, "ip address add 172.26.64.9/20 dev eth0");
  EXPECT_EQ(SeenAs(web, {"172.26.64.9", 80}, other), "unreachable");
  EXPECT_THAT(ShellIn(web, "ip neighbour show 172.26.64.9"),
              Not(HasSubstr("lladdr")));
  ShellIn(other, "ip link set eth0 address 02:00:00:00:00:09");
  EXPECT_EQ(SeenAs(other, server, web), "unreachable");
  EXPECT_THAT(ShellIn(kNode, "bridge fdb"), Not(HasSubstr(":00:00:09")));
}

TEST_F(TaskNetworksTest, AUdpClientReachesTheReplacement) {
  if (!HostHas("conntrack")) GTEST_SKIP() << "no conntrack";
  Acquire({"keeps-the-bridge"});
  const env::Descriptor client =
      SocketIn(kPeer, SOCK_DGRAM, connect, {kNodeAddress, 8080});
  for (const char* id : {"a", "b"}) {
    const env::Descriptor server = SocketIn(Acquire({id}, Publishing(8080)),
                                            SOCK_DGRAM, bind, {"0.0.0.0", 80});
    std::string heard;
    for (int i = 0; i < 5 && heard != id; ++i) {
      env::WriteAll(client.get(), id);
      heard = ReceiveOnce(server);
    }
    EXPECT_EQ(heard, id);
    Release({id});
  }
}

TEST_F(TaskNetworksTest, ATakenPortIsNamedAndNothingRemains) {
  const env::Descriptor taken =
      SocketIn(kNode, SOCK_STREAM, bind, {"0.0.0.0", 81});
  listen(taken.get(), 1);
  EXPECT_EQ(Try({"a"}, Publishing(81)).status().message(),
            "cannot publish port \"http\" on 192.0.2.1:81: the port is already "
            "in use on this node");
  EXPECT_THAT(Try({"a"}, Publishing(82, "::1")).status().ToString(),
              HasSubstr("IPv4"));
  EXPECT_EQ(Remains(), "");
  Acquire({"a", "first"}, Publishing(82));
  Restart({"a"});
  const env::Descriptor late =
      SocketIn(kNode, SOCK_STREAM, bind, {"0.0.0.0", 82});
  EXPECT_NE(listen(late.get(), 1), 0);
  EXPECT_FALSE(Try({"a", "second"}, Publishing(82)).ok());
  Release({"a", "first"});
  EXPECT_TRUE(Try({"a", "second"}, Publishing(82)).ok());
}

TEST_F(TaskNetworksTest, ModeNoneHasOnlyLoopback) {
  const std::string path = Acquire({"a"}, {NetworkSpec::Mode::kNone});
  EXPECT_EQ(SeenAs(path, {"127.0.0.1", 80}, path), "127.0.0.1");
  EXPECT_EQ(SeenAs(path, {kNodeAddress, 80}, kNode), "unreachable");
  EXPECT_EQ(ShellIn(kNode, "nft list tables"), "");
}

TEST_F(TaskNetworksTest, TheNextAgentKeepsOrSweepsNetworks) {
  const std::string gone = Acquire({"gone"}, Publishing(8081));
  const std::string web = Acquire({"a", "t"}, Publishing(8080));
  ASSERT_TRUE(CreateNamespaceFile(gone + "-without-record").ok());
  networks_.reset();
  EXPECT_EQ(SeenAs(kPeer, {kNodeAddress, 8080}, web), "192.0.2.2");
  Enter(web);
  const int task =
      env::Spawn(FindTool("sleep"), {"sleep", "60"}, {}, {-1, -1, -1}).value();
  Enter(kNode);
  RemoveNamespaceFile(web);  // As in a new mount namespace.
  Restart({"a"});
  kill(task, SIGKILL);
  waitpid(task, nullptr, 0);
  EXPECT_THAT(ShellIn(kNode, "nft list ruleset"), Not(HasSubstr(". 8081")));
  EXPECT_EQ(SeenAs(kPeer, {kNodeAddress, 8080}, web), "192.0.2.2");
  EXPECT_EQ(Try({"a", "t"}, Publishing(8082))->address, "172.26.64.3");
  EXPECT_EQ(SeenAs(kPeer, {kNodeAddress, 8082}, web), "192.0.2.2");
  networks_.reset();
  RemoveTaskNetworks(options_);
  EXPECT_EQ(Remains(), "");
}

TEST_F(TaskNetworksTest, RecordsFromBeforeARebootAreDropped) {
  RemoveNamespaceFile(Acquire({"a"}, Publishing(8080)));
  Boot();
  Restart({"a"});
  EXPECT_EQ(Remains(), "");
  const std::string web = Acquire({"a"}, Publishing(8080));
  EXPECT_EQ(SeenAs(kPeer, {kNodeAddress, 8080}, web), "192.0.2.2");
}

TEST_F(TaskNetworksTest, AddressesRunOutAndAreReused) {
  options_.subnet = "198.51.100.0/29";
  Restart({});
  for (const char* id : {"2", "3", "4", "5", "6"}) Acquire({id});
  EXPECT_THAT(Try({"7"}).status().ToString(), HasSubstr("larger"));
  Release({"4"});
  EXPECT_EQ(Try({"7"})->address, "198.51.100.4");
}

TEST_F(TaskNetworksTest, TwoAgentsShareAMachine) {
  const std::string web = Acquire({"a"}, Publishing(8080));
  NetworkTable second({.root = "/second"});
  const TaskNetwork other = second.Acquire({"b"}, {}).value();
  EXPECT_EQ(other.address, "172.26.80.2");
  EXPECT_EQ(SeenAs(other.namespace_path, {kNodeAddress, 8080}, web), kGateway);
}

TEST_F(TaskNetworksTest, RulesReturnAfterAFirewallReload) {
  if (!HostHas("iptables")) GTEST_SKIP() << "no iptables";
  NetworkTable table(options_);
  const std::string web =
      table.Acquire({"a"}, Publishing(8080))->namespace_path;
  ShellIn(kNode, "nft flush ruleset; iptables -P FORWARD DROP");
  EXPECT_EQ(SeenAs(kPeer, {kNodeAddress, 8080}, web), "unreachable");
  EXPECT_TRUE(table.Repair().ok());
  EXPECT_EQ(SeenAs(kPeer, {kNodeAddress, 8080}, web), "192.0.2.2");
  ShellIn(kNode, "iptables -F; iptables -A FORWARD -j REJECT");
  EXPECT_TRUE(table.Repair().ok());
  EXPECT_EQ(SeenAs(kPeer, {kNodeAddress, 8080}, web), "192.0.2.2");
  ShellIn(kNode, "iptables -D FORWARD -j REJECT");
  EXPECT_TRUE(table.Release({"a"}).ok());
  EXPECT_EQ(ShellIn(kNode, "iptables -S FORWARD"), "-P FORWARD DROP\n");
}

TEST_F(TaskNetworksTest, TasksResolveServicesAndOtherNames) {
  jobs::DnsZone zone("example", nullptr, Prng(1));
  jobs::DnsListener upstream(loop_.io_context(), &zone);
  ASSERT_TRUE(upstream.Listen("0.0.0.0:53").ok());
  const TaskNetwork task = Try({"a"}, {.job_namespace = "test"}).value();
  EXPECT_THAT(task.dns.servers, testing::ElementsAre(kGateway));
  Restart({"a"});
  networks_->SetServiceSource([this](const auto&, auto done) {
    loop_.Post([done = std::move(done)]() mutable {
      done(TaskNetworks::Services{{"db",
                                   {{"10.0.0.1", 1, {}, "", "default"},
                                    {"10.0.0.2", 1, {}, "", "test"}}}});
    });
  });
  for (const int type : {SOCK_DGRAM, SOCK_STREAM}) {
    EXPECT_EQ(Resolve(task.namespace_path, "db.service.consul", type),
              "10.0.0.2");
    EXPECT_EQ(Resolve(kNode, "db.service.jaco", type), "10.0.0.1");
    EXPECT_EQ(Resolve(task.namespace_path, "0a000009.addr.example", type),
              "10.0.0.9");
  }
  EXPECT_FALSE(SocketIn(kPeer, SOCK_STREAM, connect, {kGateway, 53}).ok());
}

TEST_F(TaskNetworksTest, MeshTasksResolveNamesWithAndWithoutTheAgent) {
  if (!HostHas("dnsmasq")) GTEST_SKIP() << "no dnsmasq";
  jobs::DnsZone zone("example", nullptr, Prng(1));
  jobs::DnsListener upstream(loop_.io_context(), &zone);
  ASSERT_TRUE(upstream.Listen("127.0.0.53:53").ok());
  options_.dns_servers = {"127.0.0.53"};
  Restart({});
  networks_->SetServiceSource([this](const auto&, auto done) {
    loop_.Post([done = std::move(done)]() mutable {
      done(
          TaskNetworks::Services{{"db", {{"10.0.0.1", 1, {}, "", "default"}}}});
    });
  });
  networks_->SetMesh({"10.248.0.0/16",
                      "10.248.1.0/24",
                      {},
                      {{"10.248.1.2", "job", {{"net", {"web"}}}}}});
  const TaskNetwork task = Try({"a"}, {.mode = NetworkSpec::Mode::kMesh,
                                       .mesh = {"10.248.1.2", "job", {"net"}}})
                               .value();
  const auto resolve_all = [&] {
    for (const int type : {SOCK_DGRAM, SOCK_STREAM}) {
      std::string answers;
      for (const char* name :
           {"web", "db.service.jaco", "0a000009.addr.example"}) {
        absl::StrAppend(&answers, " ",
                        Resolve(task.namespace_path, name, type,
                                task.dns.servers.at(0).c_str()));
      }
      EXPECT_EQ(answers, " 10.248.1.2 10.0.0.1 10.0.0.9") << type;
    }
  };
  resolve_all();
  // The periodic repair also passes the services to the standby resolver.
  ShellIn(kNode, "nft flush ruleset");
  for (int i = 0; i < 2; ++i) {
    loop_.After(Seconds(2), [this] { loop_.Stop(); });
    loop_.Run();
    Release({"absent"});
  }
  EXPECT_EQ(networks_->MeshStatus(), absl::OkStatus());
  networks_.reset();
  resolve_all();
  RemoveTaskNetworks(options_);
  EXPECT_EQ(Remains(), "");
}

TEST_F(TaskNetworksTest, HostModeWorksWithoutPlugins) {
  options_.cni_path = "/run";
  Restart({});
  EXPECT_THAT(Try({"a"}).status().ToString(), HasSubstr("CNI plugin"));
  EXPECT_EQ(Try({"a"}, {NetworkSpec::Mode::kHost})->dns.servers,
            options_.dns_servers);
}

}  // namespace
}  // namespace jaco::agent
