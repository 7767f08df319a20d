#include "jaco/kv/etcd/transport/client_thread.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <thread>

#include "jaco/env/posix/posix_event_loop.h"

namespace jaco::net {
namespace {

TEST(ClientThreadTest, WaitsForTheServerUntilItIsStopped) {
  env::PosixEventLoop server;
  ClientThread thread(&server);
  std::atomic<int> posted = 0;
  const auto expect_posted = [&](int count) {
    while (posted < count) std::this_thread::yield();
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    EXPECT_EQ(posted, count);
  };
  thread.loop().Post([&] {
    for (; posted < 100; ++posted)
      thread.paced_server().Post([&] { server.Stop(); });
  });
  thread.Start();
  expect_posted(ClientThread::kWaitingTasksMax);
  server.Run();
  expect_posted(ClientThread::kWaitingTasksMax + 1);
  thread.Stop();
  EXPECT_EQ(posted, 100);
}

}  // namespace
}  // namespace jaco::net
