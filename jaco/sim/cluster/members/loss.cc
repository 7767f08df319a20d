#include "jaco/sim/cluster/members/loss.h"

#include <algorithm>

#include "jaco/cluster/membership/voter_policy.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/raft/checking/invariants.h"
#include "jaco/raft/quorum.h"
#include "jaco/raft/raft.h"

namespace jaco::sim {
namespace {

// Longer than any run.
constexpr Duration kForGood = Seconds(1'000'000);

enum class Manner { kDown, kCut, kDeaf, kMute, kOneLink };
constexpr uint64_t kManners = 5;

void TakeAway(World& world, NodeNumber lost, NodeNumber friendly,
              Manner manner) {
  if (manner == Manner::kDown) {
    return world.Crash(lost, StopKind::kPowerLoss, kForGood);
  }
  for (NodeNumber i = 1; i <= world.servers(); ++i) {
    if (i == lost || (manner == Manner::kOneLink && i == friendly)) continue;
    if (manner != Manner::kMute) world.fabric().Cut(i, lost);
    if (manner != Manner::kDeaf) world.fabric().Cut(lost, i);
  }
}

// A member that waits to leave may be gone at any moment.
std::vector<raft::NodeId> StayingMembers(const server::Server& server) {
  std::vector<raft::NodeId> members = server.raft()->configuration().Members();
  const auto& nodes = server.state().nodes();
  std::erase_if(members, [&nodes](raft::NodeId member) {
    const auto node = nodes.find(member.value());
    return node != nodes.end() &&
           node->second.leaving() != fsm::NODE_LEAVING_NO;
  });
  return members;
}

// A leader that waits to leave keeps its vote until it has handed over, so the
// policy may be about to make it the only voter.
bool MayBecomeOnlyVoter(World& world, NodeNumber number) {
  const server::Server& server = *world.node(number).server();
  return world.options().voter_policy && server.raft() != nullptr &&
         server.raft()->role() == raft::Role::kLeader &&
         server::VotersFor(StayingMembers(server).size()) <= 1;
}

// Damage may have left the keys that logs have forgotten with a single server.
bool KeysRemain(World& world, const std::set<NodeNumber>& lost) {
  raft::LogIndex forgotten;
  raft::LogIndex kept;
  for (NodeNumber i = 1; i <= world.servers(); ++i) {
    server::Server& server = *world.node(i).server();
    if (lost.contains(i) || server.raft() == nullptr) continue;
    const raft::LogIndex since = server.state().keys_since();
    const raft::LogIndex start = server.raft()->log().start().index;
    if (since.value() != 0 && since <= start)
      forgotten = std::max(forgotten, start);
    // A flipped bit may not have been noticed yet.
    if (world.options().integrity && world.MayRotKeys(i)) continue;
    kept = std::max(kept, server.keys().durable());
  }
  return kept >= forgotten;
}

}  // namespace

bool HasQuorumWithout(const World& world, const std::set<NodeNumber>& lost,
                      const std::vector<raft::NodeId>& voters) {
  const auto left =
      std::count_if(voters.begin(), voters.end(), [&](raft::NodeId voter) {
        return !lost.contains(world.NumberOf(voter));
      });
  return voters.empty() ||
         static_cast<size_t>(left) >= raft::MajorityOf(voters.size());
}

bool CanSpare(World& world, std::set<NodeNumber> lost) {
  // A server in repair does not vote.
  for (NodeNumber i = 1; i <= world.servers(); ++i) {
    const raft::Raft* raft = world.node(i).server()->raft();
    if (raft != nullptr && raft->repairing()) lost.insert(i);
  }
  for (NodeNumber i = 1; i <= world.servers(); ++i) {
    // Whoever has not joined knows of nothing.
    if (world.node(i).server()->raft() == nullptr) continue;
    const raft::Raft& raft = *world.node(i).server()->raft();
    // Of what is committed and of what may be yet, as each server knows it.
    for (const raft::Configuration* known :
         {&raft.configuration(), &raft.ConfigurationAt(raft.commit())}) {
      if (!HasQuorumWithout(world, lost, known->voters) ||
          !HasQuorumWithout(world, lost, known->outgoing)) {
        return false;
      }
    }
    // The policy may be about to let them vote, and to take out those who
    // leave.
    if (world.options().voter_policy &&
        !HasQuorumWithout(world, lost,
                          StayingMembers(*world.node(i).server()))) {
      return false;
    }
  }
  return true;
}

bool AllStarted(World& world) {
  for (NodeNumber i = 1; i <= world.servers(); ++i) {
    SimNode& node = world.node(i);
    if (!node.up()) return false;
    const bool waits =
        world.options().walk &&
        node.server()->lifecycle() == server::Lifecycle::kUninitialized;
    const bool runs =
        node.last_seen().has_value() && node.server()->raft() != nullptr;
    if (!waits && !runs) return false;
  }
  return true;
}

bool CanSpareKeys(World& world, NodeNumber victim) {
  const auto may_rot = [&world](NodeNumber i) { return world.MayRotKeys(i); };
  if (!world.options().integrity || !may_rot(1)) return true;
  std::set<NodeNumber> corrupt = world.Damaged();
  corrupt.insert(victim);
  if (std::ranges::all_of(corrupt, may_rot)) return true;
  raft::LogIndex needed(1);
  raft::LogIndex intact;
  for (NodeNumber i = 1; i <= world.servers(); ++i) {
    SimNode& node = world.node(i);
    if (!node.up() || node.server()->raft() == nullptr) continue;
    const raft::Observation now = raft::Observe(*node.server()->raft());
    needed = std::max(needed, now.start);
    if (may_rot(i) || corrupt.contains(i)) continue;
    intact = std::max(intact, now.durable);
  }
  return intact >= needed;
}

Loss Lose(World& world, Prng& prng) {
  Loss loss;
  const auto manner = static_cast<Manner>(prng.Below(kManners));
  const auto draw = [&] {
    return static_cast<NodeNumber>(prng.Between(1, world.servers()));
  };
  for (uint64_t wanted = prng.Below(3); wanted > 0; --wanted) {
    std::set<NodeNumber> more = loss.servers;
    const NodeNumber next = draw();
    if (MayBecomeOnlyVoter(world, next)) continue;
    more.insert(next);
    if (CanSpare(world, more) && KeysRemain(world, more))
      loss.servers = std::move(more);
  }
  loss.partly = manner == Manner::kOneLink && !loss.servers.empty();
  const NodeNumber friendly = draw();
  for (const NodeNumber lost : loss.servers) {
    TakeAway(world, lost, friendly, manner);
  }
  return loss;
}

}  // namespace jaco::sim
