// The checks that `World` runs on a node after each of its events.

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/raft/describe.h"
#include "jaco/sim/cluster/world/checkers/error_causes.h"
#include "jaco/sim/cluster/world/checkers/ready_disk.h"
#include "jaco/sim/cluster/world/checkers/sole_voter_successor.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {
namespace {

bool Same(const raft::Observation& a, const raft::Observation& b) {
  return a.hard_state == b.hard_state &&
         a.durable_hard_state == b.durable_hard_state && a.role == b.role &&
         a.leader == b.leader && a.repairing == b.repairing &&
         a.commit == b.commit && a.applied == b.applied &&
         a.durable == b.durable && a.last == b.last;
}

// Returns true if the server has persisted the key changes that were compacted
// out of its log. After a log repair, the keys may still be in transfer.
bool HasKeys(server::Server& server) {
  const raft::LogIndex since = server.state().keys_since();
  const raft::LogIndex start = server.raft()->log().start().index;
  return since.value() == 0 || since > start ||
         server.keys().durable() >= start;
}

// Checks a configuration that `leader` has just appended. A leader without the
// keys cannot know whether the member that it removes has the last copy.
void CheckRemovalKeepsKeys(server::Server& leader, Findings& findings) {
  const raft::Raft& raft = *leader.raft();
  const raft::LogIndex index = raft.configuration_index();
  if (index <= raft.log().start().index || HasKeys(leader)) return;
  const raft::Configuration& before = raft.ConfigurationAt(index.Previous());
  if (before.IsJoint()) return;
  raft::Configuration after = raft.configuration();
  after.outgoing.clear();
  for (const raft::NodeId member : before.Members()) {
    if (member == raft.id() || after.Contains(member)) continue;
    findings.Report(
        "removal_keeps_keys",
        absl::StrCat("server ", raft.id().value(),
                     " lacks the keys but removes server ", member.value()));
  }
}

bool LeadsNewMembers(const std::optional<raft::Observation>& seen,
                     const raft::Observation& now) {
  return seen.has_value() && now.role == raft::Role::kLeader &&
         now.configuration_index > seen->configuration_index;
}

}  // namespace

void World::Observe(SimNode& node) {
  const raft::Raft* raft = node.server()->raft();
  if (raft == nullptr) return;
  const bool anew = options_.walk && Recognize(node, raft->id());
  std::optional<raft::Observation>& seen = node.last_seen();
  if (anew) seen.reset();
  const raft::Observation now = raft::Observe(*raft);
  const absl::Status invariants =
      raft::CheckInvariants(seen.has_value() ? *seen : now, now);
  if (!invariants.ok()) {
    findings_.Report("core_invariants", std::string(invariants.message()));
  }
  if (options_.lease_reads && now.role == raft::Role::kLeader) {
    CheckLeases(node.number(), now.hard_state.term);
    CheckPromisesTo(node);
  }
  if (seen.has_value() && Same(*seen, now)) return;
  if (seen.has_value() && now.installed > seen->installed) ++installs_;
  TellOccasions(node, now);
  const fsm::ClusterState& state = node.server()->state();
  const NodeNumber number = node.number();
  if (seen.has_value() && seen->repairing && !now.repairing) ++repairs_;
  if (damaged_[number] && !now.repairing && !node.HasUnreadable() &&
      HasKeys(*node.server())) {
    damaged_[number] = false;
  }
  Check(node, {.node = number,
               .fresh = !seen.has_value(),
               .damaged = std::exchange(damage_unseen_[number], false),
               .anew = anew,
               .at = now,
               .log = &raft->log(),
               .configuration = &raft->configuration(),
               .machine_applied = state.applied(),
               .digest = state.digest()});
  seen = now;
  trace_.State(
      node.number(),
      {.role = raft::RoleName(now.role),
       .term = now.hard_state.term.value(),
       .last = now.last.index.value(),
       .durable = now.durable.value(),
       .commit = now.commit.index.value(),
       .applied = now.applied.value(),
       .changing = raft->configuration().IsJoint(),
       .members =
           trace_.watched() ? DescribeMembers(raft->configuration()) : ""});
}

