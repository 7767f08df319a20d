#include "jaco/sim/process/order_search.h"

#include <algorithm>
#include <deque>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "jaco/base/check.h"

namespace jaco::sim {
namespace {

using SortedNumbers = absl::InlinedVector<uint32_t, 4>;

void InsertSorted(SortedNumbers& numbers, uint32_t number) {
  numbers.insert(std::upper_bound(numbers.begin(), numbers.end(), number),
                 number);
}

class OrderSearch {
 public:
  enum class Strategy : uint8_t {
    // Usually finds an existing order in linear time.
    kDepthFirst,
    // Tries orders with fewer indeterminate operations first. They make most
    // other orders redundant, so this is the faster way to rule out all.
    kFewestIndeterminate,
  };

  OrderSearch(absl::Span<const OrderedCall> calls, OrderStep step,
              Strategy strategy);
  // Searches until `budget` is spent. Another call continues the search.
  OrderResult Run(int64_t& budget);
  bool has_indeterminate() const { return !groups_.empty(); }

 private:
  // The beginning of an order. Positions refer to `completed_`.
  struct Prefix {
    uint32_t next = 0;    // The first position that is not ordered yet.
    SortedNumbers ahead;  // The later positions that are ordered.
    uint32_t state = 0;
    uint32_t used = 0;  // An index into `used_`.
    bool tried_completed = false;
  };

  uint64_t ReturnOf(size_t position) const {
    return *calls_[completed_[position]].returned;
  }
  // Returns false if the operation is ordered already or cannot come next.
  bool Append(const Prefix& prefix, uint32_t position);
  bool AppendReadOnly(const Prefix& prefix);
  void AppendUpdates(const Prefix& prefix);
  void AppendIndeterminate(const Prefix& prefix);
  // Returns true if an operation outside the prefix requires `state`.
  bool IsStillRequired(uint32_t state, const Prefix& prefix) const;
  // Queues the prefix and returns true, unless it is redundant.
  bool Visit(Prefix prefix);

  const absl::Span<const OrderedCall> calls_;
  const OrderStep step_;
  const Strategy strategy_;
  std::vector<size_t> completed_;  // Sorted by the time of return.
  // For each position, the operations in progress just before it returns.
  std::vector<SortedNumbers> concurrent_;
  std::vector<std::vector<size_t>> groups_;
  // Maps a state to the positions that have it as their `required_state`.
  absl::flat_hash_map<uint32_t, SortedNumbers> required_by_;

