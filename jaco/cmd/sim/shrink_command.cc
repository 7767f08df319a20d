#include "jaco/cmd/sim/shrink_command.h"

#include <cstdio>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/runner/output.h"
#include "jaco/cmd/sim/runner/search_progress.h"
#include "jaco/cmd/sim/runner/text_file.h"
#include "jaco/cmd/sim/runner/words.h"
#include "jaco/cmd/sim/search_arguments.h"
#include "jaco/sim/shrink/settings.h"
#include "jaco/sim/shrink/shrinker.h"

namespace jaco::sim {
namespace {

std::string CountText(size_t count, absl::string_view thing) {
  return absl::StrCat(count, " ", thing, count == 1 ? "" : "s");
}

std::string EventsText(const ScenarioSize& size) {
  return absl::StrCat(CountText(size.events(), "event"), ": ",
                      CountText(size.faults, "fault"), ", ",
                      CountText(size.operations, "operation"));
}

class ShrinkCommand final : public Command {
 public:
  explicit ShrinkCommand(const Program& program)
      : program_(program), search_(program) {}

  cmd::CommandParser AddTo(cmd::CommandParser& program) override {
    cmd::CommandParser parser = program.AddCommand(
        "shrink", "Find the simplest scenario that fails in the same way");
    parser
        .Add("--out", &out_,
             "Write the scenario to this file, or to standard output for -")
        .Required();
    search_.AddTo(parser);
    parser.Add("-o,--output", &format_, "Set the output format: text or json")
        .OneOf({"text", "json"});
    return parser;
  }
  int Run() override;

 private:
  absl::Status Save(const Search& search, const ShrinkResult& shrunk) const;
  void Print(const Search& search, const ShrinkResult& shrunk,
             const ScenarioSize& before, int64_t wall_ns) const;
  void PrintJson(const Search& search, const ShrinkResult& shrunk,
                 const ScenarioSize& before, int64_t wall_ns) const;
  // Returns the name of the output file, quoted for a shell.
  std::string File() const {
    return PlaceOf(out_) == Place::kStream ? "FILE" : ShellWord(out_);
  }
  std::string Again() const {
    return saved_ ? absl::StrCat(program_.name, " run --scenario ", File())
                  : search_.Reproduction();
  }

  const Program& program_;
  SearchArguments search_;
  std::string out_;
  std::string format_ = "text";
  bool saved_ = true;  // False if the search found nothing worth saving.
};

// Saves the best scenario after each improvement, so that an interrupt loses
// nothing. An existing file is kept until there is a better scenario.
int ShrinkCommand::Run() {
  const auto scenario = search_.Load();
  if (!scenario.ok()) return UsageError(scenario.status().message());
  const absl::Status savable = CheckSavable(out_);
  if (!savable.ok()) return UsageError(savable.message());
  const Place place = PlaceOf(out_);
  ForkedTrials trials = search_.MakeTrials(program_.subject);
  SearchProgress progress;
  progress.Begin(*scenario);
  bool simpler = false;
  Search search(trials, [&](const Search& so_far, bool better) {
    simpler = simpler || better;
    // Ignore errors here. Only the final save must succeed.
    if (better && place != Place::kStream) Save(so_far, {}).IgnoreError();
    progress.Show(so_far);
  });
  const absl::Status begun = search_.Begin(search, *scenario);
  if (!begun.ok()) return UsageError(begun.message());
  if (place == Place::kFree) Save(search, {}).IgnoreError();
  const ShrinkResult shrunk = program_.subject.HasSlowRuns()
                                  ? ShrinkWithFewRuns(search)
                                  : Shrink(search);
  progress.Clear();
  saved_ = simpler || shrunk.minimal || place != Place::kFile;
  const absl::Status saved = saved_ ? Save(search, shrunk) : absl::OkStatus();
  if (!saved.ok()) return UsageError(saved.message());
  Print(search, shrunk, SizeOf(*scenario), progress.elapsed().count());
  return kOk;
}

absl::Status ShrinkCommand::Save(const Search& search,
                                 const ShrinkResult& shrunk) const {
  Scenario scenario = search.best();
  scenario.violates = search.cause();
  std::string text = absl::StrCat("# Violates ", search.cause(), "\n# ",
                                  EventsText(SizeOf(scenario)),
                                  "\n# options that are not calm:");
  for (const Setting& setting : SettingsOf(scenario.options)) {
    absl::StrAppend(&text, " ", setting.name);
  }
  text += '\n';
  if (!shrunk.minimal) {
    absl::StrAppend(&text, "# May not be minimal; to continue: ", program_.name,
                    " shrink --scenario ", File(), " --out ", File(), "\n");
  }
  absl::StrAppend(&text, "# ", Again(), "\n", AnnotatedText(scenario, shrunk));
  return SaveText(text, out_);
}

void ShrinkCommand::Print(const Search& search, const ShrinkResult& shrunk,
                          const ScenarioSize& before, int64_t wall_ns) const {
  if (format_ == "json") return PrintJson(search, shrunk, before, wall_ns);
  const ScenarioSize after = SizeOf(search.best());
  const std::string text = absl::StrCat(
      "violates ", search.cause(), "\n", EventsText(after), "; there were ",
      before.events(), "\n", CountText(after.options, "option"),
      after.options == 1 ? " that is" : " that are", " not calm; there were ",
      before.options, "\n", search.trials(), " trials in ",
      SecondsText(wall_ns), " s",
      shrunk.minimal ? "" : "; stopped before the end",
      saved_ ? "" : absl::StrCat("; ", out_, " was not changed"), "\n  ",
      Again(), "\n");
  std::fputs(text.c_str(), MessageStreamFor(out_));
}

void ShrinkCommand::PrintJson(const Search& search, const ShrinkResult& shrunk,
                              const ScenarioSize& before,
                              int64_t wall_ns) const {
  const ScenarioSize after = SizeOf(search.best());
  const std::string text = absl::StrCat(
      "{\"cause\":", JsonString(search.cause()),
      ",\"events_before\":", before.events(),
      ",\"events_after\":", after.events(),
      ",\"options_before\":", before.options,
      ",\"options_after\":", after.options,
      ",\"minimal\":", shrunk.minimal ? "true" : "false",
      ",\"finished\":", search.stopped() ? "false" : "true",
      ",\"trials\":", search.trials(), ",\"seconds\":", SecondsText(wall_ns),
      ",\"command\":", JsonString(Again()), "}\n");
  std::fputs(text.c_str(), MessageStreamFor(out_));
}

}  // namespace

std::unique_ptr<Command> MakeShrinkCommand(const Program& program) {
  return std::make_unique<ShrinkCommand>(program);
}

}  // namespace jaco::sim
