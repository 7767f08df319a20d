#include "jaco/cluster/membership/removal_guard.h"

#include <vector>

#include "jaco/raft/member_quorum.h"
#include "jaco/raft/raft.h"

namespace jaco::server {

bool RemovalGuard::AllowsRemoval(raft::NodeId member,
                                 raft::LogIndex request) const {
  const raft::Raft& raft = *node_->raft();
  // The leader stays, so its keys are enough. A leader that leaves is removed
  // by its successor, or checks the successor's keys first.
  if (member != raft.id() && !has_keys_()) return false;
  raft::MemberQuorum rest = raft.member_quorum();
  std::erase(rest.members, member);
  std::erase(rest.joining, member);
  // A new leader takes dead members for responsive, so ask for proof of life.
  return rest.IsMet(raft.configuration(), [&](raft::NodeId id) {
    return id == raft.id() ||
           (raft.IsResponsive(id) && raft.ProgressOf(id)->match >= request);
  });
}

// A minority must not resume writes by removing the others. An operator may
// have recovered the cluster on those servers.
bool RemovalGuard::AllowsCleanup() const {
  const raft::Raft& raft = *node_->raft();
  return has_keys_() &&
         raft.member_quorum().IsMet(raft.configuration(), [&](raft::NodeId id) {
           return raft.IsResponsive(id);
         });
}

}  // namespace jaco::server
