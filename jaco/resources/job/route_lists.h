// Lists of any length, in pages or in pieces, so that none holds the loop.

#ifndef JACO_RESOURCES_JOB_ROUTE_LISTS_H_
#define JACO_RESOURCES_JOB_ROUTE_LISTS_H_

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "jaco/resources/job/route_calls.h"

namespace jaco::net {

// A longer list comes as a stream, and shows each row as it is when its turn
// comes. A piece ends at either limit.
inline constexpr size_t kListPieceBytes = 128 << 10;
inline constexpr size_t kListPieceRows = 10'000;
// A page has so many rows at most, whatever ?per_page says.
inline constexpr size_t kListPageRows = 10'000;
// A page ends early when so many rows were looked at.
inline constexpr size_t kListPageLooksMax = 20'000;

// The rows whose ids begin with `prefix`, from the id `from` on.
struct ListRange {
  std::string prefix;
  std::string from;  // empty: from the first
  bool reverse = false;
};

// Gives one id after the other, and then nullopt. Rows may come and go between
// two calls.
using IdCursor =
    absl::AnyInvocable<std::optional<std::string>(const jobs::JobTables&)>;
// Begins a list in the tables as they are then.
using OpenList = absl::AnyInvocable<absl::StatusOr<IdCursor>(
    const jobs::JobTables& tables, ListRange range)>;
// The JSON of a row; nullopt for one that is gone.
using ShowRow = absl::AnyInvocable<std::optional<std::string>(
    const jobs::JobTables& tables, const std::string& id)>;

// Whether a row belongs to the list.
using KeepRow = absl::AnyInvocable<bool(const jobs::JobTables& tables,
                                        const std::string& id)>;

// Answers as AnswerRead does, with an array. It heeds ?prefix, ?reverse,
// ?per_page and ?next_token. Without `keep` all rows belong to it.
void AnswerList(RouteCall call, server::JobTopic topic, OpenList open,
                ShowRow show, KeepRow keep = nullptr);

// The ids in `range`, in the order in which they are given.
IdCursor CursorOver(std::vector<std::string> ids, const ListRange& range);

// The next id of `range` in `rows`; the range then begins behind it.
template <typename Row>
std::optional<std::string> NextId(const std::map<std::string, Row>& rows,
                                  ListRange& range, bool& begun) {
  auto it = rows.end();
  if (!range.reverse) {
    it = begun ? rows.upper_bound(range.from)
               : rows.lower_bound(std::max(range.from, range.prefix));
  } else {
    // Ids are UTF-8, which has no such byte.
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

// A whole table by id, as WholeTable(&jobs::JobTables::hosts).
template <typename Row>
OpenList WholeTable(
    const std::map<std::string, Row>& (jobs::JobTables::*table)() const) {
  return [table](const jobs::JobTables&, ListRange range) -> IdCursor {
    return [table, range = std::move(range),
            begun = false](const jobs::JobTables& tables) mutable {
      return NextId((tables.*table)(), range, begun);
    };
  };
}

// Shows stubs as ?resources and ?task_states ask. `status` takes the first
// error.
ShowRow AllocationStubs(const RouteCall& call, absl::Status* status);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_JOB_ROUTE_LISTS_H_
