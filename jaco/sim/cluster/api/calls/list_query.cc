#include "jaco/sim/cluster/api/calls/list_query.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/net/api/query.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/random_choice.h"

namespace jaco::sim::api {

ListQuery ListQuery::Draw(const std::string& id, Prng& prng, CallPlan& plan) {
  ListQuery query;
  plan.can_block = true;
  if (prng.Chance(1, 3)) {
    query.prefix =
        id.substr(0, prng.Chance(1, 2) ? 1 : prng.Below(id.size() + 1));
    plan.AddQuery("prefix", query.prefix);
  }
  if (prng.Chance(1, 3)) {
    query.from = prng.Chance(3, 4) ? id : OneOf(prng, {"0", "8", "b", "z"});
    plan.AddQuery("next_token", net::PercentEncode(query.from));
  }
  if (prng.Chance(3, 4)) {
    query.per_page = prng.Between(1, 4);
    plan.AddQuery("per_page", query.per_page);
  }
  query.reverse = plan.DrawFlag("reverse", prng);
  return query;
}

std::vector<size_t> ListQuery::Select(const std::vector<std::string>& ids,
                                      Expected& expected) const {
  std::vector<size_t> page;
  for (size_t i = 0; i < ids.size(); ++i) {
    if (ids[i].starts_with(prefix)) page.push_back(i);
  }
  if (reverse) std::ranges::reverse(page);
  const auto first = std::ranges::find_if(page, [&](size_t i) {
    if (from.empty() || ids[i] == from) return true;
    return sorted_by_id && (ids[i] < from) == reverse;
  });
  if (sorted_by_id || first != page.end()) page.erase(page.begin(), first);
  std::erase_if(page, [&](size_t i) { return hidden.contains(ids[i]); });
  std::string& next = expected.headers["x-nomad-nexttoken"];
  if (per_page != 0 && page.size() > per_page) {
    next = net::PercentEncode(ids[page[per_page]]);
    page.resize(per_page);
  }
  return page;
}

}  // namespace jaco::sim::api
