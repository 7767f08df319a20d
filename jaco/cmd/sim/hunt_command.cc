#include "jaco/cmd/sim/hunt_command.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/version.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/cmd/sim/runner/hunt.h"
#include "jaco/cmd/sim/runner/output.h"
#include "jaco/cmd/sim/runner/progress.h"
#include "jaco/cmd/sim/runner/text_file.h"
#include "jaco/cmd/sim/runner/words.h"
#include "jaco/cmd/sim/search_arguments.h"
#include "jaco/cmd/sim/world_arguments.h"

namespace jaco::sim {
namespace {

class HuntCommand final : public Command {
 public:
  explicit HuntCommand(const Program& program)
      : program_(program), world_(program) {}

  cmd::CommandParser AddTo(cmd::CommandParser& program) override;
  int Run() override;

 private:
  absl::Status Prepare();
  bool OnProgress(const HuntResult& so_far);
  void Save(const SeedReport& report);
  void PrintNewFailures(const HuntResult& so_far);
  void WarnOfDoubts(const SeedReport& failure) const;
  void PrintEnd(const HuntResult& result);
  std::string CommandFor(const char* name, uint64_t seed) const;
  std::string Continuation(uint64_t next) const;

  const Program& program_;
  WorldArguments world_;
  std::string seeds_;
  std::string time_;
  std::string save_;
  int jobs_ = 1;
  bool keep_going_ = false;
  bool guided_ = false;
  bool situations_ = false;
  std::string format_ = "text";

