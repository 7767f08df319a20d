#include "jaco/server/node/quorum_members.h"

#include <algorithm>
#include <set>
#include <vector>

#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/raft/types.h"

namespace jaco::server {
namespace {

// Includes the requests that are in the log but not applied yet.
std::set<raft::NodeId> RequestedRemovals(const fsm::ClusterState& state,
                                         const raft::Raft& leader) {
  std::set<raft::NodeId> ids;
  for (const auto& [id, node] : state.nodes()) {
    if (node.leaving() != fsm::NODE_LEAVING_NO) ids.emplace(id);
  }
  fsm::Command command;
  for (auto i = leader.applied().Next(); i <= leader.last().index; ++i) {
    const raft::Entry& entry = *leader.log().At(i);
    if (entry.kind == raft::EntryKind::kCommand &&
        !fsm::KeysPayload(entry.data).has_value() &&
        command.ParseFromString(entry.data) &&
        command.node_leave().leaving() != fsm::NODE_LEAVING_NO) {
      ids.emplace(command.node_leave().id());
    }
  }
  return ids;
}

}  // namespace

raft::MemberQuorum ChooseMemberQuorum(const fsm::ClusterState& state,
                                      const raft::Raft& leader) {
  const raft::Configuration& configuration = leader.configuration();
  raft::MemberQuorum quorum{.members = configuration.voters};
  for (const auto& [id, node] : state.nodes()) {
    const raft::NodeId member(id);
    if (std::ranges::binary_search(configuration.voters, member)) continue;
    if (node.learner()) continue;
    const bool is_joining = node.status() == fsm::NODE_STATUS_JOINING;
    (is_joining ? quorum.joining : quorum.members).push_back(member);
  }
  std::ranges::sort(quorum.members);
  const auto responds = [&](raft::NodeId id) {
    return leader.IsResponsive(id);
  };
  if (quorum.IsMet(configuration, responds)) return quorum;
  for (const raft::NodeId id : RequestedRemovals(state, leader)) {
    if (!responds(id)) std::erase(quorum.members, id);
  }
  return quorum;
}

}  // namespace jaco::server
