#include "jaco/cmd/sim/run_command.h"

#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <optional>
#include <string>

#include "jaco/base/version.h"
#include "jaco/cmd/sim/runner/child.h"
#include "jaco/cmd/sim/runner/crash_reporter.h"
#include "jaco/cmd/sim/runner/output.h"
#include "jaco/cmd/sim/runner/text_file.h"
#include "jaco/cmd/sim/runner/watched_run.h"
#include "jaco/cmd/sim/trace_arguments.h"
#include "jaco/cmd/sim/world_arguments.h"
#include "jaco/sim/report/explanation.h"
#include "jaco/sim/report/explanation_text.h"
#include "jaco/sim/report/recorder.h"
#include "jaco/sim/shrink/search.h"
#include "jaco/sim/text_trace.h"

namespace jaco::sim {
namespace {

// Redirects standard output to standard error while it exists, so that output
// from the simulated code does not corrupt the JSON result.
class OutputAside {
 public:
  OutputAside() : output_(dup(STDOUT_FILENO)) { Become(STDERR_FILENO); }
  ~OutputAside() {
    Become(output_);
    close(output_);
  }
  OutputAside(const OutputAside&) = delete;
  OutputAside& operator=(const OutputAside&) = delete;

 private:
  static void Become(int fd) {
    std::fflush(stdout);
    dup2(fd, STDOUT_FILENO);
  }

  const int output_;
};

class RunCommand final : public Command {
 public:
  explicit RunCommand(const Program& program)
      : program_(program), scenario_(program) {}

  cmd::CommandParser AddTo(cmd::CommandParser& program) override {
    cmd::CommandParser parser =
        program.AddCommand("run", "Run one seed or scenario");
    scenario_.AddTo(parser);
    parser.AddFlag("--trace", &trace_, "Print a line for each event");
    filter_.AddTo(parser);
    parser.Add("--save", &save_,
               "Write the scenario to this file, or to standard output for -");
    parser.Add("-o,--output", &format_, "Set the output format: text or json")
        .OneOf({"text", "json"});
    return parser;
  }
  int Run() override;

 private:
  // These run the scenario with JSON or text output, and return the exit code.
  int RunForProgram(const Scenario& scenario, const TraceFilter& filter) const;
  int RunForPeople(const Scenario& scenario, const TraceFilter& filter) const;
  void PrintJson(const SeedReport& report, std::chrono::nanoseconds wall) const;
  void PrintResult(const SeedReport& report, const RunResult& result) const;
  void Compare(const SeedReport& report, const Scenario& scenario) const;

