#include "jaco/cmd/sim/explain_command.h"

#include <cstdio>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/runner/output.h"
#include "jaco/cmd/sim/runner/watched_run.h"
#include "jaco/cmd/sim/trace_arguments.h"
#include "jaco/cmd/sim/world_arguments.h"
#include "jaco/sim/report/explanation.h"
#include "jaco/sim/report/explanation_text.h"
#include "jaco/sim/report/recorder.h"
#include "jaco/sim/report/situation_log.h"
#include "jaco/sim/text_trace.h"

namespace jaco::sim {
namespace {

// Keeps the last lines that pass a filter, and records landmarks and tracks.
class LastLines final : public Observer {
 public:
  LastLines(size_t count, TraceFilter filter)
      : count_(count), filter_(std::move(filter)) {}

  void OnLine(const TraceLine& line) override {
    recorder_.OnLine(line);
    if (!filter_.Wants(line)) return;
    if (lines_.size() == count_) lines_.pop_front();
    lines_.push_back(Describe(line));
  }
  void OnStanding(NodeNumber node, const Standing& now) override {
    recorder_.OnStanding(node, now);
  }
  RunRecord TakeRecord() { return recorder_.Take(); }
  const std::deque<std::string>& lines() const { return lines_; }

 private:
  const size_t count_;
  const TraceFilter filter_;
  std::deque<std::string> lines_;
  Recorder recorder_{{.events_max = 1}};
};

// Returns the kinds of trace lines shown by default: faults, messages and
// tracks, but not file operations. --kind selects other kinds.
std::set<EventKind> TellingKinds() {
  return {EventKind::kFrame,   EventKind::kPeerDown,   EventKind::kState,
          EventKind::kDrop,    EventKind::kStart,      EventKind::kStarted,
          EventKind::kFounded, EventKind::kFailed,     EventKind::kCrash,
          EventKind::kPause,   EventKind::kResume,     EventKind::kStrike,
          EventKind::kCall,    EventKind::kReply,      EventKind::kPhase,
          EventKind::kLog,     EventKind::kUndo,       EventKind::kInvoke,
          EventKind::kReturn,  EventKind::kWatch,      EventKind::kLease,
          EventKind::kHost,    EventKind::kAllocation, EventKind::kDeployment,
          EventKind::kVolume};
}

class ExplainCommand final : public Command {
 public:
  explicit ExplainCommand(const Program& program)
      : program_(program), scenario_(program) {}

  cmd::CommandParser AddTo(cmd::CommandParser& program) override {
    cmd::CommandParser parser = program.AddCommand(
        "explain",
        "Show the cause of a failure, or all nodes at one event of a run");
    scenario_.AddTo(parser);
    parser
        .Add("--at", &at_,
             "Stop at this event number (default: where the run fails)")
        .Between(uint64_t{1}, ~uint64_t{0});
    parser
        .Add("--lines", &lines_, "Show this many trace lines before the event")
        .Between(1, 100'000);
    filter_.AddTo(parser);
    return parser;
  }
  int Run() override;

 private:
  const Program& program_;
  ScenarioArguments scenario_;
  TraceArguments filter_;
  std::optional<uint64_t> at_;
  int lines_ = 25;
};

int ExplainCommand::Run() {
  const auto scenario = scenario_.Load();
  if (!scenario.ok()) return UsageError(scenario.status().message());
  auto filter = filter_.Filter(program_.subject.CountNodes(scenario->options));
  if (!filter.ok()) return UsageError(filter.status().message());
  if (filter->kinds.empty()) filter->kinds = TellingKinds();
  LastLines last(static_cast<size_t>(lines_), *filter);
  SituationLog observer(last);
  const uint64_t wanted = at_.value_or(Subject::kNoEvent);
  const auto [result, report] = RunWatched(
      program_.subject, *scenario, scenario_.Reproduction(), observer, wanted);
  if (at_.has_value() && result.events < *at_) {
    return UsageError(absl::StrCat("--at ", *at_, ": the run ends with event ",
                                   result.events));
  }
  std::printf("%s\n", kTraceHeader);
  for (const std::string& line : last.lines())
    std::printf("%s\n", line.c_str());
  std::printf("\nevent %llu, after %s s\n%s",
              static_cast<unsigned long long>(result.events),
              SecondsText(result.simulated.nanoseconds()).c_str(),
              result.nodes.c_str());
  if (result.violation.has_value()) {
    const Explanation explanation =
        ExplainViolation(*result.violation, last.TakeRecord());
    std::printf("\n%s", ExplanationText(explanation).c_str());
    PrintFailure(report, scenario_.Reproduction(), stdout, scenario_.Name());
  } else if (!at_.has_value()) {
    std::printf("passed: use --at to show a specific event\n");
  }
  return kOk;
}

}  // namespace

std::unique_ptr<Command> MakeExplainCommand(const Program& program) {
  return std::make_unique<ExplainCommand>(program);
}

}  // namespace jaco::sim