  HuntOptions options_;
  int64_t time_ns_ = 0;  // The time limit of the hunt, or 0 for none.
  uint64_t reached_in_time_ = 0;
  Progress progress_;
  size_t printed_ = 0;
  std::set<std::string> causes_;
  // Maps a failing seed to the path of its saved scenario.
  std::map<uint64_t, std::string> saved_;
};

cmd::CommandParser HuntCommand::AddTo(cmd::CommandParser& program) {
  cmd::CommandParser parser =
      program.AddCommand("hunt", "Run many seeds to find failures");
  parser.Add("--seeds", &seeds_,
             "Run the seeds A..B (inclusive), or A.. for an open range");
  parser.Add(
      "--for", &time_,
      "Stop at the first run that finishes after this time, such as 10m");
  parser.Add("--jobs", &jobs_, "Run this many processes in parallel")
      .Between(1, 1024);
  parser.AddFlag("--keep-going", &keep_going_, "Continue after a failure");
  parser.AddFlag("--guided", &guided_,
                 "Run a plain hunt; accepted for compatibility");
  parser.AddFlag("--situations", &situations_,
                 "List the rare situations and how many runs reached each");
  parser.Add("--save", &save_,
             "Save the scenario of each failure in this directory");
  parser.Add("-o,--output", &format_, "Set the output format: text or json")
      .OneOf({"text", "json"});
  world_.AddTo(parser);
  return parser;
}

// Parses "A..B" (inclusive) or "A..". Returns nullopt for invalid input.
std::optional<std::pair<uint64_t, uint64_t>> ParseRange(
    const std::string& text) {
  // Stay below the maximum value, which would make a loop over seeds endless.
  constexpr uint64_t kLastSeed = ~uint64_t{0} / 2;
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(text, absl::MaxSplits("..", 1));
  uint64_t first = 0;
  uint64_t last = kLastSeed;
  if (!absl::SimpleAtoi(parts.first, &first)) return std::nullopt;
  const bool open = absl::EndsWith(text, "..") && parts.second.empty();
  if (!open && !absl::SimpleAtoi(parts.second, &last)) return std::nullopt;
  if (first > last || last > kLastSeed) return std::nullopt;
  return std::make_pair(first, last);
}

absl::Status HuntCommand::Prepare() {
  if (seeds_.empty() && time_.empty()) {
    return absl::InvalidArgumentError("--seeds or --for is required");
  }
  if (seeds_.empty()) seeds_ = "1..";
  const auto range = ParseRange(seeds_);
  if (!range.has_value()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--seeds ", seeds_, ": not a range A..B with A <= B < 2^63, or A.."));
  }
  if (!time_.empty()) {
    const auto time = ParseLimit(time_);
    if (!time.ok()) return time.status();
    time_ns_ = time->nanoseconds();
  }
  std::error_code ignored;
  if (!save_.empty()) std::filesystem::create_directories(save_, ignored);
  if (!save_.empty() && (!std::filesystem::is_directory(save_, ignored) ||
                         access(save_.c_str(), W_OK | X_OK) != 0)) {
    return absl::InvalidArgumentError(
        absl::StrCat("--save ", save_, ": not a writable directory"));
  }
  options_.first = range->first;
  reached_in_time_ = range->first;
  options_.last = range->second;
  options_.jobs = jobs_;
  options_.keep_going = keep_going_;
  options_.scenario_of = [this](uint64_t seed) {
    return world_.ScenarioOf(seed);
  };
  return world_.Check(range->first);
}

int HuntCommand::Run() {
  const absl::Status prepared = Prepare();
  if (!prepared.ok()) return UsageError(prepared.message());
  if (guided_) {
    std::fputs("Warning: --guided has no effect; running a plain hunt\n",
               stderr);
  }
  cmd::RememberInterruption();
  const std::string changed = world_.Text();
  std::fprintf(format_ == "json" ? stderr : stdout,
               "seeds %s version %s options%s\n", seeds_.c_str(),
               std::string(kVersion).c_str(),
               changed.empty() ? " by seed" : changed.c_str());
  const auto on_progress = [this](const HuntResult& so_far) {
    return OnProgress(so_far);
  };
  HuntResult result = Hunt(program_.subject, options_, on_progress);
  result.interrupted = cmd::Interruption() != 0;
  progress_.Clear();
  PrintEnd(result);
  if (!result.failures.empty()) {
    return ExitCodeOf(result.failures.front().outcome);
  }
  return result.MissedGoals().empty() ? kOk : kLiveness;
}

bool HuntCommand::OnProgress(const HuntResult& so_far) {
  PrintNewFailures(so_far);
  const auto share = [](double part, double whole) {
    return static_cast<int>(1000 * part / whole);
  };
  const double seeds = static_cast<double>(options_.last - options_.first + 1);
  int permille = share(static_cast<double>(so_far.seeds), seeds);
  if (time_ns_ > 0) {
    permille = std::max(permille, share(static_cast<double>(so_far.wall_ns),
                                        static_cast<double>(time_ns_)));
  }
  if (progress_.IsTime(so_far.wall_ns)) {
    progress_.Show(permille, so_far.wall_ns,
                   absl::StrCat(TimeLeft(permille, so_far.wall_ns), "  ",
                                RatesText(so_far)));
  }
  // After the time limit, continue until the oldest unfinished run ends.
  // Otherwise a run that hangs would go unnoticed and the hunt would pass.
  if (time_ns_ == 0 || so_far.wall_ns < time_ns_)
    reached_in_time_ = so_far.next;
  return cmd::Interruption() == 0 && so_far.next == reached_in_time_;
}

// Prints failures as they occur, because a long hunt may be interrupted. Only
// the first failure of each cause is printed in full.
void HuntCommand::PrintNewFailures(const HuntResult& so_far) {
  for (; printed_ < so_far.failures.size(); ++printed_) {
    const SeedReport& failure = so_far.failures[printed_];
    if (!save_.empty()) Save(failure);
    progress_.Clear();
    WarnOfDoubts(failure);
    if (format_ == "json") continue;
    if (causes_.insert(CauseOf(failure)).second) {
      PrintFailure(failure, CommandFor("run", failure.seed));
    } else {
      std::printf("FAILED seed %llu: %s\n",
                  static_cast<unsigned long long>(failure.seed),
                  CauseOf(failure).c_str());
    }
  }
}

// Warns if the scenario's options could make even correct servers fail. Also
// reruns the first failure in isolation, as the user will do next, and warns if
// the result differs.
void HuntCommand::WarnOfDoubts(const SeedReport& failure) const {
  if (failure.seed != options_.first) world_.WarnIfUnfair(failure.seed);
  if (printed_ > 0 || failure.outcome == Outcome::kCrash) return;
  const SeedReport again =
      RunInChild(program_.subject, world_.ScenarioOf(failure.seed));
  if (again.hash != failure.hash)
    std::fprintf(stderr, "Warning: %s\n", kRunsDiffer);
}

void HuntCommand::Save(const SeedReport& report) {
  Scenario failing = world_.ScenarioOf(report.seed);
  failing.violates = CauseOf(report);
  const std::string text = ScenarioText(failing);
  const auto path =
      SaveAsNew(text, absl::StrCat(save_, "/", report.seed), ".scenario");
  if (path.ok()) {
    saved_[report.seed] = *path;
    return;
  }
  progress_.Clear();
  UsageError(path.status().message());
}

// Returns the command line that runs subcommand `name` on the failure.
std::string HuntCommand::CommandFor(const char* name, uint64_t seed) const {
  const std::string command = absl::StrCat(program_.name, " ", name);
  if (const auto file = saved_.find(seed); file != saved_.end()) {
    return absl::StrCat(command, " --scenario ", ShellWord(file->second));
  }
  return absl::StrCat(command, " --seed ", seed, world_.Text());
}

std::string HuntCommand::Continuation(uint64_t next) const {
  return absl::StrCat(
      program_.name, " hunt --seeds ", next, seeds_.substr(seeds_.find("..")),
      time_.empty() ? "" : absl::StrCat(" --for ", ShellWord(time_)),
      jobs_ == 1 ? "" : absl::StrCat(" --jobs ", jobs_),
      keep_going_ ? " --keep-going" : "",
      save_.empty() ? "" : absl::StrCat(" --save ", ShellWord(save_)),
      world_.Text());
}

void HuntCommand::PrintEnd(const HuntResult& result) {
  if (format_ == "json") {
    const auto again = [this](uint64_t seed) {
      return CommandFor("run", seed);
    };
    std::printf("%s\n", ResultJson(result, again).c_str());
    return;
  }
  if (situations_)
    std::fputs(SituationsText(result.situations).c_str(), stdout);
  if (result.failures.size() > 1) PrintCauses(GroupByCause(result.failures));
  // A failure ends a hunt too early to judge its goals.
  if (result.failures.empty()) PrintGoals(result);
  PrintRates(result, stdout);
  const std::string shrink =
      result.failures.empty()
          ? ""
          : CommandFor("shrink", result.failures.front().seed);
  if (!shrink.empty()) {
    std::printf("to shrink the first failure: %s --out bug.scenario\n",
                shrink.c_str());
  }
  if (result.next > options_.last) return;
  std::printf("to continue: %s\n", Continuation(result.next).c_str());
}

}  // namespace

std::unique_ptr<Command> MakeHuntCommand(const Program& program) {
  return std::make_unique<HuntCommand>(program);
}

}  // namespace jaco::sim
