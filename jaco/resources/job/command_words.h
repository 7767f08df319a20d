// Lines and tables about jobs. Names and messages are users' text, so all that
// is printed goes through Line or Columns.

#ifndef JACO_RESOURCES_JOB_COMMAND_WORDS_H_
#define JACO_RESOURCES_JOB_COMMAND_WORDS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/resources/job/command_answer.h"
#include "jaco/resources/kv/command_text.h"

namespace jaco::cmd {

// One line, with escapes in the place of control characters.
template <typename... Parts>
std::string Line(const Parts&... parts) {
  return ShowBytes(absl::StrCat(parts...)) + "\n";
}

using Rows = std::vector<std::vector<std::string>>;
// The same for a table: columns as wide as they must be, two blanks apart. An
// empty cell is a dash.
std::string Columns(const Rows& rows);

// The first 8 characters of an id.
std::string ShortId(const Json& id);
// The texts of a list, in one.
std::string Joined(const Json& list, absl::string_view between = ", ");
// "1 node", "2 nodes".
std::string Counted(int64_t count, absl::string_view thing);
// "40s", "3m", "5h", "12d".
std::string Roughly(absl::Duration time);
// A time of the API, as nanoseconds or as RFC 3339; InfinitePast: there is
// none.
absl::Time TimeOf(const Json& time);
// "40s ago"; empty when there is no time.
std::string Ago(const Json& time, absl::Time now);
// "2026-08-01T10:00:00Z"; empty when there is no time.
std::string Moment(const Json& time);

// The first lines of many, and one that counts the rest.
inline constexpr size_t kLinesShown = 20;
std::string FirstLines(const std::vector<std::string>& lines);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_COMMAND_WORDS_H_
