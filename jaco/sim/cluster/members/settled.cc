#include "jaco/sim/cluster/members/settled.h"

#include <algorithm>
#include <set>

#include "jaco/cluster/membership/voter_policy.h"
#include "jaco/sim/cluster/members/voter_spread.h"
#include "jaco/sim/cluster/world/zone_layout.h"

namespace jaco::sim {
namespace {

// A member that was asked to leave only when it can be spared does not count.
bool SomebodyIsLeaving(World& world, NodeNumber leader) {
  const auto& nodes = world.node(leader).server()->state().nodes();
  return std::any_of(nodes.begin(), nodes.end(), [](const auto& node) {
    return node.second.leaving() == fsm::NODE_LEAVING_YES;
  });
}

// Whether the node table lists exactly the members of the configuration.
bool TableIsOfMembers(World& world, NodeNumber leader) {
  const server::Server& server = *world.node(leader).server();
  const auto& nodes = server.state().nodes();
  const auto members = server.raft()->configuration().Members();
  return std::equal(nodes.begin(), nodes.end(), members.begin(), members.end(),
                    [](const auto& node, raft::NodeId member) {
                      return raft::NodeId(node.first) == member;
                    });
}

bool HasRightVoters(World& world, const raft::Configuration& configuration) {
  if (HasZones(world.options())) return SpreadDefectOf(world).empty();
  return configuration.voters.size() ==
         server::VotersFor(configuration.Members().size());
}

bool MemberSettled(World& world, NodeNumber number, NodeNumber leader) {
  const raft::Observation& head = *world.node(leader).last_seen();
  const auto& seen = world.node(number).last_seen();
  if (!seen.has_value() || seen->leader != world.IdOf(leader)) return false;
  if (seen->repairing) return false;
  if (seen->hard_state.term != head.hard_state.term) return false;
  if (seen->last != head.last || seen->commit != head.last) return false;
  // StateDigest has checked the applied state.
  return seen->applied == seen->commit.index &&
         seen->durable == seen->last.index;
}

// A server whose known peers have all left cannot learn of its removal.
bool KnowsThatItLeft(World& world, NodeNumber number, NodeNumber leader) {
  if (!world.node(number).last_seen().has_value()) return true;
  const server::Server& server = *world.node(number).server();
  // A member may have told it.
  if (server.lifecycle() == server::Lifecycle::kRemoved) return true;
  // It may still be discarding its old state.
  if (server.raft() == nullptr) {
    return server.lifecycle() == server::Lifecycle::kUninitialized;
  }
  const raft::Configuration& known = server.raft()->configuration();
  return !known.IsVoter(world.IdOf(leader)) ||
         !known.Contains(world.IdOf(number));
}

}  // namespace

bool IsSettled(World& world, const std::set<NodeNumber>& lost) {
  const NodeNumber leader = world.Leader();
  if (leader == kWorld) return false;
  const raft::Raft& raft = *world.node(leader).server()->raft();
  const raft::Configuration& configuration = raft.configuration();
  if (configuration.IsJoint()) return false;
  if (world.options().voter_policy && lost.empty() &&
      !HasRightVoters(world, configuration)) {
    return false;
  }
  if (world.options().voter_policy && lost.empty() &&
      (SomebodyIsLeaving(world, leader) || !TableIsOfMembers(world, leader))) {
    return false;
  }
  for (NodeNumber i = 1; i <= world.servers(); ++i) {
    if (lost.contains(i)) continue;
    const bool member = configuration.Contains(world.IdOf(i));
    if (member ? !MemberSettled(world, i, leader)
               : !KnowsThatItLeft(world, i, leader)) {
      return false;
    }
  }
  // The leader knows it, too.
  return std::all_of(raft.progress()->begin(), raft.progress()->end(),
                     [&](const raft::Progress& peer) {
                       return peer.match == raft.last().index ||
                              lost.contains(world.NumberOf(peer.id));
                     });
}

}  // namespace jaco::sim
