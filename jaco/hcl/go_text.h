// Go's rules for text, which HCL functions and template functions share.

#ifndef JACO_HCL_GO_TEXT_H_
#define JACO_HCL_GO_TEXT_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"

namespace jaco::hcl {

// Removes and returns the first code point, if any, or one byte of invalid
// UTF-8.
absl::string_view TakeCodePoint(absl::string_view* text);

// Returns `text` in quotes, with the escape sequences of Go's JSON encoder.
std::string GoJsonString(absl::string_view text, bool escapes_html = false);

// Returns a byte as it is written in the query of a URL.
std::string QueryByte(char c);

// Returns the value of a YAML 1.1 boolean, such as `yes` or `Off`.
std::optional<bool> YamlTruth(absl::string_view text);

// Estimates the work of parsing a regular expression. RE2 expands Unicode
// classes and counted repetitions before its own memory limit applies.
size_t PatternSteps(absl::string_view pattern);
inline constexpr size_t kPatternStepsMax = 200'000;

// Removes a character, $$, $NAME or ${NAME} from the replacement for a match,
// and returns what it stands for. `group` looks up a name or number.
absl::string_view TakeReplacement(
    absl::string_view* text,
    absl::FunctionRef<absl::string_view(absl::string_view)> group);

}  // namespace jaco::hcl

#endif  // JACO_HCL_GO_TEXT_H_
