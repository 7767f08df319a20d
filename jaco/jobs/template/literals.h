// Reads and writes numbers, characters and strings in Go's notation.

#ifndef JACO_JOBS_TEMPLATE_LITERALS_H_
#define JACO_JOBS_TEMPLATE_LITERALS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco::jobs::tmpl {

// Parses an integer, which may have underscores and a prefix for its base.
std::optional<int64_t> ParseInteger(absl::string_view text);
std::optional<double> ParseFloat(absl::string_view text);
// Resolves the escape sequences in the text between a string's quotes.
std::optional<std::string> Unescape(absl::string_view text);

// Returns the fewest digits that identify `number`. It gets an exponent if its
// magnitude is below `low` or at least `high`.
std::string FloatText(double number, double low = 1e-4, double high = 1e6);
// Returns `text` between two `quote` characters, with escape sequences.
std::string Quote(absl::string_view text, char quote = '"',
                  bool only_ascii = false);

// Returns a code point as UTF-8, or U+FFFD if it is not valid.
std::string CharacterOf(int64_t code);

// Returns true if `word` is in `words`, where each has a space on both sides.
bool IsAmong(absl::string_view word, absl::string_view words);

}  // namespace jaco::jobs::tmpl

#endif  // JACO_JOBS_TEMPLATE_LITERALS_H_
