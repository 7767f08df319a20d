// Pagination for Nomad's lists of small rows.

#ifndef JACO_NET_API_NOMAD_PAGES_H_
#define JACO_NET_API_NOMAD_PAGES_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/net/api/route.h"

namespace jaco::net {

// The maximum number of rows per page, regardless of ?per_page.
inline constexpr size_t kListPageRows = 10'000;

// Selects the rows whose IDs start with `prefix`, beginning at the ID `from`.
struct ListRange {
  std::string prefix;
  std::string from;  // Empty means from the first row.
  bool reverse = false;
};

// Returns the next ID of `rows` in `range`, and advances the range past it.
template <typename Row>
std::optional<std::string> NextId(const std::map<std::string, Row>& rows,
                                  ListRange& range, bool& begun) {
  auto it = rows.end();
  if (!range.reverse) {
    it = begun ? rows.upper_bound(range.from)
               : rows.lower_bound(std::max(range.from, range.prefix));
  } else {
    // IDs are UTF-8, which never contains the byte 0xff.
    const std::string last = range.prefix + '\xff';
    if (range.from.empty() || range.from > last) range.from = last;
    it = begun ? rows.lower_bound(range.from) : rows.upper_bound(range.from);
    it = it == rows.begin() ? rows.end() : std::prev(it);
  }
  if (it == rows.end() || !it->first.starts_with(range.prefix)) {
    return std::nullopt;
  }
  begun = true;
  return range.from = it->first;
}

struct Page {
  ListRange range;
  uint64_t rows = 0;  // 0 means all rows.
};

// Parses ?prefix, ?next_token, ?reverse and ?per_page. Returns
// validation_failed if one is invalid.
absl::StatusOr<Page> PageOf(const RouteCall& call);

// Returns one page of `rows`. `show` returns the JSON of a row, or an empty
// string to omit it.
template <typename Row, typename Show>
HttpResponse ListPage(const std::map<std::string, Row>& rows, Page page,
                      Show show) {
  HttpResponse response{.body = "["};
  uint64_t shown = 0;
  bool begun = false;
  while (const auto id = NextId(rows, page.range, begun)) {
    const std::string row = show(rows.at(*id));
    if (row.empty()) continue;
    if (page.rows != 0 && shown == page.rows) {
      response.headers.emplace_back("X-Nomad-NextToken", PercentEncode(*id));
      break;
    }
    absl::StrAppend(&response.body, shown++ == 0 ? "" : ",", row);
  }
  response.body += ']';
  return response;
}

}  // namespace jaco::net

#endif  // JACO_NET_API_NOMAD_PAGES_H_
