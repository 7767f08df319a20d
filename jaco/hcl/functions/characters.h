// The Unicode properties that string functions need.

#ifndef JACO_HCL_FUNCTIONS_CHARACTERS_H_
#define JACO_HCL_FUNCTIONS_CHARACTERS_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco::hcl {

// Removes and returns what a reader sees as one character: a code point with
// its marks, a flag or a sequence of joined emoji. `text` must not be empty.
absl::string_view TakeGrapheme(absl::string_view* text);

size_t CountGraphemes(absl::string_view text);
// Returns the first `count` graphemes, or all if there are fewer.
absl::string_view FirstGraphemes(absl::string_view text, size_t count);

// Returns a code point in upper or lower case. Returns nullopt for a letter of
// the other case outside the common Latin, Greek and Cyrillic alphabets.
std::optional<std::string> InCase(absl::string_view character, bool upper);

}  // namespace jaco::hcl

#endif  // JACO_HCL_FUNCTIONS_CHARACTERS_H_
