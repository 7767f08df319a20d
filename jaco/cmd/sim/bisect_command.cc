#include "jaco/cmd/sim/bisect_command.h"

#include <algorithm>
#include <cstdio>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/runner/child.h"
#include "jaco/cmd/sim/runner/search_progress.h"
#include "jaco/cmd/sim/runner/words.h"
#include "jaco/cmd/sim/search_arguments.h"
#include "jaco/sim/shrink/parts.h"
#include "jaco/sim/shrink/settings.h"
#include "jaco/sim/shrink/shrinker.h"

namespace jaco::sim {
namespace {

// The exit codes that `git bisect run` expects, in addition to kStopsGit.
enum GitExitCode { kGood = 0, kBad = 1, kSkip = 125 };

int RefuseBisect(const absl::Status& status) {
  UsageError(status.message());
  return kStopsGit;
}

// A kind of fault or operation, or an option, that a violation may need.
struct Ingredient {
  absl::string_view kind;  // One of "fault", "operation" and "option".
  std::string name;

  friend bool operator==(const Ingredient&, const Ingredient&) = default;
};

std::vector<Ingredient> IngredientsOf(const Scenario& scenario) {
  std::vector<Ingredient> all;
  for (const FaultKind kind : FaultKindsOf(scenario)) {
    all.push_back({"fault", std::string(FaultKindName(kind))});
  }
  for (const std::string& what : OperationKindsOf(scenario)) {
    all.push_back({"operation", what});
  }
  for (const Setting& setting : SettingsOf(scenario.options)) {
    all.push_back({"option", setting.name});
  }
  return all;
}

class BisectCommand final : public Command {
 public:
  explicit BisectCommand(const Program& program)
      : program_(program), search_(program) {}

  cmd::CommandParser AddTo(cmd::CommandParser& program) override {
    cmd::CommandParser parser =
        program.AddCommand("bisect",
                           "Find the faults, operations and options that a "
                           "failure needs, or the commit that introduced it");
    search_.AddTo(parser);
    parser.AddFlag(
        "--exit-code", &exit_code_,
        "Run once for `git bisect run`. Exit with 0 if the run passes, 1 on "
        "the violation, 125 if it fails differently or this version cannot run "
        "the scenario, and 128 on a usage error");
    parser.Add("-o,--output", &format_, "Set the output format: text or json")
        .OneOf({"text", "json"});
    return parser;
  }
  int Run() override;

 private:
  int RunForGit() const;
  void Print(const Search& search, const std::vector<Ingredient>& all) const;
  void PrintJson(const Search& search,
                 const std::vector<Ingredient>& all) const;

  const Program& program_;
  SearchArguments search_;
  bool exit_code_ = false;
  std::string format_ = "text";
};

int BisectCommand::Run() {
  if (exit_code_) return RunForGit();
  const auto scenario = search_.Load();
  if (!scenario.ok()) return UsageError(scenario.status().message());
  ForkedTrials trials = search_.MakeTrials(program_.subject);
  SearchProgress progress;
  progress.Begin(*scenario);
  Search search(trials, [&](const Search& so_far, bool /*better*/) {
    progress.Show(so_far);
  });
  const absl::Status begun = search_.Begin(search, *scenario);
  if (!begun.ok()) return UsageError(begun.message());
  ShrinkKinds(search);
  progress.Clear();
  const std::vector<Ingredient> all = IngredientsOf(*scenario);
  format_ == "json" ? PrintJson(search, all) : Print(search, all);
  return kOk;
}

int BisectCommand::RunForGit() const {
  if (format_ == "json") {
    return RefuseBisect(absl::InvalidArgumentError(
        "--exit-code cannot be used with JSON output"));
  }
  if (search_.has_limit()) {
    return RefuseBisect(
        absl::InvalidArgumentError("--exit-code cannot be used with --for"));
  }
  const auto scenario = search_.Load();
  if (!scenario.ok()) {
    const int refused = RefuseBisect(scenario.status());
    return absl::IsUnimplemented(scenario.status()) ? kSkip : refused;
  }
  const std::string& wanted = scenario->violates;
  if (wanted.empty()) {
    return RefuseBisect(absl::InvalidArgumentError(
        "the scenario names no violation; specify one with --violates"));
  }
  const SeedReport report = RunInChild(program_.subject, *scenario);
  const std::string cause = CauseOf(report);
  std::printf("%s\n", cause.empty() ? "passed" : cause.c_str());
  if (cause.empty()) return kGood;
  if (IsNamed(cause, wanted)) return kBad;
  std::fprintf(stderr, "the run fails, but not with %s\n", wanted.c_str());
  return kSkip;
}

void BisectCommand::Print(const Search& search,
                          const std::vector<Ingredient>& all) const {
  const std::vector<Ingredient> needed = IngredientsOf(search.best());
  std::printf("violates %s\n", search.cause().c_str());
  for (const Ingredient& item : all) {
    const bool stays =
        std::find(needed.begin(), needed.end(), item) != needed.end();
    const char* const verdict = !stays             ? "not needed"
                                : search.stopped() ? "not known"
                                                   : "needed";
    std::printf("%-10s %-10s %s\n", verdict, std::string(item.kind).c_str(),
                item.name.c_str());
  }
  if (search.stopped()) std::printf("stopped before the end\n");
}

void BisectCommand::PrintJson(const Search& search,
                              const std::vector<Ingredient>& all) const {
  const std::vector<Ingredient> needed = IngredientsOf(search.best());
  std::string text =
      absl::StrCat("{\"cause\":", JsonString(search.cause()),
                   ",\"trials\":", search.trials(),
                   ",\"finished\":", search.stopped() ? "false" : "true",
                   ",\"ingredients\":[");
  for (size_t i = 0; i < all.size(); ++i) {
    const bool stays =
        std::find(needed.begin(), needed.end(), all[i]) != needed.end();
    absl::StrAppend(&text, i == 0 ? "" : ",",
                    "{\"kind\":", JsonString(all[i].kind),
                    ",\"name\":", JsonString(all[i].name), ",\"needed\":",
                    !stays             ? "false"
                    : search.stopped() ? "null"
                                       : "true",
                    "}");
  }
  std::printf("%s]}\n", text.c_str());
}

}  // namespace

std::unique_ptr<Command> MakeBisectCommand(const Program& program) {
  return std::make_unique<BisectCommand>(program);
}

}  // namespace jaco::sim
