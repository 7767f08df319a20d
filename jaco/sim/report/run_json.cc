#include "jaco/sim/report/run_json.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/report/explanation.h"
#include "jaco/sim/report/invariants.h"
#include "jaco/sim/report/json_text.h"
#include "jaco/sim/report/text_table.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {
namespace {

// Appends `"name":` to an open JSON object.
void AppendName(std::string& json, absl::string_view name) {
  if (json.back() != '{') json += ',';
  AppendJsonString(json, name);
  json += ':';
}

void AppendText(std::string& json, absl::string_view name,
                absl::string_view text) {
  AppendName(json, name);
  AppendJsonString(json, text);
}

template <typename Number>
void AppendNumber(std::string& json, absl::string_view name, Number number) {
  AppendName(json, name);
  absl::StrAppend(&json, number);
}

template <typename Texts>
void AppendTexts(std::string& json, absl::string_view name,
                 const Texts& texts) {
  AppendName(json, name);
  json += '[';
  for (const auto& text : texts) {
    if (json.back() != '[') json += ',';
    AppendJsonString(json, text);
  }
  json += ']';
}

class Column {
 public:
  void Add(uint64_t value) {
    if (!numbers_.empty()) numbers_ += ',';
    absl::StrAppend(&numbers_, value);
  }
  // Adds the difference from the previous value, for slowly growing values.
  void AddDifference(uint64_t value) {
    if (!numbers_.empty()) numbers_ += ',';
    absl::StrAppend(&numbers_, static_cast<int64_t>(value - last_));
    last_ = value;
  }
  void AddText(absl::string_view digits) {
    if (!numbers_.empty()) numbers_ += ',';
    numbers_.append(digits.data(), digits.size());
  }
  void AppendTo(std::string& json, absl::string_view name) const {
    AppendName(json, name);
    absl::StrAppend(&json, "[", numbers_, "]");
  }

 private:
  std::string numbers_;
  uint64_t last_ = 0;
};

class LineColumns {
 public:
  void Add(const RecordedLine& line);
  void AppendTo(std::string& json) const;

 private:
  void AddStanding(const RecordedLine& line);
  size_t AddText(absl::string_view text);

