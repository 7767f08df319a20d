// Applies the ?filter parameter to the rows of a list.

#ifndef JACO_NET_FILTER_FILTER_H_
#define JACO_NET_FILTER_FILTER_H_

#include <cstddef>
#include <map>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/net/api/nomad_pages.h"
#include "jaco/net/api/route.h"

namespace jaco::net {

struct FilterExpression;

class RowFilter {
 public:
  // An empty `text` selects all rows. If it is invalid, `status` says why.
  explicit RowFilter(absl::string_view text);
  // Returns the request's filter, unless the route has already handled it.
  static RowFilter Take(RouteCall& call);

  // Returns those of the comma-separated JSON objects that match. Selects
  // nothing after an error.
  std::string Select(std::string rows);

  bool selects_all() const { return expression_ == nullptr && status_.ok(); }
  // Returns the first error, which is validation_failed.
  const absl::Status& status() const { return status_; }
  // Returns the work since `ResetCost`, in units of about one byte examined.
  size_t cost() const { return cost_; }
  void ResetCost() { cost_ = 0; }

 private:
  std::shared_ptr<const FilterExpression> expression_;
  absl::Status status_;
  size_t cost_ = 0;
};

// Like ListPage, but only with the rows that `filter` selects.
template <typename Row, typename Show>
absl::StatusOr<HttpResponse> FilteredPage(
    const std::map<std::string, Row>& rows, const Page& page, RowFilter filter,
    Show show) {
  HttpResponse response = ListPage(
      rows, page, [&](const Row& row) { return filter.Select(show(row)); });
  if (!filter.status().ok()) return filter.status();
  return response;
}

}  // namespace jaco::net

#endif  // JACO_NET_FILTER_FILTER_H_
