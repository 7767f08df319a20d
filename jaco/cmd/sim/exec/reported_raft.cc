#include "jaco/cmd/sim/exec/reported_raft.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace jaco::sim {

absl::Status ReportedRaft::Update(uint64_t node, const RaftStateLine& line,
                                  RaftChecker& checker) {
  RaftNodeState state = line.state;
  state.snapshot_index = std::max(state.snapshot_index, snapshot_index_);
  state.last_index = std::max(standing_.last, state.snapshot_index);
  if (state.changed_from.has_value()) {
    uint64_t index = *state.changed_from;
    if (index > state.last_index + 1) {
      return absl::InvalidArgumentError(
          absl::StrCat("\"log_from\" leaves a gap, because the log reported "
                       "since \"init\" ends at index ",
                       state.last_index));
    }
    for (const RaftLogEntry& entry : line.entries) log_[index++] = entry;
    state.last_index = std::max(index - 1, state.snapshot_index);
  }
  snapshot_index_ = state.snapshot_index;
  checker.Check(node, state, [this](uint64_t index) { return log_.at(index); });
  standing_ = {.role = line.role,
               .term = state.term,
               .last = state.last_index,
               .commit = state.commit,
               .applied = state.applied,
               .has_durable = false};
  return absl::OkStatus();
}

}  // namespace jaco::sim
