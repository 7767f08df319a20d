// Decoding and normalization of text from the editors and terminals of
// different systems.

#ifndef JACO_BASE_UNICODE_H_
#define JACO_BASE_UNICODE_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco {

// Returns `bytes` as UTF-8 without a byte order mark. UTF-16 is detected by its
// byte order mark or by the zero bytes of its ASCII characters. Returns
// kInvalidArgument if the input is neither UTF-8 nor UTF-16, or contains a NUL.
absl::StatusOr<std::string> DecodeText(absl::string_view bytes);

// Returns the UTF-8 `text` in Unicode Normalization Form C. Canonically
// equivalent texts become equal, such as an accented letter written as one
// character or two.
std::string ComposeText(absl::string_view text);

// Removes the first character from `text`, which must not be empty, and returns
// it. Returns nullopt and leaves `text` unchanged if it starts with invalid
// UTF-8.
std::optional<char32_t> TakeUtf8(absl::string_view* text);

// Returns true if all of `text` is valid UTF-8.
bool IsUtf8(absl::string_view text);

// Returns the number of Unicode characters in `text`, which must be UTF-8.
size_t CountCharacters(absl::string_view text);

}  // namespace jaco

#endif  // JACO_BASE_UNICODE_H_
