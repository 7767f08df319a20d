#include "jaco/sim/report/explanation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/report/explanation_text.h"
#include "jaco/sim/report/recorder.h"
#include "jaco/sim/text_trace.h"

namespace jaco::sim {
namespace {

class ExplanationTest : public ::testing::Test {
 protected:
  static Instant At(int second) { return Instant() + Seconds(second); }

  void Add(int second, EventKind kind, std::string track, std::string text) {
    record_.lines.push_back({.event = static_cast<uint64_t>(second),
                             .at = At(second),
                             .label = {kind, 1},
                             .text = std::move(text),
                             .track = std::move(track)});
  }
  void Call(int second, const std::string& track, std::string text) {
    Add(second, EventKind::kInvoke, track, std::move(text));
    Add(second, EventKind::kReturn, track, "ok");
  }
  std::string Text(const Violation& violation) const {
    return ExplanationText(ExplainViolation(violation, record_));
  }

  RunRecord record_;
};

TEST_F(ExplanationTest, IsEmptyIfNoTrackIsInvolved) {
  Add(1, EventKind::kCrash, "", "");
  EXPECT_EQ(Text({"election_safety", "node 1 and node 2 lead term 9"}), "");
}

TEST_F(ExplanationTest, DrawsOrderAndOverlapButNotDuration) {
  EXPECT_EQ(Text({.evidence = {{"b", At(900), At(901), "get -> 0"},
                               {"a", At(1), At(3), "put\n1 -> ok"},
                               {"c", At(2), std::nullopt, "put 2"},
                               {"dd", At(3), At(3), "expired"}}}),
            "Evidence (time is not to scale):\n"
            "   1.000000 s  a   [---]      put 1 -> ok\n"
            "   2.000000 s  c     [------> put 2 (no response)\n"
            "   3.000000 s  dd      *      expired\n"
            " 900.000000 s  b         [-]  get -> 0\n");
}

TEST_F(ExplanationTest, TellsTheHistoryOfAnObjectUpToTheEvidence) {
  Add(1, EventKind::kLease, "lease 7", "granted");
  Call(2, "client 1", "renew lease 7");
  Call(2, "client 9", "renew lease 70");
  Add(3, EventKind::kCrash, "", "");
  Add(4, EventKind::kLease, "lease 7", "expired");
  Call(5, "client 1", "revoke lease 7");
  Add(6, EventKind::kCrash, "", "");
  EXPECT_EQ(Text({.evidence = {{"lease 7", At(4), At(4), "expired early"}}}),
            "History:\n"
            "   1.000000 s  lease 7   granted\n"
            "   2.000000 s  client 1  renew lease 7 -> ok\n"
            "   3.000000 s  node 1    goes down\n"
            "   4.000000 s  lease 7   expired\n"
            "Evidence:\n"
            "   4.000000 s  lease 7  expired early\n");
}

TEST_F(ExplanationTest, ShowsWhatTheServersDidDuringTheEvidence) {
  Add(1, EventKind::kLog, "", "rare: too early");
  Call(2, "client 1", "put");
  Add(3, EventKind::kCrash, "", "");
  Add(4, EventKind::kLog, "", "rare: a snapshot");
  for (const char* text : {"a", "b", "c", "c", "of another server"}) {
    Add(5, EventKind::kLog, "", text);
  }
  record_.lines.back().label.node = 2;
  Call(6, "client 1", "get");
  Add(7, EventKind::kLog, "", "too late");
  EXPECT_THAT(Text({.evidence = {{"client 1", At(2), At(2), "put"},
                                 {"client 1", At(6), At(6), "get"}}}),
              ::testing::EndsWith("Meanwhile on the servers:\n"
                                  "   3.000000 s  node 1  loses power\n"
                                  "   4.000000 s  node 1  rare: a snapshot\n"
                                  "   5.000000 s  node 1  b\n"
                                  "   5.000000 s  node 1  c\n"));
}

TEST_F(ExplanationTest, FindsTracksInTheDetail) {
  Call(1, "operator 1", "run job web");
  Add(2, EventKind::kDeployment, "deployment web v1", "cancelled");
  Add(3, EventKind::kDeployment, "deployment web v12", "running");
  const Violation violation{"liveness", "deployment web v12 does not finish"};
  EXPECT_THAT(ExplainViolation(violation, record_).tracks,
              ::testing::ElementsAre("deployment web v12"));
  EXPECT_THAT(Text(violation), ::testing::HasSubstr("run job web -> ok"));
}

TEST_F(ExplanationTest, InvolvesTheAllocationsThatWereJustPlacedOnANode) {
  Add(1, EventKind::kHost, "node h1", "ready");
  Add(2, EventKind::kAllocation, "allocation a", "complete on h1");
  Add(3, EventKind::kAllocation, "allocation b", "pending on h1");
  Add(3, EventKind::kAllocation, "allocation c", "pending on h2");
  const Violation violation{.evidence = {{"node h1", At(1), At(1), "ready"}}};
  EXPECT_THAT(ExplainViolation(violation, record_).tracks,
              ::testing::ElementsAre("node h1", "allocation b"));
}

TEST_F(ExplanationTest, KeepsTheResponseToALongRequest) {
  Call(1, "client 1", "put " + std::string(500, 'x'));
  EXPECT_THAT(Text({"lock", "client 1"}),
              ::testing::EndsWith("put ... -> ok\n"));
}

TEST(TrackFilterTest, MatchesWholeWords) {
  const TraceFilter filter{.tracks = {"client 1", "web"}};
  EXPECT_TRUE(filter.Wants({.track = "token client 1"}));
  EXPECT_TRUE(filter.Wants({.track = "allocation cobweb.web[0]"}));
  EXPECT_FALSE(filter.Wants({.track = "allocation cobweb.api[0]"}));
  EXPECT_FALSE(filter.Wants({.track = "client 12"}));
  EXPECT_FALSE(filter.Wants({.text = "client 1"}));
}

}  // namespace
}  // namespace jaco::sim
