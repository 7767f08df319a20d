#include "jaco/ops/monitor/raft_metrics.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/net/api/metrics_text.h"

namespace jaco::net {

namespace {

using ::testing::HasSubstr;
using ::testing::Not;

TEST(RaftMetricsTest, OnlyALeaderKnowsHowFarTheOthersAre) {
  server::AgentInfo info = {
      .member = true, .self = {.id = 1, .name = "n-1"}, .leader = 1, .term = 4};
  info.configuration.peers = {{1, "n-1"}, {2, "n-2"}};
  info.configuration.peers[1].lag = 7;
  Metrics metrics;
  AppendRaftMetrics(info, &metrics);
  const std::string text = EncodePrometheus(metrics);
  EXPECT_THAT(text, HasSubstr("\njaco_raft_leader 1\n"));
  EXPECT_THAT(text, HasSubstr("\njaco_raft_term 4\n"));
  EXPECT_THAT(text, HasSubstr("jaco_raft_peer_lag{id=\"2\",node=\"n-2\"} 7\n"));
  EXPECT_THAT(text, Not(HasSubstr("id=\"1\"")));
  metrics.clear();
  AppendRaftMetrics({}, &metrics);
  EXPECT_THAT(EncodePrometheus(metrics), HasSubstr("\njaco_raft_member 0\n"));
  EXPECT_EQ(metrics.size(), 1u);
}

}  // namespace

}  // namespace jaco::net
