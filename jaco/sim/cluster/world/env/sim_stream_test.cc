#include "jaco/sim/cluster/world/env/sim_stream.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/sim/cluster/world/env/buffered_stream.h"

namespace jaco::sim {
namespace {

class SimStreamTest : public ::testing::Test {
 protected:
  void Connect(StreamOptions options = {}) {
    auto ends = SimStream::Connect(client_host_, *server_host_,
                                   std::move(options), Prng(1));
    client_.emplace(std::move(ends.first));
    server_.emplace(std::move(ends.second));
  }

  void RunAll() {
    for (Event event; queue_.Pop(&event);) event.task();
  }

  EventQueue queue_;
  StreamHost client_host_{queue_, kWorld};
  std::unique_ptr<StreamHost> server_host_ =
      std::make_unique<StreamHost>(queue_, 1);
  std::optional<BufferedStream> client_, server_;
};

TEST_F(SimStreamTest, PausedReaderBlocksTheWriterAndLosesNothing) {
  Connect({.buffer_bytes = 100, .split_percent = 50});
  std::string bytes;
  for (int i = 0; i < 1000; ++i) absl::StrAppend(&bytes, i);
  queue_.Pause(1);
  client_->Send(bytes);
  RunAll();
  EXPECT_FALSE(client_->flushed());
  EXPECT_EQ(server_->input(), "");
  queue_.Resume(1);
  RunAll();
  EXPECT_EQ(server_->input(), bytes);
}

TEST_F(SimStreamTest, HalfCloseLeavesTheOtherDirectionOpen) {
  Connect();
  client_->stream().ShutDown(false, [] {});
  RunAll();
  EXPECT_TRUE(absl::IsOutOfRange(server_->end()));
  EXPECT_TRUE(server_->stream().HasHungUp());
  server_->Send("late");
  RunAll();
  EXPECT_EQ(client_->input(), "late");
}

TEST_F(SimStreamTest, CrashWithUnreadInputResetsAndRunsNoCallback) {
  Connect();
  client_->Send("unread");
  server_host_.reset();
  RunAll();
  EXPECT_TRUE(absl::IsUnavailable(client_->end()));
  EXPECT_TRUE(server_->end().ok());
  EXPECT_EQ(client_host_.abandoned(), 1);
}

TEST_F(SimStreamTest, TimeoutClosesTheStream) {
  Connect();
  // The pending read keeps its lack of a deadline.
  server_->stream().SetTimeout(Seconds(1));
  client_->Send("a");
  RunAll();
  EXPECT_TRUE(server_->end().ok());

  server_->Pause();
  client_->Send("b");
  RunAll();
  server_->stream().SetTimeout(Seconds(1));
  server_->Resume();
  RunAll();
  EXPECT_TRUE(absl::IsDeadlineExceeded(server_->end()));
  EXPECT_TRUE(absl::IsOutOfRange(client_->end()));
}

TEST_F(SimStreamTest, RetransmitsAndFinallyGivesUp) {
  Connect({.transmit =
               [this, attempts = 0](auto...) mutable -> std::optional<Instant> {
    if (++attempts != 3) return std::nullopt;
    return queue_.now();
  }});
  client_->Send("a");
  client_->Send("b");
  RunAll();
  EXPECT_EQ(server_->input(), "a");
  EXPECT_TRUE(absl::IsAborted(client_->end()));
}

}  // namespace
}  // namespace jaco::sim
