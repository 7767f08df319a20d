// The model of `prefix`, `reverse`, `per_page` and `next_token`.

#ifndef JACO_SIM_CLUSTER_API_CALLS_LIST_QUERY_H_
#define JACO_SIM_CLUSTER_API_CALLS_LIST_QUERY_H_

#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/json_pattern.h"

namespace jaco::sim::api {

struct ListQuery {
  // Returns random parameters and adds them to `plan`. `id` is an ID that the
  // list is likely to contain.
  static ListQuery Draw(const std::string& id, Prng& prng, CallPlan& plan);

  // Returns the positions in `ids` that the page shows, and sets the header
  // that names the next page.
  std::vector<size_t> Select(const std::vector<std::string>& ids,
                             Expected& expected) const;

  // Predicts a page of `rows`. If `show` returns an array for a row, the page
  // contains the elements of that array.
  template <typename Row, typename IdOf, typename Show>
  Expected Page(const std::vector<const Row*>& rows, IdOf id_of,
                Show show) const {
    std::vector<std::string> ids;
    ids.reserve(rows.size());
    for (const Row* row : rows) ids.push_back(std::invoke(id_of, *row));
    Expected expected;
    json::array& page = expected.body.emplace_array();
    for (const size_t position : Select(ids, expected)) {
      json::value shown = show(*rows[position]);
      if (const json::array* const several = shown.if_array()) {
        page.insert(page.end(), several->begin(), several->end());
      } else {
        page.push_back(std::move(shown));
      }
    }
    return expected;
  }

  std::string prefix;
  std::string from;
  bool reverse = false;
  uint64_t per_page = 0;
  // A list that is not sorted by ID starts over if `from` is not in it.
  bool sorted_by_id = true;
  // The IDs that a filter rejects. `from` may still name one of them.
  std::set<std::string> hidden;
};

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_LIST_QUERY_H_