  const Program& program_;
  ScenarioArguments scenario_;
  bool trace_ = false;
  TraceArguments filter_;
  std::string save_;
  std::string format_ = "text";
};

int RunCommand::Run() {
  const auto scenario = scenario_.Load();
  if (!scenario.ok()) return UsageError(scenario.status().message());
  const auto filter =
      filter_.Filter(program_.subject.CountNodes(scenario->options));
  if (!filter.ok()) return UsageError(filter.status().message());
  if (filter_.given() && !trace_) {
    return UsageError(
        "--track, --node, --kind, --from and --until need --trace");
  }
  if (!save_.empty()) {
    const absl::Status saved = SaveText(ScenarioText(*scenario), save_);
    if (!saved.ok()) return UsageError(saved.message());
  }
  const bool json = format_ == "json";
  std::FILE* out = json ? stderr : MessageStreamFor(save_);
  std::fprintf(out, "%s version %s\noptions %s\n", scenario_.Name().c_str(),
               std::string(kVersion).c_str(),
               Describe(scenario->options).c_str());
  std::fflush(out);
  return json ? RunForProgram(*scenario, *filter)
              : RunForPeople(*scenario, *filter);
}

// Prints a JSON result even if the run crashes its process.
int RunCommand::RunForProgram(const Scenario& scenario,
                              const TraceFilter& filter) const {
  const auto start = std::chrono::steady_clock::now();
  SeedReport report;
  if (trace_) {
    const OutputAside aside;
    TextTrace trace(stderr, filter);
    report =
        RunWatched(program_.subject, scenario, scenario_.Reproduction(), trace)
            .report;
  } else {
    report = RunInChild(program_.subject, scenario);
  }
  Compare(report, scenario);
  PrintJson(report, std::chrono::steady_clock::now() - start);
  return ExitCodeOf(report.outcome);
}

int RunCommand::RunForPeople(const Scenario& scenario,
                             const TraceFilter& filter) const {
  // A process cannot detect its own sanitizer reports, although the user sees
  // them. To detect them, also run the scenario in a child process.
  std::optional<SeedReport> apart;
  if (Child::HasSanitizer()) apart = RunInChild(program_.subject, scenario);
  std::optional<TextTrace> trace;
  if (trace_) trace.emplace(MessageStreamFor(save_), filter);
  RunResult result;
  {
    const CrashReporter words(scenario_.Reproduction());
    result = program_.subject.Run(scenario, trace_ ? &*trace : nullptr);
  }
  const SeedReport report =
      apart.has_value() && apart->outcome == Outcome::kCrash
          ? *apart
          : MakeReport(scenario.seed, result);
  PrintResult(report, result);
  Compare(report, scenario);
  return ExitCodeOf(report.outcome);
}

// Warns if the run fails differently than the scenario declares, so that the
// user does not mistake one bug for another.
void RunCommand::Compare(const SeedReport& report,
                         const Scenario& scenario) const {
  const std::string cause = CauseOf(report);
  if (cause.empty() && scenario.system && !scenario.violates.empty()) {
    std::fprintf(
        stderr,
        "Note: %s did not violate %s. Any change to a program can move a "
        "failure, so hunt again to confirm a fix.\n",
        scenario_.Name().c_str(), scenario.violates.c_str());
  }
  if (cause.empty() || IsNamed(cause, scenario.violates)) return;
  std::fprintf(stderr, "Warning: %s names another violation: %s\n",
               scenario_.Name().c_str(), scenario.violates.c_str());
}

void RunCommand::PrintJson(const SeedReport& report,
                           std::chrono::nanoseconds wall) const {
  HuntResult one;
  Add(report, &one);
  one.hash = report.hash;
  one.wall_ns = wall.count();
  const auto again = [this](uint64_t) { return scenario_.Reproduction(); };
  std::fprintf(MessageStreamFor(save_), "%s\n", ResultJson(one, again).c_str());
}

void RunCommand::PrintResult(const SeedReport& report,
                             const RunResult& result) const {
  std::FILE* const out = MessageStreamFor(save_);
  std::fprintf(
      out,
      "events %llu simulated %s s hash %016llx calls %llu operations %llu "
      "committed %llu leaders %llu crashes %llu snapshots %llu "
      "damages %llu wipes %llu repairs %llu steps %llu\n",
      static_cast<unsigned long long>(result.events),
      SecondsText(result.simulated.nanoseconds()).c_str(),
      static_cast<unsigned long long>(result.hash),
      static_cast<unsigned long long>(result.calls),
      static_cast<unsigned long long>(result.operations),
      static_cast<unsigned long long>(result.committed),
      static_cast<unsigned long long>(result.leaders),
      static_cast<unsigned long long>(result.crashes),
      static_cast<unsigned long long>(result.installs),
      static_cast<unsigned long long>(result.damages),
      static_cast<unsigned long long>(result.wipes),
      static_cast<unsigned long long>(result.repairs),
      static_cast<unsigned long long>(result.steps));
  if (report.outcome == Outcome::kPassed) {
    std::fputs("passed\n", out);
    return;
  }
  std::fputs(result.nodes.c_str(), out);
  if (result.violation.has_value()) {
    const Explanation explanation =
        ExplainViolation(*result.violation, RunRecord());
    std::fputs(ExplanationText(explanation).c_str(), out);
  }
  PrintFailure(report, scenario_.Reproduction(), out, scenario_.Name());
}

}  // namespace

std::unique_ptr<Command> MakeRunCommand(const Program& program) {
  return std::make_unique<RunCommand>(program);
}

}  // namespace jaco::sim
