#include "jaco/sim/report/recorder.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"

namespace jaco::sim {
namespace {

// Returns true for events that explain later ones: starts, stops and faults.
bool IsLandmark(const EventLabel& label) {
  switch (label.kind) {
    case EventKind::kStrike:
    case EventKind::kUndo:
    case EventKind::kStart:
    case EventKind::kStarted:
    case EventKind::kFounded:
    case EventKind::kFailed:
    case EventKind::kCrash:
    case EventKind::kPause:
    case EventKind::kResume:
    case EventKind::kPhase:
      return true;
    case EventKind::kLog:
      return label.node == kWorld;
    default:
      return false;
  }
}

bool ShowsChange(const Standing& before, const Standing& now) {
  return before.role != now.role || before.term != now.term ||
         before.members != now.members;
}

}  // namespace

void Recorder::OnStanding(NodeNumber node, const Standing& now) {
  standing_ = now;
  if (repairing_.contains(node)) standing_->role = "in repair";
}

// Tracks which servers are under repair. Only their log messages show this,
// because Raft sees them as followers.
void Recorder::NoteRepair(const TraceLine& line) {
  const NodeNumber node = line.label.node;
  if (line.label.kind == EventKind::kStart) repairing_.erase(node);
  if (line.label.kind != EventKind::kLog) return;
  if (absl::StrContains(line.text, "this server does not vote until")) {
    repairing_.insert(node);
  } else if (absl::StrContains(line.text, "this server votes again")) {
    repairing_.erase(node);
  }
}

void Recorder::OnLine(const TraceLine& line) {
  NoteRepair(line);
  RecordedLine kept{.number = lines_++,
                    .event = line.event,
                    .at = line.at,
                    .label = line.label,
                    .frame = line.frame,
                    .text = "",
                    .standing = std::exchange(standing_, std::nullopt),
                    .track = std::string(line.track)};
  if (line.at > limits_.until) {
    cut_after_ = true;
    return;
  }
  if (!kept.standing.has_value()) {
    kept.text = std::string(line.text.substr(0, limits_.text_bytes_max));
  }
  if (line.at < limits_.from) return Leave(std::move(kept));
  while (IsFull(line.event)) {
    Leave(std::move(window_.front()));
    window_.pop_front();
  }
  window_.push_back(std::move(kept));
}

bool Recorder::IsFull(uint64_t event) const {
  return !window_.empty() &&
         (event - window_.front().event >= limits_.events_max ||
          window_.size() >= limits_.lines_max);
}

void Recorder::Leave(RecordedLine line) {
  cut_before_ = true;
  if (line.standing.has_value()) return LeaveStanding(std::move(line));
  if (!line.track.empty()) return LeaveTrackLine(std::move(line));
  if (IsLandmark(line.label)) return AddLandmark(std::move(line));
  if (line.label.kind != EventKind::kLog) return;
  log_lines_.push_back(std::move(line));
  if (log_lines_.size() > limits_.log_lines_max) log_lines_.pop_front();
}

void Recorder::LeaveTrackLine(RecordedLine line) {
  track_lines_.push_back(std::move(line));
  if (track_lines_.size() <= limits_.track_lines_max) return;
  RecordedLine& status = track_status_[track_lines_.front().track];
  status = std::move(track_lines_.front());
  track_lines_.pop_front();
}

// Handles a state line that leaves the fully recorded window. Each node's
// latest such line is always kept, because it gives the node's state at the
// start of the window.
void Recorder::LeaveStanding(RecordedLine line) {
  const auto [place, first] = stood_.try_emplace(line.label.node, line);
  if (first || ShowsChange(*place->second.standing, *line.standing)) {
    AddLandmark(line);
  }
  place->second = std::move(line);
}

void Recorder::AddLandmark(RecordedLine line) {
  if (landmarks_.size() >= limits_.landmarks_max) landmarks_.pop_front();
  landmarks_.push_back(std::move(line));
}

RunRecord Recorder::Take() {
  RunRecord record;
  record.cut_before = std::exchange(cut_before_, false);
  record.cut_after = std::exchange(cut_after_, false);
  if (!window_.empty()) {
    record.first_event = window_.front().event;
    record.since = window_.front().at;
  }
  const auto move_all = [&record](auto& lines) {
    std::move(lines.begin(), lines.end(), std::back_inserter(record.lines));
    lines.clear();
  };
  move_all(landmarks_);
  move_all(log_lines_);
  move_all(track_lines_);
  for (auto& [track, line] : std::exchange(track_status_, {})) {
    record.lines.push_back(std::move(line));
  }
  for (auto& [node, line] : std::exchange(stood_, {})) {
    record.lines.push_back(std::move(line));
  }
  std::sort(record.lines.begin(), record.lines.end(),
            [](const RecordedLine& a, const RecordedLine& b) {
              return a.number < b.number;
            });
  const auto is_same = [](const RecordedLine& a, const RecordedLine& b) {
    return a.number == b.number;
  };
  record.lines.erase(
      std::unique(record.lines.begin(), record.lines.end(), is_same),
      record.lines.end());
  move_all(window_);
  return record;
}

}  // namespace jaco::sim
