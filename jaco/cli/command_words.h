// Text formatting for the job commands. Names and messages come from users, so
// all output must be escaped by `Line` or `Columns`.

#ifndef JACO_CLI_COMMAND_WORDS_H_
#define JACO_CLI_COMMAND_WORDS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cli/command_text.h"

namespace jaco::cmd {

// Concatenates `parts` into one line and escapes control characters.
template <typename... Parts>
std::string Line(const Parts&... parts) {
  return ShowBytes(absl::StrCat(parts...)) + "\n";
}

using Rows = std::vector<std::vector<std::string>>;
// Formats a table and escapes control characters. Columns are as wide as their
// contents and two spaces apart. Empty cells are shown as a dash.
std::string Columns(const Rows& rows);

// Returns the first 8 characters of an ID.
std::string ShortId(const Json& id);
// Joins the strings of a JSON array.
std::string Joined(const Json& list, absl::string_view between = ", ");
// Returns, for example, "1 node" or "2 nodes".
std::string Counted(int64_t count, absl::string_view thing);
// Formats a duration in one unit, such as "40s", "3m", "5h" or "12d".
std::string Roughly(absl::Duration time);
// Parses an API time given in nanoseconds or RFC 3339. Returns InfinitePast if
// the time is not set.
absl::Time TimeOf(const Json& time);
// Returns, for example, "40s ago", or an empty string if the time is not set.
std::string Ago(const Json& time, absl::Time now);
// Returns, for example, "2026-08-01T10:00:00Z", or an empty string if the time
// is not set.
std::string Moment(const Json& time);

// FirstLines returns up to this many lines, followed by a count of the rest.
inline constexpr size_t kLinesShown = 20;
std::string FirstLines(const std::vector<std::string>& lines);

}  // namespace jaco::cmd

#endif  // JACO_CLI_COMMAND_WORDS_H_