  Column event_, micros_, kind_, node_, peer_, amount_, frame_, text_;
  Column numbers_;    // The numbers of all texts, concatenated.
  Column standings_;  // Seven numbers for each `Standing`.
  Column track_;      // Indexes into `tracks_`.
  std::vector<std::string> tracks_;
  std::map<std::string, size_t> track_indexes_;
  TextTable texts_;
  bool has_durable_ = true;  // True for all states so far.
  bool has_log_ = false;     // True for some state.
  std::set<uint64_t> sent_;  // Frames whose text is already stored.
};

void LineColumns::Add(const RecordedLine& line) {
  event_.AddDifference(line.event);
  micros_.AddDifference(static_cast<uint64_t>(line.at.nanoseconds() / 1000));
  kind_.Add(static_cast<uint64_t>(line.label.kind));
  node_.Add(line.label.node);
  peer_.Add(line.label.peer);
  amount_.Add(line.label.amount);
  frame_.Add(line.frame);
  const auto [track, is_new] =
      track_indexes_.try_emplace(line.track, tracks_.size());
  if (is_new) tracks_.push_back(line.track);
  track_.Add(track->second);
  // Store a frame's text only once, because it is the same on arrival.
  const bool known = line.frame != 0 && !sent_.insert(line.frame).second;
  text_.Add(AddText(known ? "" : line.text));
  if (line.standing.has_value()) AddStanding(line);
}

size_t LineColumns::AddText(absl::string_view text) {
  std::vector<absl::string_view> numbers;
  const size_t place = texts_.Add(text, numbers);
  for (const absl::string_view number : numbers) numbers_.AddText(number);
  return place;
}

void LineColumns::AddStanding(const RecordedLine& line) {
  const Standing& now = *line.standing;
  has_durable_ = has_durable_ && now.has_durable && now.has_log;
  has_log_ = has_log_ || now.has_log;
  standings_.Add(AddText(now.role));
  for (const uint64_t value :
       {now.term, now.last, now.durable, now.commit, now.applied}) {
    standings_.Add(value);
  }
  standings_.Add(AddText(now.members));
}

void LineColumns::AppendTo(std::string& json) const {
  event_.AppendTo(json, "event");
  micros_.AppendTo(json, "micros");
  kind_.AppendTo(json, "kind");
  node_.AppendTo(json, "node");
  peer_.AppendTo(json, "peer");
  amount_.AppendTo(json, "amount");
  frame_.AppendTo(json, "frame");
  text_.AppendTo(json, "text");
  track_.AppendTo(json, "track");
  AppendTexts(json, "tracks", tracks_);
  numbers_.AppendTo(json, "numbers");
  standings_.AppendTo(json, "standings");
  AppendNumber(json, "hasDurable", has_durable_ ? 1 : 0);
  AppendNumber(json, "hasLog", has_log_ ? 1 : 0);
  AppendTexts(json, "patterns", texts_.patterns());
}

void AppendHeading(std::string& json, const RunHeading& heading,
                   const Scenario& scenario) {
  AppendText(json, "name", heading.name);
  AppendText(json, "version", heading.version);
  AppendText(json, "command", heading.command);
  AppendNumber(json, "nodes",
               std::max(scenario.options.servers + scenario.options.spares,
                        static_cast<int>(heading.node_names.size())));
  AppendTexts(json, "nodeNames", heading.node_names);
  AppendText(json, "options", Describe(scenario.options));
}

void AppendEvidence(std::string& json, absl::string_view name,
                    const std::vector<Evidence>& items) {
  AppendName(json, name);
  json += '[';
  for (const Evidence& item : items) {
    json += json.back() == '[' ? "{" : ",{";
    AppendText(json, "track", item.track);
    AppendNumber(json, "from", item.from.nanoseconds() / 1000);
    if (item.until.has_value()) {
      AppendNumber(json, "until", item.until->nanoseconds() / 1000);
    }
    AppendText(json, "text", item.text);
    json += '}';
  }
  json += ']';
}

void AppendResult(std::string& json, const RunResult& result,
                  const RunRecord& record) {
  AppendNumber(json, "events", result.events);
  AppendNumber(json, "endMicros", result.simulated.microseconds());
  if (!result.violation.has_value()) return;
  AppendName(json, "violation");
  json += '{';
  AppendText(json, "invariant", result.violation->invariant);
  AppendText(json, "sentence", InvariantSentence(result.violation->invariant));
  AppendText(json, "detail", result.violation->detail);
  const Explanation explanation = ExplainViolation(*result.violation, record);
  AppendEvidence(json, "evidence", explanation.evidence);
  AppendEvidence(json, "history", explanation.history);
  AppendEvidence(json, "context", explanation.context);
  AppendTexts(json, "tracks", explanation.tracks);
  json += '}';
}

void AppendNames(std::string& json) {
  std::vector<absl::string_view> names;
  names.reserve(kEventKinds);
  for (int i = 0; i < kEventKinds; ++i) {
    names.push_back(EventKindName(static_cast<EventKind>(i)));
  }
  AppendTexts(json, "kinds", names);
  names.clear();
  for (int i = 0; i < kFaultKinds; ++i) {
    names.push_back(FaultKindName(static_cast<FaultKind>(i)));
  }
  AppendTexts(json, "faults", names);
}

}  // namespace

std::string RunJson(const RunHeading& heading, const Scenario& scenario,
                    const RunResult& result, const RunRecord& record) {
  std::string json = "{";
  AppendHeading(json, heading, scenario);
  AppendResult(json, result, record);
  AppendNames(json);
  AppendNumber(json, "firstEvent", record.first_event);
  AppendNumber(json, "sinceMicros", record.since.nanoseconds() / 1000);
  AppendNumber(json, "cutBefore", record.cut_before ? 1 : 0);
  AppendNumber(json, "cutAfter", record.cut_after ? 1 : 0);
  LineColumns columns;
  for (const RecordedLine& line : record.lines) columns.Add(line);
  columns.AppendTo(json);
  return json + "}";
}

}  // namespace jaco::sim
