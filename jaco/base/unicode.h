// Text as editors and terminals of different systems save and send it.

#ifndef JACO_BASE_UNICODE_H_
#define JACO_BASE_UNICODE_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco {

// The text in `bytes` as UTF-8 without a byte-order mark. UTF-16 is known by
// its mark, or by the zero bytes of its ASCII characters. kInvalidArgument,
// naming the cause, for what is neither UTF-8 nor UTF-16, and for zero
// characters.
absl::StatusOr<std::string> DecodeText(absl::string_view bytes);

// `text`, which is UTF-8, in Unicode's normalisation form C: two texts that
// look the same by definition, as a letter with an accent in one character or
// in two, become equal.
std::string ComposeText(absl::string_view text);

// The character that `text`, which is not empty, begins with, and which is
// taken off; nullopt: that is no UTF-8, and `text` stays.
std::optional<char32_t> TakeUtf8(absl::string_view* text);

// Whether all of `text` is UTF-8.
bool IsUtf8(absl::string_view text);

// The number of Unicode characters in `text`, which is UTF-8.
size_t CountCharacters(absl::string_view text);

}  // namespace jaco

#endif  // JACO_BASE_UNICODE_H_
