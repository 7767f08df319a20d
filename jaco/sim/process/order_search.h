// The search behind linearizability.h. It knows operations and states only by
// number, so it is compiled once for all models.

#ifndef JACO_SIM_PROCESS_ORDER_SEARCH_H_
#define JACO_SIM_PROCESS_ORDER_SEARCH_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/types/span.h"

namespace jaco::sim {

enum class OrderResult : uint8_t { kFound, kImpossible, kLimitReached };

struct OrderedCall {
  uint64_t invoked = 0;
  // Unset for an indeterminate operation, which takes effect at any time after
  // `invoked`, or never.
  std::optional<uint64_t> returned;
  // Indeterminate operations of one group are interchangeable. Groups are
  // numbered from 0.
  uint32_t group = 0;
  // True if the operation is completed, and changes no state in which it can
  // have its result.
  bool read_only = false;
  // Set if the operation is completed and can have its result only in this
  // state, to which no order returns after leaving it.
  std::optional<uint32_t> required_state = {};
};

// Returns the state after operation `call`, or nullopt if the operation cannot
// have its result in `state`. The initial state is 0.
using OrderStep =
    absl::FunctionRef<std::optional<uint32_t>(uint32_t state, size_t call)>;

// Searches for a sequential order of `calls`, which are sorted by invocation.
// Subtracts the steps that it takes from `budget`.
OrderResult FindOrder(absl::Span<const OrderedCall> calls, OrderStep step,
                      int64_t& budget);

// Shrinks `conflict`, for which `search` returns kImpossible, to a subsequence
// for which it still does. Returns true if the result is known to be minimal,
// or false if `budget` was too small to tell.
bool MinimizeConflict(
    std::vector<size_t>& conflict,
    absl::FunctionRef<OrderResult(const std::vector<size_t>&, int64_t& budget)>
        search,
    int64_t budget);

}  // namespace jaco::sim

#endif  // JACO_SIM_PROCESS_ORDER_SEARCH_H_
