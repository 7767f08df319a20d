#include <algorithm>
#include <cerrno>
#include <memory>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/sim/process/sockets/tcp_socket.h"
#include "jaco/sim/process/sockets/udp_socket.h"

namespace jaco::sim {
namespace {

class SocketsTest : public ::testing::Test {
 protected:
  using State = TcpSocket::State;
  static constexpr SocketAddress kServer{IpOfNode(2), 80};

  explicit SocketsTest(const LinkOptions& link = {})
      : fabric_(queue_, trace_, 1, link),
        ip_(queue_, trace_, fabric_, 1, link) {
    ip_.PowerOn(1);
    ip_.PowerOn(2);
    EXPECT_EQ(listener_->Bind({0, kServer.port}), 0);
    EXPECT_EQ(listener_->Listen(), 0);
  }

  void Run(Duration time) {
    bool over = false;
    queue_.Schedule(queue_.now() + time, kWorldOwner, {},
                    [&over] { over = true; });
    for (Event event; !over && queue_.Pop(&event);) event.task();
  }
  void Connect() {
    ASSERT_EQ(client_->Connect(kServer), 0);
    Run(Seconds(100));
    ASSERT_EQ(client_->state(), State::kConnected);
    server_ = listener_->Accept();
  }

  EventQueue queue_;
  Trace trace_{nullptr};
  Fabric fabric_;
  IpNetwork ip_;
  std::shared_ptr<TcpSocket> listener_ = ip_.Open<TcpSocket>(2);
  std::shared_ptr<TcpSocket> client_ = ip_.Open<TcpSocket>(1);
  std::shared_ptr<TcpSocket> server_;
};

class LossySocketsTest : public SocketsTest {
 protected:
  LossySocketsTest()
      : SocketsTest({.delay_tail = Milliseconds(5),
                     .loss = 100'000,
                     .duplicate = 100'000,
                     .reorder = 500'000}) {}
};

TEST_F(LossySocketsTest, TcpDeliversEveryByteOnceAndInOrder) {
  Connect();
  std::string sent;
  for (int i = 0; i < 500; ++i) {
    const std::string piece = absl::StrCat(i, " ");
    client_->Send(piece);
    sent += piece;
    Run(Milliseconds(1));
  }
  client_->Close();
  Run(Seconds(100));
  EXPECT_EQ(server_->received(), sent);
  EXPECT_TRUE(server_->at_end());
  EXPECT_FALSE(server_->has_error());
}

TEST_F(LossySocketsTest, UdpLosesDuplicatesAndReorders) {
  const auto sender = ip_.Open<UdpSocket>(1);
  const auto receiver = ip_.Open<UdpSocket>(2);
  ASSERT_EQ(receiver->Bind(kServer), 0);
  for (char i = 0; i < 100; ++i) ASSERT_EQ(sender->SendTo(kServer, {&i, 1}), 0);
  Run(Seconds(1));
  std::string received;
  for (const auto& datagram : receiver->received()) received += datagram.data;
  EXPECT_FALSE(std::ranges::is_sorted(received));
  const size_t distinct = std::set(received.begin(), received.end()).size();
  EXPECT_LT(distinct, received.size());
  EXPECT_LT(distinct, 100);
}

TEST_F(SocketsTest, ClosedPortsAndForeignAddressesRefuse) {
  EXPECT_EQ(client_->Connect({0x08080808, 53}), ENETUNREACH);
  EXPECT_EQ(client_->Connect({kServer.ip, 81}), 0);
  const auto udp = ip_.Open<UdpSocket>(1);
  EXPECT_EQ(udp->Connect(kServer), 0);
  EXPECT_EQ(udp->SendTo(kServer, "x"), 0);
  Run(Seconds(1));
  EXPECT_EQ(client_->TakeError(), ECONNREFUSED);
  EXPECT_EQ(udp->TakeError(), ECONNREFUSED);
}

TEST_F(SocketsTest, APortIsTakenUntilItsSocketCloses) {
  const auto second = ip_.Open<TcpSocket>(2);
  EXPECT_EQ(second->Bind({IpOfNode(1), 81}), EADDRNOTAVAIL);
  EXPECT_EQ(second->Bind(kServer), EADDRINUSE);
  listener_->Close();
  EXPECT_EQ(second->Bind({kLoopbackIp, kServer.port}), 0);
  EXPECT_EQ(second->Listen(), 0);
  EXPECT_EQ(client_->Connect(kServer), 0);
  Run(Seconds(1));
  EXPECT_EQ(client_->TakeError(), ECONNREFUSED);
}

TEST_F(SocketsTest, APartitionDelaysBytesAndFinallyBreaksTheConnection) {
  Connect();
  fabric_.Cut(1, 2);
  client_->Send("a");
  Run(Seconds(5));
  EXPECT_EQ(server_->received(), "");
  fabric_.Mend(1, 2);
  Run(Seconds(5));
  EXPECT_EQ(server_->received(), "a");
  fabric_.Cut(1, 2);
  client_->Send("b");
  Run(Seconds(900));
  EXPECT_FALSE(client_->has_error());
  Run(Seconds(30));
  EXPECT_EQ(client_->TakeError(), ETIMEDOUT);
}

TEST_F(SocketsTest, APowerLossShowsOnlyWhenThePeerIsBack) {
  Connect();
  client_->Send("in flight");
  ip_.PowerOff(2);
  Run(Seconds(3));
  EXPECT_FALSE(client_->has_error());
  ip_.PowerOn(2);
  Run(Seconds(5));
  EXPECT_EQ(client_->TakeError(), ECONNRESET);
}

TEST_F(SocketsTest, KeepAliveFindsAPeerThatHasVanished) {
  Connect();
  client_->SetTimeouts({.keep_alive = true,
                        .keep_alive_idle = Seconds(10),
                        .keep_alive_interval = Seconds(1),
                        .keep_alive_probes = 3});
  Run(Seconds(100));
  EXPECT_FALSE(client_->has_error());
  ip_.PowerOff(2);
  Run(Seconds(14));
  EXPECT_EQ(client_->TakeError(), ETIMEDOUT);
}

TEST_F(SocketsTest, ASenderWithAFullWindowLearnsOfAPowerLoss) {
  Connect();
  client_->Send(std::string(client_->send_space(), 'x'));
  Run(Seconds(10));
  ip_.PowerOff(2);
  ip_.PowerOn(2);
  Run(Seconds(30));
  EXPECT_EQ(client_->TakeError(), ECONNRESET);
}

TEST_F(SocketsTest, TheUserTimeoutAppliesToAFullWindow) {
  Connect();
  client_->SetTimeouts({.unacknowledged = Seconds(5)});
  client_->Send(std::string(client_->send_space(), 'x'));
  Run(Seconds(4));
  EXPECT_FALSE(client_->has_error());
  Run(Seconds(2));
  EXPECT_EQ(client_->TakeError(), ETIMEDOUT);
}

TEST_F(SocketsTest, ASynIsRepeatedIfItsResponseIsLostForGood) {
  fabric_.Cut(2, 1);
  EXPECT_EQ(client_->Connect(kServer), 0);
  Run(Milliseconds(100));
  ip_.PowerOff(2);
  ip_.PowerOn(2);
  fabric_.Mend(2, 1);
  Run(Seconds(2));
  EXPECT_EQ(client_->TakeError(), ECONNREFUSED);
}

TEST_F(SocketsTest, ClosingWithUnreadBytesResets) {
  Connect();
  client_->Send("unread");
  Run(Seconds(1));
  server_->Close();
  Run(Seconds(1));
  EXPECT_EQ(client_->TakeError(), ECONNRESET);
}

TEST_F(SocketsTest, TheResetFaultBreaksBothEnds) {
  Connect();
  fabric_.ResetConnection(1, 2);
  EXPECT_EQ(client_->TakeError(), ECONNRESET);
  EXPECT_EQ(server_->TakeError(), ECONNRESET);
}

TEST_F(SocketsTest, ASenderWaitsUntilItsPeerReads) {
  Connect();
  client_->Send(std::string(client_->send_space(), 'x'));
  Run(Seconds(1));
  EXPECT_EQ(client_->send_space(), 0);
  bool notified = false;
  client_->SetObserver([&notified] { notified = true; });
  server_->Consume(10);
  EXPECT_TRUE(notified);
  EXPECT_EQ(client_->send_space(), 10);
}

}  // namespace
}  // namespace jaco::sim
