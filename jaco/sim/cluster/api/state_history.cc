#include "jaco/sim/cluster/api/state_history.h"

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/types/span.h"
#include "jaco/base/check.h"
#include "jaco/fsm/cluster_state.h"

namespace jaco::sim::api {

void StateHistory::Record(uint64_t index,
                          absl::Span<const fsm::RowChange> changes) {
  JACO_CHECK(index + 1 >= by_index_.size());
  by_index_.resize(index + 1);
  for (const fsm::RowChange& change : changes) {
    const RowVersion*& newest = newest_[change.key()];
    newest = &versions_.emplace_back(index, change.after, newest);
    by_index_[index].push_back(newest);
  }
}

absl::Span<const RowVersion* const> StateHistory::ChangesAt(
    uint64_t index) const {
  if (index >= by_index_.size()) return {};
  return by_index_[index];
}

bool AnyState(const StateHistory& history, uint64_t low, uint64_t high,
              absl::FunctionRef<bool(const StateAt&)> visit) {
  for (uint64_t index = high;;) {
    const StateAt state(history, index);
    if (visit(state)) return true;
    if (state.unchanged_since() <= low) return false;
    index = state.unchanged_since() - 1;
  }
}

}  // namespace jaco::sim::api
