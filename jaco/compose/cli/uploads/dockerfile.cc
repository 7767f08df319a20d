#include "jaco/compose/cli/uploads/dockerfile.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jaco::compose::cli {
namespace {

// Returns the instructions in lower case, with continued lines joined.
std::vector<std::string> DockerfileInstructions(absl::string_view text) {
  std::vector<std::string> instructions(1);
  for (absl::string_view line :
       absl::StrSplit(text, '\n', absl::SkipWhitespace())) {
    if (absl::StripLeadingAsciiWhitespace(line)[0] == '#') continue;
    line = absl::StripTrailingAsciiWhitespace(line);
    const bool continues = absl::ConsumeSuffix(&line, "\\");
    instructions.back() += absl::AsciiStrToLower(line);
    if (!continues) instructions.emplace_back();
  }
  return instructions;
}

// The default type is bind.
bool IsBindMountFlag(absl::string_view word) {
  return absl::StartsWith(word, "--mount=") &&
         (absl::StrContains(word, "type=bind") ||
          !absl::StrContains(word, "type="));
}

}  // namespace

DockerfileHazards FindDockerfileHazards(absl::string_view text) {
  DockerfileHazards hazards;
  bool has_volume = false;
  for (const std::string& instruction : DockerfileInstructions(text)) {
    const std::vector<absl::string_view> words =
        absl::StrSplit(instruction, absl::ByAnyChar(" \t"), absl::SkipEmpty());
    if (words.empty()) continue;
    if (words[0] == "from") has_volume = false;
    if (words[0] == "volume") has_volume = true;
    if (words[0] != "run") continue;
    hazards.runs_after_volume |= has_volume;
    hazards.has_bind_mount |= std::ranges::any_of(words, IsBindMountFlag);
  }
  return hazards;
}

}  // namespace jaco::compose::cli
