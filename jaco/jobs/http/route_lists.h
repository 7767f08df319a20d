// Sends lists of any length as pages or streamed chunks, so that no list blocks
// the event loop.

#ifndef JACO_JOBS_HTTP_ROUTE_LISTS_H_
#define JACO_JOBS_HTTP_ROUTE_LISTS_H_

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/net/api/nomad_pages.h"

namespace jaco::jobs::http {

// The maximum bytes and rows in one chunk. A longer list is streamed in several
// chunks, each of which reflects the state at the time it is built.
inline constexpr size_t kListPieceBytes = 128 << 10;
inline constexpr size_t kListPieceRows = 10'000;
// A page ends early once this many rows have been examined.
inline constexpr size_t kListPageLooksMax = 20'000;

// Returns the next ID on each call, and nullopt at the end. Rows may be added
// and removed between calls.
using IdCursor =
    absl::AnyInvocable<std::optional<std::string>(const JobTables&)>;
// Creates a cursor over the current tables.
using OpenList = absl::AnyInvocable<absl::StatusOr<IdCursor>(
    const JobTables& tables, net::ListRange range)>;
// Returns the JSON of a row, or nullopt if the row no longer exists.
using ShowRow = absl::AnyInvocable<std::optional<std::string>(
    const JobTables& tables, const std::string& id)>;

// Returns true if a row belongs in the list.
using KeepRow =
    absl::AnyInvocable<bool(const JobTables& tables, const std::string& id)>;

// Like AnswerRead, but responds with an array. Supports ?prefix, ?reverse,
// ?per_page and ?next_token. If `keep` is null, all rows are included.
// ?filter is applied to what `whole` returns, or else to what `show` returns.
void AnswerList(net::RouteCall call, JobTopic topic, OpenList open,
                ShowRow show, KeepRow keep = nullptr, ShowRow whole = nullptr);

// Returns a cursor over the `ids` that are in `range`, in the given order.
IdCursor CursorOver(std::vector<std::string> ids, const net::ListRange& range);

// Lists a whole table in ID order, for example
// WholeTable(&jobs::JobTables::hosts).
template <typename Row>
OpenList WholeTable(const std::map<std::string, Row>& (JobTables::*table)()
                        const) {
  return [table](const JobTables&, net::ListRange range) -> IdCursor {
    return [table, range = std::move(range),
            begun = false](const JobTables& tables) mutable {
      return net::NextId((tables.*table)(), range, begun);
    };
  };
}

// Keeps the rows whose job is in a namespace of `filter`. `find` is, for
// example, &jobs::JobTables::FindAllocation.
template <typename Row>
KeepRow RowsIn(NamespaceFilter filter,
               const Row* (JobTables::*find)(const std::string&) const) {
  return [filter = std::move(filter), find](const JobTables& tables,
                                            const std::string& id) {
    const Row* const row = (tables.*find)(id);
    return row != nullptr && filter.HasJob(row->job_id());
  };
}

// Lists the keys of the jobs in the namespaces of `filter`. The prefix applies
// to their IDs.
OpenList JobsIn(NamespaceFilter filter);

// Returns an encoder for allocation list entries that follows ?resources and
// ?task_states. Stores the first error in `status`.
ShowRow AllocationStubs(const net::RouteCall& call, absl::Status* status);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_ROUTE_LISTS_H_
