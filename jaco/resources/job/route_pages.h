// One page of a table, for Nomad's lists of small rows.

#ifndef JACO_RESOURCES_JOB_ROUTE_PAGES_H_
#define JACO_RESOURCES_JOB_ROUTE_PAGES_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/net/sansio/route.h"
#include "jaco/resources/job/route_lists.h"

namespace jaco::net {

struct Page {
  ListRange range;
  uint64_t rows = 0;  // 0: all
};

// Reads ?prefix, ?next_token, ?reverse and ?per_page. validation_failed.
absl::StatusOr<Page> PageOf(const RouteCall& call);

// `show` gives the JSON of a row, or nothing for one that is left out.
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

#endif  // JACO_RESOURCES_JOB_ROUTE_PAGES_H_
