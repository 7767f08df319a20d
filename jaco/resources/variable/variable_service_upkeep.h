// The leader's work on variables: it ends locks that have lapsed, and seals
// with the newest key what an older one has sealed.

#ifndef JACO_RESOURCES_VARIABLE_VARIABLE_SERVICE_UPKEEP_H_
#define JACO_RESOURCES_VARIABLE_VARIABLE_SERVICE_UPKEEP_H_

#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/types/span.h"
#include "jaco/resources/variable/variable_service_vault.h"
#include "jaco/server/leader_task.h"
#include "jaco/server/lifecycle/node.h"

namespace jaco::server {

// The same command in a fsm::Command, for servers that all know it.
fsm::Command WrapVariables(const fsm::VariableCommand& command);

// A lock's time runs on the leader's monotonic clock, from the moment at which
// it applied the renewal or began to lead. Both come after the holder asked.
// Loop thread.
class Upkeep {
 public:
  // Both outlive this.
  Upkeep(Node* node, const Vault* vault);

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

  Node* const node_;
  const Vault* const vault_;
  LeaderTask task_;
  raft::Term ticking_;  // the task looks by itself in this term
  // These two have all locks while the task knows this leadership.
  std::map<std::string, Instant> ends_;
  std::set<std::pair<Instant, std::string>> by_end_;
};

}  // namespace jaco::server

#endif  // JACO_RESOURCES_VARIABLE_VARIABLE_SERVICE_UPKEEP_H_