  std::deque<Prefix> queue_;
  // Multisets of the groups of the indeterminate operations in a prefix.
  std::vector<SortedNumbers> used_;
  // Maps the other fields of the visited prefixes to their `used`.
  absl::flat_hash_map<std::tuple<uint32_t, SortedNumbers, uint32_t>,
                      SortedNumbers>
      visited_;
  int64_t steps_ = 0;
};

OrderSearch::OrderSearch(absl::Span<const OrderedCall> calls, OrderStep step,
                         Strategy strategy)
    : calls_(calls), step_(step), strategy_(strategy), used_(1) {
  for (size_t i = 0; i < calls.size(); ++i) {
    JACO_CHECK(i == 0 || calls[i - 1].invoked <= calls[i].invoked);
    if (calls[i].returned.has_value()) {
      JACO_CHECK(calls[i].invoked <= *calls[i].returned);
      completed_.push_back(i);
    } else {
      groups_.resize(std::max(groups_.size(), size_t{calls[i].group} + 1));
      groups_[calls[i].group].push_back(i);
    }
  }
  std::stable_sort(completed_.begin(), completed_.end(),
                   [calls](size_t a, size_t b) {
                     return calls[a].returned < calls[b].returned;
                   });
  concurrent_.resize(completed_.size());
  for (size_t position = 0; position < completed_.size(); ++position) {
    const OrderedCall& call = calls[completed_[position]];
    if (call.required_state.has_value()) {
      required_by_[*call.required_state].push_back(
          static_cast<uint32_t>(position));
    }
    for (size_t i = position + 1; i > 0 && ReturnOf(i - 1) >= call.invoked;
         --i) {
      concurrent_[i - 1].push_back(static_cast<uint32_t>(position));
    }
  }
  Visit({});
}

OrderResult OrderSearch::Run(int64_t& budget) {
  while (!queue_.empty()) {
    if (queue_.front().next == completed_.size()) return OrderResult::kFound;
    if (budget <= 0) return OrderResult::kLimitReached;
    Prefix prefix = std::move(queue_.front());
    queue_.pop_front();
    if (std::exchange(prefix.tried_completed, true)) {
      AppendIndeterminate(prefix);
    } else if (!AppendReadOnly(prefix)) {
      queue_.insert(
          strategy_ == Strategy::kDepthFirst ? queue_.begin() : queue_.end(),
          prefix);
      AppendUpdates(prefix);
    }
    budget -= std::exchange(steps_, 0);
  }
  return OrderResult::kImpossible;
}

bool OrderSearch::Append(const Prefix& prefix, uint32_t position) {
  if (std::binary_search(prefix.ahead.begin(), prefix.ahead.end(), position)) {
    return false;
  }
  ++steps_;
  const size_t call = completed_[position];
  const auto state = step_(prefix.state, call);
  if (!state.has_value()) return false;
  JACO_CHECK(!calls_[call].read_only || *state == prefix.state);
  Prefix longer{prefix.next, prefix.ahead, *state, prefix.used};
  InsertSorted(longer.ahead, position);
  while (!longer.ahead.empty() && longer.ahead.front() == longer.next) {
    longer.ahead.erase(longer.ahead.begin());
    ++longer.next;
  }
  if (*state != prefix.state && IsStillRequired(prefix.state, longer)) {
    return false;
  }
  Visit(std::move(longer));
  return true;
}

// If a read-only operation can come next, nothing else needs to be tried: any
// valid continuation stays valid when that operation is moved to its front.
bool OrderSearch::AppendReadOnly(const Prefix& prefix) {
  for (const uint32_t position : concurrent_[prefix.next]) {
    if (calls_[completed_[position]].read_only && Append(prefix, position)) {
      return true;
    }
  }
  return false;
}

void OrderSearch::AppendUpdates(const Prefix& prefix) {
  const SortedNumbers& candidates = concurrent_[prefix.next];
  // The operation that returned first ends up at the front of the queue.
  for (size_t i = candidates.size(); i > 0; --i) {
    const uint32_t position = candidates[i - 1];
    if (!calls_[completed_[position]].read_only) Append(prefix, position);
  }
}

void OrderSearch::AppendIndeterminate(const Prefix& prefix) {
  if (IsStillRequired(prefix.state, prefix)) return;
  const SortedNumbers used = used_[prefix.used];
  for (size_t group = 0; group < groups_.size(); ++group) {
    // Only the earliest unused operation of each group needs to be tried.
    const auto [first, last] =
        std::equal_range(used.begin(), used.end(), group);
    const auto count = static_cast<size_t>(last - first);
    if (count == groups_[group].size()) continue;
    const size_t call = groups_[group][count];
    if (calls_[call].invoked > ReturnOf(prefix.next)) continue;
    ++steps_;
    const auto state = step_(prefix.state, call);
    if (!state.has_value() || *state == prefix.state) continue;
    const auto index = static_cast<uint32_t>(used_.size());
    InsertSorted(used_.emplace_back(used), static_cast<uint32_t>(group));
    if (!Visit({prefix.next, prefix.ahead, *state, index})) used_.pop_back();
  }
}

bool OrderSearch::IsStillRequired(uint32_t state, const Prefix& prefix) const {
  const auto found = required_by_.find(state);
  if (found == required_by_.end()) return false;
  const SortedNumbers& positions = found->second;
  return !std::includes(
      prefix.ahead.begin(), prefix.ahead.end(),
      std::lower_bound(positions.begin(), positions.end(), prefix.next),
      positions.end());
}

// A prefix is redundant if another one reached the same point with a subset of
// its indeterminate operations, because that one has every continuation too.
bool OrderSearch::Visit(Prefix prefix) {
  SortedNumbers& others = visited_[{prefix.next, prefix.ahead, prefix.state}];
  const SortedNumbers& used = used_[prefix.used];
  for (const uint32_t other : others) {
    ++steps_;
    if (std::includes(used.begin(), used.end(), used_[other].begin(),
                      used_[other].end())) {
      return false;
    }
  }
  others.push_back(prefix.used);
  queue_.push_front(std::move(prefix));
  return true;
}

// Calls `search` with at most `share` steps of `budget`.
OrderResult SearchWithShare(int64_t share, int64_t& budget,
                            absl::FunctionRef<OrderResult(int64_t&)> search) {
  if (budget <= 0) return OrderResult::kLimitReached;
  int64_t left = std::min(share, budget);
  budget -= left;
  const OrderResult result = search(left);
  budget += left;
  return result;
}

}  // namespace

// Alternates between the strategies, which differ only if there are
// indeterminate operations.
OrderResult FindOrder(absl::Span<const OrderedCall> calls, OrderStep step,
                      int64_t& budget) {
  OrderSearch deep(calls, step, OrderSearch::Strategy::kDepthFirst);
  if (!deep.has_indeterminate()) return deep.Run(budget);
  OrderSearch wide(calls, step, OrderSearch::Strategy::kFewestIndeterminate);
  const auto share = static_cast<int64_t>(16 * calls.size());
  while (budget > 0) {
    for (OrderSearch* search : {&deep, &wide}) {
      const OrderResult result = SearchWithShare(
          share, budget, [search](int64_t& left) { return search->Run(left); });
      if (result != OrderResult::kLimitReached) return result;
    }
  }
  return OrderResult::kLimitReached;
}

// Removes ever smaller chunks, from the end so that the earliest conflict
// remains. One pass with single elements suffices: a subset of a set that can
// be ordered can be ordered too.
bool MinimizeConflict(
    std::vector<size_t>& conflict,
    absl::FunctionRef<OrderResult(const std::vector<size_t>&, int64_t& budget)>
        search,
    int64_t budget) {
  const int64_t share = budget / 16 + 1;
  bool minimal = true;
  for (size_t chunk = conflict.size(); chunk > 1;) {
    chunk = (chunk + 1) / 2;
    for (size_t end = conflict.size(); end > 0;) {
      if (budget <= 0) return false;
      const size_t begin = end - std::min(end, chunk);
      std::vector<size_t> rest = conflict;
      rest.erase(rest.begin() + static_cast<ptrdiff_t>(begin),
                 rest.begin() + static_cast<ptrdiff_t>(end));
      const OrderResult result = SearchWithShare(
          share, budget, [&](int64_t& left) { return search(rest, left); });
      if (result == OrderResult::kImpossible) conflict = std::move(rest);
      if (result == OrderResult::kLimitReached && chunk == 1) minimal = false;
      end = begin;
    }
  }
  return minimal;
}

}  // namespace jaco::sim
