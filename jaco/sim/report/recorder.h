// Records a run for a report. The last part of the run is kept line by line.
// From earlier parts only landmarks are kept, which are the events that explain
// later ones, the lines of tracks and the last log lines.

#ifndef JACO_SIM_REPORT_RECORDER_H_
#define JACO_SIM_REPORT_RECORDER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/observer.h"

namespace jaco::sim {

struct RecordLimits {
  // Lines outside this time range are dropped, except for landmarks.
  Instant from;
  Instant until = Instant::Never();
  // The number of events at the end of the time range that are kept in full.
  uint64_t events_max = 50'000;
  // Bounds the memory used by events that have very many lines.
  size_t lines_max = 1'000'000;
  // The maximum number of earlier landmarks, such as crashes, faults and new
  // leaders. The oldest are dropped first.
  size_t landmarks_max = 20'000;
  size_t text_bytes_max = 1'000;  // The maximum size of one line's text.
  // The maximum number of earlier lines of tracks. Each track also keeps the
  // last line before those, which gives its status.
  size_t track_lines_max = 50'000;
  // The maximum number of earlier log lines of servers.
  size_t log_lines_max = 5'000;
};

struct RecordedLine {
  uint64_t number = 0;  // Position of the line in the run.
  uint64_t event = 0;
  Instant at;
  EventLabel label;
  uint64_t frame = 0;
  std::string text;                  // Empty if `standing` is set.
  std::optional<Standing> standing;  // Set for kState lines.
  std::string track;
};

struct RunRecord {
  std::vector<RecordedLine> lines;  // In trace order.
  // All lines from this event on are present. Earlier lines are landmarks, log
  // lines or lines of tracks.
  uint64_t first_event = 0;
  Instant since;  // The time of first_event.
  // True if lines were dropped before or after the fully recorded part.
  bool cut_before = false;
  bool cut_after = false;
};

class Recorder final : public Observer {
 public:
  explicit Recorder(const RecordLimits& limits) : limits_(limits) {}

  void OnLine(const TraceLine& line) override;
  void OnStanding(NodeNumber node, const Standing& now) override;

  // Returns the record and leaves the recorder empty.
  RunRecord Take();

 private:
  void NoteRepair(const TraceLine& line);
  bool IsFull(uint64_t event) const;
  void Leave(RecordedLine line);
  void LeaveStanding(RecordedLine line);
  void LeaveTrackLine(RecordedLine line);
  void AddLandmark(RecordedLine line);

  const RecordLimits limits_;
  uint64_t lines_ = 0;
  std::optional<Standing> standing_;  // For the next kState line.
  std::set<NodeNumber> repairing_;
  std::deque<RecordedLine> window_;
  std::deque<RecordedLine> landmarks_;
  std::deque<RecordedLine> log_lines_;
  // Each node's last kState line that has left the window.
  std::map<NodeNumber, RecordedLine> stood_;
  std::deque<RecordedLine> track_lines_;
  // Each track's last line that has left `track_lines_`.
  std::map<std::string, RecordedLine> track_status_;
  bool cut_before_ = false;
  bool cut_after_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_REPORT_RECORDER_H_
