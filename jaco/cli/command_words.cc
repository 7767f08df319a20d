#include "jaco/cli/command_words.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"

namespace jaco::cmd {

std::string Columns(const Rows& rows) {
  Rows shown = rows;
  std::vector<size_t> widths;
  for (auto& row : shown) {
    widths.resize(std::max(widths.size(), row.size()));
    for (size_t i = 0; i < row.size(); ++i) {
      row[i] = row[i].empty() ? "-" : ShowBytes(row[i]);
      widths[i] = std::max(widths[i], ColumnsOf(row[i]));
    }
  }
  std::string text;
  for (auto& row : shown) {
    for (size_t i = 0; i < row.size(); ++i) {
      text += PadTo(i + 1 == row.size() ? 0 : widths[i] + 2, std::move(row[i]));
    }
    text += "\n";
  }
  return text;
}

std::string ShortId(const Json& id) { return id.Text().substr(0, 8); }

std::string Joined(const Json& list, absl::string_view between) {
  return absl::StrJoin(
      list.Items(), between,
      [](std::string* to, const Json& item) { to->append(item.Text()); });
}

std::string Counted(int64_t count, absl::string_view thing) {
  return absl::StrCat(count, " ", thing, count == 1 ? "" : "s");
}

std::string Roughly(absl::Duration time) {
  const int64_t seconds = std::max<int64_t>(0, absl::ToInt64Seconds(time));
  if (seconds < 120) return absl::StrCat(seconds, "s");
  if (seconds < 2 * 3600) return absl::StrCat(seconds / 60, "m");
  if (seconds < 48 * 3600) return absl::StrCat(seconds / 3600, "h");
  return absl::StrCat(seconds / (24 * 3600), "d");
}

absl::Time TimeOf(const Json& time) {
  absl::Time read = absl::FromUnixNanos(time.Nanoseconds());
  absl::Time parsed;
  if (absl::ParseTime(absl::RFC3339_full, time.Text(), &parsed, nullptr)) {
    read = parsed;
  }
  return read > absl::UnixEpoch() ? read : absl::InfinitePast();
}

std::string Ago(const Json& time, absl::Time now) {
  const absl::Time then = TimeOf(time);
  return then == absl::InfinitePast() ? "" : Roughly(now - then) + " ago";
}

std::string Moment(const Json& time) {
  const absl::Time then = TimeOf(time);
  if (then == absl::InfinitePast()) return "";
  return absl::FormatTime("%Y-%m-%d%ET%H:%M:%SZ", then, absl::UTCTimeZone());
}

std::string FirstLines(const std::vector<std::string>& lines) {
  std::string text;
  for (size_t i = 0; i < std::min(lines.size(), kLinesShown); ++i) {
    text += lines[i];
  }
  if (lines.size() <= kLinesShown) return text;
  return text + Line("... and ", lines.size() - kLinesShown, " more");
}

}  // namespace jaco::cmd
