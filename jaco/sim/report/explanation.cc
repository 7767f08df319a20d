#include "jaco/sim/report/explanation.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/report/evidence_context.h"
#include "jaco/sim/report/recorder.h"
#include "jaco/sim/text_trace.h"

namespace jaco::sim {
namespace {

// A shorter number is too common to identify an object.
constexpr size_t kIdDigitsMin = 6;
constexpr size_t kStepBytesMax = 120;
constexpr size_t kStepsPerEvidence = 2;
// The last operation may be in progress, and then says little on its own.
constexpr size_t kStepsPerClient = 3;
constexpr size_t kStepsPerObject = 4;
constexpr size_t kMentionsPerObject = 3;
constexpr size_t kServerEventsMax = 4;

// An operation with its response, or a change of an object.
struct TrackStep {
  Evidence what;
  bool is_operation = false;
};

// Shortens the request and the response separately, so that both stay visible.
std::string AbbreviateStep(absl::string_view text) {
  std::vector<std::string> parts = absl::StrSplit(text, " -> ");
  const size_t bytes_max = kStepBytesMax / parts.size();
  for (std::string& part : parts) {
    if (part.size() <= bytes_max) continue;
    part.resize(std::min(part.rfind(' ', bytes_max), bytes_max));
    part += " ...";
  }
  return absl::StrJoin(parts, " -> ");
}

std::vector<TrackStep> ReadTrackSteps(const RunRecord& record) {
  std::vector<TrackStep> steps;
  std::map<std::string, size_t> in_progress;
  for (const RecordedLine& line : record.lines) {
    if (line.track.empty()) continue;
    const bool invokes = line.label.kind == EventKind::kInvoke;
    const bool returns = line.label.kind == EventKind::kReturn;
    const auto open = in_progress.find(line.track);
    if (returns && open != in_progress.end()) {
      Evidence& operation = steps[open->second].what;
      operation.until = line.at;
      absl::StrAppend(&operation.text, " -> ", line.text);
      in_progress.erase(open);
      continue;
    }
    if (invokes) in_progress[line.track] = steps.size();
    const auto until = invokes ? std::nullopt : std::optional(line.at);
    steps.push_back(
        {{line.track, line.at, until, line.text}, invokes || returns});
  }
  return steps;
}

// Returns the words by which operations refer to an object: "web" for the track
// "allocation web.api[0] 5f0c", but "lease 7" for "lease 7".
absl::string_view ObjectNameOf(absl::string_view track) {
  const std::pair<absl::string_view, absl::string_view> words =
      absl::StrSplit(track, absl::ByAnyChar(" ."));
  const bool ambiguous = words.second.size() < kIdDigitsMin &&
                         absl::c_all_of(words.second, absl::ascii_isdigit);
  return ambiguous ? track : words.second;
}

class HistorySelection {
 public:
  explicit HistorySelection(const RunRecord& record)
      : steps_(ReadTrackSteps(record)) {
    for (size_t i = 0; i < steps_.size(); ++i) {
      first_steps_.try_emplace(steps_[i].what.track, i);
    }
  }

  std::vector<std::string> TracksNamedBy(const std::vector<Evidence>& evidence,
                                         absl::string_view detail) const {
    std::vector<std::string> tracks;
    const auto add = [&tracks](const std::string& track) {
      if (!absl::c_linear_search(tracks, track)) tracks.push_back(track);
    };
    for (const Evidence& item : evidence) {
      if (first_steps_.contains(item.track)) add(item.track);
    }
    for (const auto& [track, first] : first_steps_) {
      if (ContainsWords(detail, track)) add(track);
    }
    return tracks;
  }

  // Selects the last `count` steps of `track` that start no later than `end`.
  void AddSteps(const std::string& track, size_t count, Instant end) {
    AddLast(count, end, [&track](const TrackStep& step) {
      return step.what.track == track;
    });
  }

  // Selects the last `client_steps` steps of a client. For an object, selects
  // its creation, its last changes and the last operations that name it.
  void AddTrack(const std::string& track, size_t client_steps, Instant end) {
    const size_t first = first_steps_.at(track);
    if (steps_[first].is_operation) return AddSteps(track, client_steps, end);
    selected_.insert(first);
    AddSteps(track, kStepsPerObject, end);
    AddLast(kMentionsPerObject, end,
            [name = ObjectNameOf(track)](const TrackStep& step) {
              return step.is_operation && ContainsWords(step.what.text, name);
            });
  }

