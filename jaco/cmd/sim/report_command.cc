#include "jaco/cmd/sim/report_command.h"

#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/version.h"
#include "jaco/cmd/sim/runner/output.h"
#include "jaco/cmd/sim/runner/text_file.h"
#include "jaco/cmd/sim/runner/watched_run.h"
#include "jaco/cmd/sim/trace_arguments.h"
#include "jaco/cmd/sim/world_arguments.h"
#include "jaco/sim/report/recorder.h"
#include "jaco/sim/report/report_page.h"
#include "jaco/sim/report/run_json.h"
#include "jaco/sim/report/situation_log.h"

namespace jaco::sim {
namespace {

// The default number of events in a report. Browsers show this many without
// delay.
constexpr uint64_t kReportedEvents = 50'000;
constexpr uint64_t kReportedEventsMax = 1'000'000;

class ReportCommand final : public Command {
 public:
  explicit ReportCommand(const Program& program)
      : program_(program), scenario_(program) {}

  cmd::CommandParser AddTo(cmd::CommandParser& program) override;
  int Run() override;

 private:
  absl::StatusOr<RecordLimits> Limits() const;
  // Writes the report and returns the exit code.
  int Write(const Scenario& scenario, const RunResult& result,
            const RunRecord& record) const;

  const Program& program_;
  ScenarioArguments scenario_;
  std::string out_;
  std::string from_;
  std::string until_;
  uint64_t last_ = kReportedEvents;
};

cmd::CommandParser ReportCommand::AddTo(cmd::CommandParser& program) {
  cmd::CommandParser parser = program.AddCommand(
      "report", "Write an HTML report of one seed or scenario");
  scenario_.AddTo(parser);
  parser.Add("--out", &out_, "Write the page to this file").Required();
  parser.Add("--from", &from_,
             "Omit events before this simulated second, such as 3.25");
  parser.Add("--until", &until_, "Omit events after this simulated second");
  parser
      .Add("--last", &last_,
           "Show at most this many of the last events (default 50000)")
      .Between(uint64_t{1}, kReportedEventsMax);
  return parser;
}

absl::StatusOr<RecordLimits> ReportCommand::Limits() const {
  RecordLimits limits{.events_max = last_};
  absl::Status status = ParseMoment("--from", from_, &limits.from);
  status.Update(ParseMoment("--until", until_, &limits.until));
  if (!status.ok()) return status;
  if (from_.empty() || limits.from < limits.until) return limits;
  return absl::InvalidArgumentError(
      absl::StrCat("--from ", from_, " is not before --until ", until_));
}

// Checks the output path before the run, which may be long. An existing file is
// kept until the new report is ready.
int ReportCommand::Run() {
  const auto limits = Limits();
  if (!limits.ok()) return UsageError(limits.status().message());
  std::error_code ignored;
  if (std::filesystem::equivalent(scenario_.file(), out_, ignored)) {
    return UsageError(
        absl::StrCat("--out ", out_, ": would overwrite the scenario file"));
  }
  const auto scenario = scenario_.Load();
  if (!scenario.ok()) return UsageError(scenario.status().message());
  const absl::Status savable = CheckSavable(out_);
  if (!savable.ok()) return UsageError(savable.message());
  Recorder recorder(*limits);
  SituationLog observer(recorder);
  const RunResult result = RunWatched(program_.subject, *scenario,
                                      scenario_.Reproduction(), observer)
                               .result;
  if (limits->from > Instant() + result.simulated) {
    return UsageError(absl::StrCat("--from ", from_, ": the run ends after ",
                                   SecondsText(result.simulated.nanoseconds()),
                                   " s"));
  }
  return Write(*scenario, result, recorder.Take());
}

int ReportCommand::Write(const Scenario& scenario, const RunResult& result,
                         const RunRecord& record) const {
  const RunHeading heading{.name = scenario_.Name(),
                           .version = std::string(kVersion),
                           .command = scenario_.Reproduction(),
                           .node_names = program_.subject.node_names()};
  const absl::Status saved =
      SaveText(ReportPage(RunJson(heading, scenario, result, record)), out_);
  if (!saved.ok()) return UsageError(saved.message());
  std::fprintf(MessageStreamFor(out_), "%s: %s, %llu events\n", out_.c_str(),
               result.violation.has_value()
                   ? result.violation->invariant.c_str()
                   : "passed",
               static_cast<unsigned long long>(result.events));
  return kOk;
}

}  // namespace

std::unique_ptr<Command> MakeReportCommand(const Program& program) {
  return std::make_unique<ReportCommand>(program);
}

}  // namespace jaco::sim
