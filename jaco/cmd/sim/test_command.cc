#include "jaco/cmd/sim/test_command.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/cmd/sim/runner/hunt.h"
#include "jaco/cmd/sim/runner/output.h"
#include "jaco/cmd/sim/runner/text_file.h"
#include "jaco/cmd/sim/world_arguments.h"

namespace jaco::sim {
namespace {

uint64_t NumberIn(const char* variable, uint64_t otherwise) {
  const char* const text = std::getenv(variable);
  uint64_t number = 0;
  return text != nullptr && absl::SimpleAtoi(text, &number) ? number
                                                            : otherwise;
}

// Returns the time limit for one run. It is short enough to stop and identify
// an endless run before Bazel times out the test.
int SecondsMax() {
  const uint64_t timeout = NumberIn("TEST_TIMEOUT", 2 * kSeedSecondsMax);
  return static_cast<int>(
      std::clamp<uint64_t>(timeout / 2, 1, kSeedSecondsMax));
}

// Tells Bazel that this test supports sharding.
void TouchStatusFile() {
  const char* const path = std::getenv("TEST_SHARD_STATUS_FILE");
  if (path == nullptr) return;
  if (std::FILE* const file = std::fopen(path, "w")) std::fclose(file);
}

class TestCommand final : public Command {
 public:
  explicit TestCommand(const Subject& subject)
      : program_{.name = "", .subject = subject}, world_(program_) {}

  cmd::CommandParser AddTo(cmd::CommandParser& program) override {
    program_.name = program.name();
    cmd::CommandParser parser =
        program.AddCommand("test", "Run this shard's seeds as a Bazel test");
    parser.Add("--first", &first_, "Start at this seed (default 1)")
        .Between(uint64_t{0}, kSeedMax)
        .LastValueWins();
    parser.Add("--seeds", &seeds_, "Run this many seeds")
        .Required()
        .Between(uint64_t{1}, kSeedMax)
        .LastValueWins();
    parser
        .Add("--finds", &finds_,
             "Pass only if a seed violates this rule; also accepts safety, "
             "liveness or crash")
        .LastValueWins();
    parser.Add("--called", &program_.name,
               "Use this program name in the printed commands");
    world_.AddTo(parser);
    return parser;
  }
  int Run() override;

 private:
  static constexpr uint64_t kSeedMax = uint64_t{1} << 62;

  // Sets this shard's seed range in `options`. Returns false if it is empty.
  bool TakeShard(HuntOptions& options) const;
  // Runs the seeds and returns the exit code.
  int Search(HuntOptions options) const;
  int Stop(const HuntResult& so_far) const;
  bool IsWanted(const SeedReport& failure) const;
  void Print(const SeedReport& failure) const;

  Program program_;
  WorldArguments world_;
  uint64_t first_ = 1;
  uint64_t seeds_ = 1;
  std::string finds_;
};

bool TestCommand::TakeShard(HuntOptions& options) const {
  const uint64_t shards =
      std::max<uint64_t>(1, NumberIn("TEST_TOTAL_SHARDS", 1));
  const uint64_t shard = NumberIn("TEST_SHARD_INDEX", 0);
  const uint64_t each = (seeds_ + shards - 1) / shards;
  if (shard * each >= seeds_) return false;
  options.first = first_ + shard * each;
  options.last = first_ + std::min(seeds_, (shard + 1) * each) - 1;
  return true;
}

int TestCommand::Run() {
  TouchStatusFile();
  const absl::Status checked = world_.Check(first_);
  if (!checked.ok()) return UsageError(checked.message());
  HuntOptions options;
  if (!TakeShard(options)) return kOk;
  options.seconds_max = SecondsMax();
  options.scenario_of = [this](uint64_t seed) {
    return world_.ScenarioOf(seed);
  };
  std::printf("%s: seeds %llu..%llu, options%s\n",
              program_.subject.name().c_str(),
              static_cast<unsigned long long>(options.first),
              static_cast<unsigned long long>(options.last),
              world_.Text().empty() ? " by seed" : world_.Text().c_str());
  std::fflush(stdout);
  const int code = Search(options);
  // Skip the determinism check after a crash, which may take minutes to repeat.
  if (code == kCrash || cmd::Interruption() != 0 || finds_ == "crash" ||
      RunsAlike(program_.subject, world_.ScenarioOf(options.first))) {
    return code;
  }
  std::printf("FAILED: %s\n", kRunsDiffer);
  return kSafety;
}

// Continues past failures other than the one that --finds asks for.
int TestCommand::Search(HuntOptions options) const {
  cmd::RememberInterruption();
  while (options.first <= options.last) {
    const HuntResult result =
        Hunt(program_.subject, options,
             [](const HuntResult&) { return cmd::Interruption() == 0; });
    PrintRates(result, stdout);
    if (cmd::Interruption() != 0) return Stop(result);
    if (result.failures.empty()) {
      if (finds_.empty() && !PrintGoals(result)) return kLiveness;
      break;
    }
    const SeedReport& failure = result.failures.front();
    if (finds_.empty() || IsWanted(failure)) Print(failure);
    if (finds_.empty()) return ExitCodeOf(failure.outcome);
    if (IsWanted(failure)) return kOk;
    options.first = failure.seed + 1;
  }
  if (finds_.empty()) return kOk;
  std::printf("FAILED: no seed breaks %s\n", finds_.c_str());
  return kSafety;
}

// Reports the current seed when Bazel interrupts the test at its timeout. Bazel
// shows this output.
int TestCommand::Stop(const HuntResult& so_far) const {
  std::printf(
      "STOPPED at seed %llu: it never ends, or the test needs more time, more "
      "shards or fewer seeds\n  %s\n",
      static_cast<unsigned long long>(so_far.next),
      world_.Reproduction(so_far.next).c_str());
  std::fflush(stdout);
  return 128 + cmd::Interruption();
}

bool TestCommand::IsWanted(const SeedReport& failure) const {
  return finds_ == failure.invariant || finds_ == OutcomeName(failure.outcome);
}

void TestCommand::Print(const SeedReport& failure) const {
  world_.WarnIfUnfair(failure.seed);
  PrintFailure(failure, world_.Reproduction(failure.seed));
  std::printf(
      "  %s shrink --seed %llu%s --out bug.scenario\n", program_.name.c_str(),
      static_cast<unsigned long long>(failure.seed), world_.Text().c_str());
  // Save the scenario, because the same seed may generate a different run at
  // another commit. Bazel keeps this file even if the test ran on another
  // machine.
  const char* const outputs = std::getenv("TEST_UNDECLARED_OUTPUTS_DIR");
  if (outputs == nullptr) return;
  Scenario scenario = world_.ScenarioOf(failure.seed);
  scenario.violates = CauseOf(failure);
  SaveText(ScenarioText(scenario),
           absl::StrCat(outputs, "/", failure.seed, ".scenario"))
      .IgnoreError();
}

}  // namespace

std::unique_ptr<Command> MakeTestCommand(const Subject& subject) {
  return std::make_unique<TestCommand>(subject);
}

}  // namespace jaco::sim
