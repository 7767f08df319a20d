// Escapes the bytes of keys and values for display in a terminal.

#ifndef JACO_CLI_COMMAND_TEXT_H_
#define JACO_CLI_COMMAND_TEXT_H_

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco::cmd {

// Returns `bytes` as one line of text. Invalid UTF-8 and control characters
// become C escapes. Backslashes are doubled, so that different inputs never
// look the same.
std::string ShowBytes(absl::string_view bytes);
// Like ShowBytes, but keeps newlines, tabs and backslashes.
std::string ShowText(absl::string_view bytes);

// Returns the terminal width of `text`, a result of ShowBytes. Chinese,
// Japanese and Korean characters take two columns, and combining marks none.
size_t ColumnsOf(absl::string_view text);
// Returns `text` padded with trailing spaces to at least `columns` columns.
std::string PadTo(size_t columns, std::string text);

}  // namespace jaco::cmd

#endif  // JACO_CLI_COMMAND_TEXT_H_