void World::TellOccasions(SimNode& node, const raft::Observation& now) {
  const std::optional<raft::Observation>& seen = node.last_seen();
  const NodeNumber number = node.number();
  if (LeadsNewMembers(seen, now)) Tell(Occasion::kNewMembers, number, number);
  if (!seen.has_value() && now.repairing) {
    Tell(Occasion::kRepair, number, number);
  }
  if (now.leader == raft::kNoNode || now.leader == now.id) return;
  const uint64_t beat = options_.snapshot_entries;
  if ((now.commit.index.value() / beat + 1) * beat < now.last.index.value()) {
    Tell(Occasion::kSnapshotDue, NumberOf(now.leader), number);
  }
}

void World::Check(SimNode& node, const NodeView& view) {
  const server::Server& server = *node.server();
  checkers_.Check(view, findings_);
  if (options_.walk) CheckJoins(node);
  if (view.fresh) {
    timeouts_.OnStart(server.raft()->election_deadline() - node.Now(),
                      findings_);
  }
  // Skip this check if disks lie about syncs. Such runs are meant to show the
  // failures that the lost data causes later.
  if (view.fresh && options_.lying_disk_one_in == 0) {
    CheckNamesAreDurable(view.node, node.disk(), SimNode::kDataDirectory,
                         findings_);
  }
  CheckMayBeRepaired(view, node.disk(), SimNode::kDataDirectory, findings_);
  if (!LeadsNewMembers(node.last_seen(), view.at)) return;
  if (options_.voter_policy) CheckRemovalKeepsKeys(*node.server(), findings_);
  const auto own = server.state().nodes().find(view.at.id.value());
  if (own != server.state().nodes().end() &&
      own->second.leaving() != fsm::NODE_LEAVING_NO) {
    CheckSoleVoterSuccessor(view, raft::LogIndex(own->second.modify_index()),
                            findings_);
  }
}

// Describes members by node number, because the IDs that servers get with
// SwarmOptions::walk are meaningless to a reader.
std::string World::DescribeMembers(raft::Configuration members) const {
  for (auto* list : {&members.voters, &members.outgoing, &members.learners}) {
    for (raft::NodeId& id : *list) {
      const NodeNumber number = NumberOf(id);
      if (number != kWorld) id = raft::NodeId(number);
    }
    std::sort(list->begin(), list->end());
  }
  return raft::Describe(members);
}

void World::CheckJoins(SimNode& node) {
  joins_.Check(checkers_.state().machine().nodes(), findings_);
  const raft::Raft& raft = *node.server()->raft();
  raft::LogIndex& seen = members_of_[node.number()];
  if (seen == raft.configuration_index()) return;
  seen = raft.configuration_index();
  joins_.CheckMembers(raft.configuration(), findings_);
}

void World::CheckError(NodeNumber number, const std::string& line) {
  // Such runs are meant to show the failures that the lost data causes later.
  if (options_.lying_disk_one_in > 0) return;
  // A server whose power has failed makes no further progress.
  if (node(number).cut_off().has_value()) return;
  ErrorCauses causes{
      .own = node(number).disk().injected(),
      .clock =
          skips_ > 0 ||
          options_.faults[static_cast<size_t>(FaultKind::kWallJump)].interval >
              Duration()};
  for (const auto& other : nodes_) {
    causes.any.corruption |= other->disk().injected().corruption;
    causes.any.no_space |= other->disk().injected().no_space;
  }
  CheckErrorHasCause(absl::StrCat("node ", number), line, causes, findings_);
}

// Records the node's ID. Returns true if the node has rejoined under a new ID.
// Frames sent under the old ID must then not be attributed to it.
bool World::Recognize(SimNode& node, raft::NodeId id) {
  if (node.id() == id) return false;
  const bool anew = node.id() != raft::kNoNode;
  node.SetId(id);
  numbers_[id] = node.number();
  if (anew) fabric_.Replace(node.number());
  return anew;
}

}  // namespace jaco::sim
