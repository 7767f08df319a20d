#include "jaco/sim/process/raft_checker.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace jaco::sim {
namespace {

struct NodeReport {
  uint64_t node = 1;
  RaftNodeState state;
  std::vector<RaftLogEntry> log;
  bool restarted = false;
};

std::string BrokenRaftRule(std::vector<NodeReport> reports) {
  Findings findings;
  RaftChecker checker(findings);
  for (NodeReport& report : reports) {
    if (report.restarted) checker.OnStart(report.node);
    const uint64_t offset = report.state.snapshot_index;
    report.state.last_index = offset + report.log.size();
    checker.Check(report.node, report.state, [&](uint64_t index) {
      return report.log.at(index - offset - 1);
    });
  }
  return findings.first().value_or(Violation()).invariant;
}

constexpr RaftLogEntry kOld = {1, 10};
constexpr RaftLogEntry kRival = {1, 11};
constexpr RaftLogEntry kNew = {2, 20};

TEST(RaftCheckerTest, AllowsTruncationSnapshotsRestartsAndLateLeaders) {
  EXPECT_EQ(BrokenRaftRule(
                {{1, {.term = 1}, {kOld, kOld}},
                 {1, {.term = 2, .commit = 2}, {kOld, kNew}},
                 {2, {.leader = true, .term = 1}},
                 {3, {.leader = true, .term = 3, .snapshot_index = 1}, {kNew}},
                 {1, {.term = 2}, {kOld}, true}}),
            "");
}

TEST(RaftCheckerTest, ChecksElections) {
  const RaftNodeState leader{.leader = true, .term = 2};
  EXPECT_EQ(BrokenRaftRule({{1, leader}, {2, leader}}), "election_safety");
  EXPECT_EQ(BrokenRaftRule({{1, leader, {kNew}}, {1, leader}}),
            "leader_append_only");
  EXPECT_EQ(
      BrokenRaftRule({{1, {.term = 1, .commit = 1}, {kOld}}, {2, leader}}),
      "leader_completeness");
  EXPECT_EQ(BrokenRaftRule({{1, {.vote = 2}}, {1, {.vote = 3}, {}, true}}),
            "durable_vote");
}

TEST(RaftCheckerTest, ChecksLogs) {
  EXPECT_EQ(BrokenRaftRule({{1, {}, {kOld}}, {2, {}, {kRival}}}),
            "log_matching");
  EXPECT_EQ(BrokenRaftRule({{1, {}, {kOld, kNew}}, {2, {}, {kNew, kNew}}}),
            "log_matching");
  EXPECT_EQ(BrokenRaftRule({{1, {}, {kOld, kNew}},
                            {1, {.changed_from = 1}, {kRival, kNew}}}),
            "log_matching");
  for (const uint64_t node : {1u, 2u}) {
    EXPECT_EQ(BrokenRaftRule(
                  {{1, {.commit = 1}, {kOld}}, {node, {.commit = 1}, {kNew}}}),
              "committed_immutable");
  }
}

TEST(RaftCheckerTest, ChecksTheCommitRule) {
  const RaftNodeState leader{
      .leader = true, .term = 2, .commit = 1, .voters = 3};
  EXPECT_EQ(BrokenRaftRule({{2, {}, {kNew}}, {1, leader, {kNew}}}), "");
  EXPECT_EQ(BrokenRaftRule({{2, {}, {kOld}}, {1, leader, {kNew}}}),
            "commit_quorum");
  EXPECT_EQ(BrokenRaftRule({{2, {}, {kOld}}, {1, leader, {kOld}}}),
            "commit_term");
  EXPECT_EQ(
      BrokenRaftRule({{2, {}, {kOld}}, {3, {}, {kOld}}, {1, leader, {kOld}}}),
      "");
}

TEST(RaftCheckerTest, ChecksCounters) {
  EXPECT_EQ(BrokenRaftRule({{1, {.term = 2}}, {1, {.term = 1}}}),
            "monotonicity");
  EXPECT_EQ(BrokenRaftRule({{1, {.applied = 1}, {kOld}}}), "core_invariants");
}

}  // namespace
}  // namespace jaco::sim
