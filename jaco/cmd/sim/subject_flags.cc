#include "jaco/cmd/sim/subject_flags.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/command_parser.h"
#include "jaco/cmd/sim/main.h"
#include "jaco/cmd/sim/runner/words.h"
#include "jaco/cmd/sim/trace_arguments.h"

namespace jaco::sim {
namespace {

struct TakenFlags {
  const SubjectFlags* choice = nullptr;
  SubjectFlags::Values values;
  std::vector<char*> rest;
  std::string text;  // See SubjectArguments.
  bool wants_help = false;
};

absl::StatusOr<TakenFlags> TakeSubjectFlags(
    int argc, char** argv, absl::Span<const SubjectFlags> choices) {
  TakenFlags taken;
  for (int i = 0; i < argc; ++i) {
    const std::string word = argv[i];
    const std::string name = word.substr(0, word.find('='));
    const auto* const choice =
        std::ranges::find_if(choices, [&name](const SubjectFlags& each) {
          return std::ranges::count(each.flags, name,
                                    &SubjectFlags::Flag::name) > 0;
        });
    if (choice == choices.end()) {
      taken.wants_help |=
          word == "-h" || word == "--help" || word == "--version";
      taken.rest.push_back(argv[i]);
      continue;
    }
    if (taken.choice != nullptr && taken.choice != choice) {
      return absl::InvalidArgumentError(absl::StrCat(
          name, " cannot be used with ", taken.values.begin()->first));
    }
    taken.choice = choice;
    if (name != word) {
      taken.values[name] = word.substr(name.size() + 1);
    } else {
      taken.values[name] = ++i < argc ? argv[i] : "";
    }
  }
  return taken;
}

// Builds the text for printed commands.
absl::Status CheckSubjectFlags(TakenFlags& taken) {
  const std::string command = taken.rest.size() > 1 ? taken.rest[1] : "";
  for (const SubjectFlags::Flag& flag : taken.choice->flags) {
    const auto value = taken.values.find(flag.name);
    if (value == taken.values.end()) continue;
    if (!flag.is_output) {
      absl::StrAppend(&taken.text, " ", flag.name, " ",
                      ShellWord(value->second));
    } else if (command != "run" && command != "explain") {
      return absl::InvalidArgumentError(absl::StrCat(
          flag.name, " can be used only with the commands run and explain"));
    }
  }
  return EnterUserDirectory();
}

absl::StatusOr<std::unique_ptr<Subject>> MakeChosenSubject(TakenFlags& taken) {
  const absl::Status checked = CheckSubjectFlags(taken);
  if (!checked.ok()) return checked;
  return taken.choice->make(taken.values);
}

}  // namespace

absl::Status ReadTimeoutFlag(const SubjectFlags::Values& values,
                             const std::string& name, Duration& timeout) {
  const auto value = values.find(name);
  if (value == values.end()) return absl::OkStatus();
  const auto time = ParseSeconds(value->second);
  if (!time.ok() || *time < Milliseconds(1) || *time > Seconds(86'400)) {
    return absl::InvalidArgumentError(
        absl::StrCat(name, " must be a duration from 1ms to 24h"));
  }
  timeout = *time;
  return absl::OkStatus();
}

int MainWithSubjectFlags(int argc, char** argv,
                         absl::Span<const SubjectFlags> choices,
                         const Subject* usual, const MoreCommands& more) {
  const auto refuse = [argc, argv](const absl::Status& status) {
    UsageError(status.message());
    return UsageExitCode(argc, argv);
  };
  const auto describe = [choices](cmd::CommandParser& parser) {
    for (const SubjectFlags& choice : choices) {
      for (const SubjectFlags::Flag& flag : choice.flags) {
        if (flag.is_output && parser.name() != "run" &&
            parser.name() != "explain")
          continue;
        parser.AddFunction(
            flag.name, [](const std::string& /*value*/) {}, flag.help);
      }
    }
  };
  auto taken = TakeSubjectFlags(argc, argv, choices);
  if (!taken.ok()) return refuse(taken.status());
  const auto count = static_cast<int>(taken->rest.size());
  if (usual != nullptr && (taken->choice == nullptr || taken->wants_help)) {
    return Main(count, taken->rest.data(), *usual, more(*usual),
                {.describe = describe});
  }
  if (taken->choice == nullptr) taken->choice = &choices.front();
  const auto subject = MakeChosenSubject(*taken);
  if (!subject.ok()) return refuse(subject.status());
  return Main(count, taken->rest.data(), **subject, more(**subject),
              {.text = taken->text, .describe = describe});
}

}  // namespace jaco::sim
