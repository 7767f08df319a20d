// The leader's background work on variables: it releases expired locks and
// re-encrypts variables with the newest key.

#ifndef JACO_VARIABLES_VARIABLE_SERVICE_UPKEEP_H_
#define JACO_VARIABLES_VARIABLE_SERVICE_UPKEEP_H_

#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/types/span.h"
#include "jaco/server/leader_task.h"
#include "jaco/server/node_handle.h"
#include "jaco/variables/variable_cipher.h"

namespace jaco::server {

// Returns `command` wrapped in a fsm::Command that requires all servers to
// support variables.
fsm::Command WrapVariables(const fsm::VariableCommand& command);

// Lock expiry uses the leader's monotonic clock, counted from when it applied
// the renewal or became the leader. Both are later than the holder's request,
// so a lock never expires early. Must be used on the event loop thread.
class VariableMaintenance {
 public:
  // `node` and `cipher` must outlive this object.
  VariableMaintenance(NodeHandle* node, const VariableCipher* cipher);

 private:
  const fsm::VariableState& state() const {
    return node_->state().Get<fsm::VariableState>();
  }
  bool HasWork() const;
  void OnStateMoved();
  void OnLocks(absl::Span<const fsm::RowChange> changes);
  void Time(const std::string& path);
  bool Look();
  void AddLapsed(fsm::VariableUpkeep& upkeep) const;
  void AddResealed(fsm::VariableUpkeep& upkeep) const;

  NodeHandle* const node_;
  const VariableCipher* const cipher_;
  LeaderTask task_;
  raft::Term ticking_;  // the term in which the task runs periodically
  // The expiry times of all locks, valid during the task's current leadership.
  std::map<std::string, Instant> ends_;
  std::set<std::pair<Instant, std::string>> by_end_;
};

}  // namespace jaco::server

#endif  // JACO_VARIABLES_VARIABLE_SERVICE_UPKEEP_H_
