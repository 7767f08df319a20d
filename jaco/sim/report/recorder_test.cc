#include "jaco/sim/report/recorder.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

namespace jaco::sim {
namespace {

using ::testing::ElementsAre;

TraceLine Line(uint64_t event, EventKind kind, absl::string_view text = "") {
  return {.event = event,
          .at = Instant() + Seconds(static_cast<int64_t>(event)),
          .label = {kind, /*node=*/1},
          .text = text};
}

void Stand(Recorder& recorder, uint64_t event, absl::string_view role,
           uint64_t last) {
  recorder.OnStanding(1, {.role = role, .term = 1, .last = last});
  recorder.OnLine(Line(event, EventKind::kState, "in words"));
}

std::vector<uint64_t> Events(const RunRecord& record) {
  std::vector<uint64_t> events;
  events.reserve(record.lines.size());
  for (const RecordedLine& line : record.lines) events.push_back(line.event);
  return events;
}

TEST(RecorderTest, KeepsAShortRunWhole) {
  Recorder recorder({});
  recorder.OnLine(Line(1, EventKind::kTimer, "tick"));
  Stand(recorder, 1, "leader", 7);
  const RunRecord record = recorder.Take();
  ASSERT_EQ(record.lines.size(), 2u);
  EXPECT_EQ(record.lines[0].text, "tick");
  EXPECT_EQ(record.lines[1].text, "");
  ASSERT_TRUE(record.lines[1].standing.has_value());
  EXPECT_EQ(record.lines[1].standing->last, 7u);
  EXPECT_FALSE(record.cut_before);
  EXPECT_FALSE(record.cut_after);
}

TEST(RecorderTest, OfALongRunKeepsTheLastEventsAndEarlierLandmarks) {
  Recorder recorder({.events_max = 2});
  recorder.OnLine(Line(1, EventKind::kCrash));
  for (uint64_t event = 2; event <= 6; ++event) {
    recorder.OnLine(Line(event, EventKind::kTimer));
  }
  const RunRecord record = recorder.Take();
  EXPECT_THAT(Events(record), ElementsAre(1, 5, 6));
  EXPECT_EQ(record.first_event, 5u);
  EXPECT_EQ(record.since, Instant() + Seconds(5));
  EXPECT_TRUE(record.cut_before);
}

TEST(RecorderTest, KnowsWhereNodesStoodBeforeTheWindow) {
  Recorder recorder({.events_max = 1});
  Stand(recorder, 1, "follower", 1);
  Stand(recorder, 2, "leader", 1);
  Stand(recorder, 3, "leader", 2);
  Stand(recorder, 4, "leader", 3);
  recorder.OnLine(Line(5, EventKind::kTimer));
  // Role changes are kept, as is the last state before the window.
  EXPECT_THAT(Events(recorder.Take()), ElementsAre(1, 2, 4, 5));
}

TEST(RecorderTest, KeepsTheStatusOfEveryTrackFromBeforeTheWindow) {
  Recorder recorder({.events_max = 1, .track_lines_max = 2});
  for (uint64_t event = 1; event <= 8; ++event) {
    TraceLine line = Line(event, EventKind::kLease, "renewed");
    line.track = event <= 2 ? "lease 1" : "lease 2";
    recorder.OnLine(line);
  }
  const RunRecord record = recorder.Take();
  ASSERT_THAT(Events(record), ElementsAre(2, 5, 6, 7, 8));
  EXPECT_EQ(record.lines[0].track, "lease 1");
}

TEST(RecorderTest, TellsServersInRepairFromFollowers) {
  Recorder recorder({});
  recorder.OnLine(Line(1, EventKind::kLog,
                       "log lost; this server does not vote until a leader"));
  Stand(recorder, 1, "follower", 0);
  recorder.OnLine(
      Line(2, EventKind::kLog, "the log is repaired; this server votes again"));
  Stand(recorder, 2, "follower", 7);
  const RunRecord record = recorder.Take();
  EXPECT_EQ(record.lines[1].standing->role, "in repair");
  EXPECT_EQ(record.lines[3].standing->role, "follower");
}

TEST(RecorderTest, LeavesOutWhatIsBeforeAndAfterTheTimeThatIsWanted) {
  Recorder recorder(
      {.from = Instant() + Seconds(2), .until = Instant() + Seconds(3)});
  for (uint64_t event = 1; event <= 4; ++event) {
    recorder.OnLine(Line(event, EventKind::kTimer));
  }
  const RunRecord record = recorder.Take();
  EXPECT_THAT(Events(record), ElementsAre(2, 3));
  EXPECT_TRUE(record.cut_before);
  EXPECT_TRUE(record.cut_after);
}

TEST(RecorderTest, LimitsTextsAndLandmarks) {
  Recorder recorder({.events_max = 1, .landmarks_max = 2, .text_bytes_max = 3});
  for (uint64_t event = 1; event <= 4; ++event) {
    recorder.OnLine(Line(event, EventKind::kCrash, "a long text"));
  }
  const RunRecord record = recorder.Take();
  EXPECT_THAT(Events(record), ElementsAre(2, 3, 4));
  EXPECT_EQ(record.lines[0].text, "a l");
}

}  // namespace
}  // namespace jaco::sim
