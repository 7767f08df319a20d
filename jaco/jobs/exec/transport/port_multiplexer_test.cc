#include "jaco/jobs/exec/transport/port_multiplexer.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <thread>
#include <utility>

namespace jaco::jobs {
namespace {

struct TestListener {
  TestListener() {
    EXPECT_EQ(bind(file.get(), address.get(), address.size), 0);
    EXPECT_EQ(listen(file.get(), SOMAXCONN), 0);
    getsockname(file.get(), reinterpret_cast<sockaddr*>(&address.storage),
                &address.size);
  }
  env::Descriptor Connect() const {
    env::Descriptor client(socket(AF_INET, SOCK_STREAM, 0));
    EXPECT_EQ(connect(client.get(), address.get(), address.size), 0);
    return client;
  }
  env::Descriptor Accept() const {
    return env::Descriptor(accept(file.get(), nullptr, nullptr));
  }

  env::Descriptor file{socket(AF_INET, SOCK_STREAM, 0)};
  SocketAddress address = *SocketAddress::Parse("127.0.0.1", 0);
};

// The first address of `local_` refuses, and so does the only one of `dead_`.
class PortMultiplexerTest : public testing::Test {
 protected:
  PortMultiplexerTest() {
    signal(SIGPIPE, SIG_IGN);
    shutdown(closed_.file.get(), SHUT_RDWR);
    int ends[2];
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    link_ = env::Descriptor(dup(ends[0]));
    MultiplexerOptions client = {env::Descriptor(ends[0]),
                                 env::Descriptor(dup(ends[0]))};
    client.listeners.emplace_back(dup(local_.file.get()));
    client.listeners.emplace_back(dup(dead_.file.get()));
    client.on_failure = [this](size_t port, absl::string_view why) {
      failures_ += std::to_string(port) + " " + std::string(why);
    };
    MultiplexerOptions node = {env::Descriptor(ends[1]),
                               env::Descriptor(dup(ends[1]))};
    node.targets = {{closed_.address, server_.address}, {closed_.address}};
    for (MultiplexerOptions* options : {&client, &node}) {
      threads_.emplace_back([end = std::move(*options)]() mutable {
        EXPECT_TRUE(RunPortMultiplexer(std::move(end)).ok());
      });
    }
  }
  ~PortMultiplexerTest() override { Disconnect(); }

  void Disconnect() {
    shutdown(link_.get(), SHUT_RDWR);
    for (std::thread& thread : threads_) thread.join();
    threads_.clear();
  }
  static bool IsReset(const env::Descriptor& file) {
    char byte = 0;
    return read(file.get(), &byte, 1) < 0 && errno == ECONNRESET;
  }

  TestListener local_, dead_, server_, closed_;
  env::Descriptor link_;
  std::string failures_;
  std::vector<std::thread> threads_;
};

TEST_F(PortMultiplexerTest, AResponseCanFollowTheEndOfTheRequest) {
  for (size_t i = 0; i < 2 * kForwardedConnectionsMax + 1; ++i) {
    const env::Descriptor client = local_.Connect();
    env::WriteAll(client.get(), "ping");
    shutdown(client.get(), SHUT_WR);
    env::Descriptor server = server_.Accept();
    ASSERT_EQ(env::ReadRest(server.get(), 100), "ping");
    env::WriteAll(server.get(), "pong");
    server = env::Descriptor();
    ASSERT_EQ(env::ReadRest(client.get(), 100), "pong");
  }
}

TEST_F(PortMultiplexerTest, ASlowReaderHoldsUpOnlyItsOwnWriter) {
  const env::Descriptor writer = local_.Connect();
  const env::Descriptor slow = server_.Accept();
  const std::string block(64 << 10, 'x');
  size_t sent = 0;
  for (pollfd entry = {writer.get(), POLLOUT}; poll(&entry, 1, 300) == 1;) {
    const ssize_t size =
        send(writer.get(), block.data(), block.size(), MSG_DONTWAIT);
    ASSERT_GT(size, 0);
    sent += static_cast<size_t>(size);
    ASSERT_LT(sent, size_t{256} << 20);
  }
  const env::Descriptor other = local_.Connect();
  env::WriteAll(other.get(), "hi");
  EXPECT_EQ(env::ReadRest(server_.Accept().get(), 2), "hi");
  shutdown(writer.get(), SHUT_WR);
  EXPECT_EQ(env::ReadRest(slow.get(), sent + 1).size(), sent);
}

TEST_F(PortMultiplexerTest, FailuresResetTheConnections) {
  EXPECT_TRUE(IsReset(dead_.Connect()));
  const env::Descriptor client = local_.Connect();
  const env::Descriptor server = server_.Accept();
  Disconnect();
  EXPECT_TRUE(IsReset(client));
  EXPECT_TRUE(IsReset(server));
  EXPECT_EQ(failures_, "1 Connection refused");
}

}  // namespace
}  // namespace jaco::jobs