  std::vector<Evidence> Selected() const {
    std::vector<Evidence> history;
    history.reserve(selected_.size());
    for (const size_t i : selected_) {
      Evidence& step = history.emplace_back(steps_[i].what);
      step.text = AbbreviateStep(step.text);
    }
    return history;
  }

 private:
  void AddLast(size_t count, Instant end,
               absl::FunctionRef<bool(const TrackStep&)> matches) {
    for (size_t i = steps_.size(); i > 0 && count > 0; --i) {
      const TrackStep& step = steps_[i - 1];
      if (step.what.from > end || !matches(step)) continue;
      selected_.insert(i - 1);
      --count;
    }
  }

  const std::vector<TrackStep> steps_;
  std::map<std::string, size_t> first_steps_;
  std::set<size_t> selected_;
};

// Adds the objects that changed in the last event and refer to one of `tracks`,
// such as the allocations on an overloaded node. Returns true if there are any.
bool AddObjectsChangedLast(const RunRecord& record,
                           std::vector<std::string>& tracks) {
  if (record.cut_after) return false;
  const std::vector<std::string> named = tracks;
  for (const RecordedLine& line : record.lines) {
    if (line.event != record.lines.back().event || line.track.empty() ||
        line.label.kind == EventKind::kInvoke ||
        line.label.kind == EventKind::kReturn ||
        absl::c_linear_search(tracks, line.track)) {
      continue;
    }
    const auto is_mentioned = [&line](const std::string& track) {
      return ContainsWords(line.text, ObjectNameOf(track));
    };
    if (absl::c_any_of(named, is_mentioned)) tracks.push_back(line.track);
  }
  return tracks.size() > named.size();
}

std::vector<Evidence> LastServerEvents(const RunRecord& record, Instant end) {
  std::vector<Evidence> events;
  std::set<std::pair<NodeNumber, uint64_t>> leaders;
  for (const RecordedLine& line : record.lines) {
    if (line.at > end) break;
    const NodeNumber node = line.label.node;
    const auto add = [&](std::string text) {
      events.push_back(
          {absl::StrCat("node ", node), line.at, line.at, std::move(text)});
    };
    if (line.label.kind == EventKind::kStrike) {
      add("fault: " + line.text);
    } else if (line.label.kind == EventKind::kLog && node == kWorld &&
               absl::StartsWith(line.text, "cuts ") && !events.empty()) {
      absl::StrAppend(&events.back().text, ", which ",
                      AbbreviateStep(line.text));
    } else if (line.label.kind == EventKind::kCrash) {
      add("goes down");
    } else if (line.standing.has_value() && line.standing->role == "leader" &&
               leaders.emplace(node, line.standing->term).second) {
      const uint64_t term = line.standing->term;
      add(term == 0 ? "leads" : absl::StrCat("leads term ", term));
    }
    if (events.size() > kServerEventsMax) events.erase(events.begin());
  }
  return events;
}

}  // namespace

Explanation ExplainViolation(const Violation& violation,
                             const RunRecord& record) {
  Explanation result{.evidence = violation.evidence};
  std::ranges::stable_sort(result.evidence, {}, &Evidence::from);
  HistorySelection selection(record);
  result.tracks = selection.TracksNamedBy(result.evidence, violation.detail);
  if (result.tracks.empty()) return result;

  // Some checkers run long after the operations that they reject.
  Instant end = result.evidence.empty() ? Instant::Never() : Instant();
  for (const Evidence& item : result.evidence) {
    selection.AddSteps(item.track, kStepsPerEvidence, item.from);
    end = std::max(end, item.until.value_or(item.from));
  }
  if (AddObjectsChangedLast(record, result.tracks)) end = Instant::Never();
  for (const std::string& track : result.tracks) {
    // What a client did after its part of the evidence does not explain it.
    const bool in_evidence =
        std::ranges::count(result.evidence, track, &Evidence::track) > 0;
    selection.AddTrack(track, in_evidence ? 0 : kStepsPerClient, end);
  }
  result.history = selection.Selected();
  result.server_events = LastServerEvents(record, end);
  result.context = ContextOfEvidence(result.evidence, record);
  return result;
}

}  // namespace jaco::sim
