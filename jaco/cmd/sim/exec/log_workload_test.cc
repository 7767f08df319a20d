#include "jaco/cmd/sim/exec/log_workload.h"

#include <gtest/gtest.h>

#include <utility>

namespace jaco::sim {
namespace {

class LogWorkloadTest : public ::testing::Test {
 protected:
  // Messages are numbered from 1 in the order of these calls.
  ExecRequest Invoke(const std::string& what, uint32_t client = 0) {
    ExecRequest request{.id = ++requests_,
                        .call = {.what = what, .client = client}};
    log_.Invoke(request);
    return request;
  }
  void Acknowledge(const ExecRequest& request, int64_t offset) {
    log_.Complete(request, {.type = "send_ok", .offset = offset}, Instant());
  }
  void Send(int64_t offset) { Acknowledge(Invoke("log-send"), offset); }
  // Returns true if the client retries.
  bool Poll(ReplyLine::Records records, const std::string& what = "log-poll") {
    ReplyLine reply{.type = "poll_ok"};
    reply.msgs["a"] = std::move(records);
    return log_.Complete(Invoke(what), reply, Instant())->retry;
  }
  std::string Rule() const {
    const std::string detail = findings_.first().value_or(Violation()).detail;
    return detail.substr(0, detail.find(';'));
  }

  Findings findings_;
  LogWorkload log_{findings_};
  int64_t requests_ = 0;
};

TEST_F(LogWorkloadTest, AllowsGapsAndLagUntilTheEnd) {
  Send(3);
  Send(7);
  EXPECT_FALSE(Poll({}));
  EXPECT_FALSE(Poll({{3, 1}}, log_.NextFinalOperation()->what));
  EXPECT_TRUE(Poll({}, log_.NextFinalOperation()->what));
  EXPECT_FALSE(Poll({{7, 2}}, log_.NextFinalOperation()->what));
  EXPECT_FALSE(log_.NextFinalOperation().has_value());
  EXPECT_EQ(Rule(), "");
}

TEST_F(LogWorkloadTest, ReusedOffset) {
  Send(0);
  Send(0);
  EXPECT_EQ(Rule(), "an offset has two messages");
}

TEST_F(LogWorkloadTest, ReorderedSends) {
  Send(1);
  Send(0);
  EXPECT_EQ(Rule(), "a client's sends are out of order");
}

TEST_F(LogWorkloadTest, Duplicate) {
  Send(0);
  Poll({{0, 1}, {1, 1}});
  EXPECT_EQ(Rule(), "a message has two offsets");
}

TEST_F(LogWorkloadTest, Skip) {
  Send(0);
  Send(1);
  Poll({{1, 2}});
  EXPECT_EQ(Rule(), "a poll skips a message");
}

TEST_F(LogWorkloadTest, SkipThatShowsLater) {
  const ExecRequest slow = Invoke("log-send", 1);
  Send(1);
  Poll({{1, 2}});
  EXPECT_EQ(Rule(), "");
  Acknowledge(slow, 0);
  EXPECT_EQ(Rule(), "a poll skips a message");
}

TEST_F(LogWorkloadTest, Repetition) {
  Send(0);
  Poll({{0, 1}});
  Poll({{0, 1}});
  EXPECT_EQ(Rule(), "a poll goes backwards");
}

TEST_F(LogWorkloadTest, InventedMessage) {
  Poll({{0, 9}});
  EXPECT_EQ(Rule(), "no client sent this message to this log");
}

TEST_F(LogWorkloadTest, RejectedMessage) {
  log_.Reject(Invoke("log-send"), Instant());
  Poll({{0, 1}});
  EXPECT_EQ(Rule(), "a rejected message is in the log");
}

}  // namespace
}  // namespace jaco::sim
