#include "jaco/server/node/known_state.h"

namespace jaco::server {

fsm::ClusterState StateOfLog(const fsm::ClusterState& applied,
                             const raft::Log& log) {
  fsm::ClusterState state = applied.MakeEmpty();
  if (applied.applied().value() > 0 &&
      !state.RestoreSnapshot(applied.TakeSnapshot()()).ok()) {
    return state;
  }
  for (raft::LogIndex i = state.applied().Next(); i <= log.last().index; ++i) {
    const raft::Entry& entry = *log.At(i);
    if (entry.kind != raft::EntryKind::kCommand) {
      state.AdvanceTo(i);
    } else if (!state.Apply(i, entry.data).ok()) {
      break;
    }
  }
  return state;
}

}  // namespace jaco::server
