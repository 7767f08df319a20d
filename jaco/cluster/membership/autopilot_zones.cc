// The part of Autopilot that only clusters with zones or explicit nonvoters
// use.

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/cluster/membership/autopilot.h"

namespace jaco::server {

// Returns an empty row for a member that only peers.json has named.
const fsm::Node& Autopilot::RowOf(raft::NodeId id) const {
  const auto& nodes = node_->state().nodes();
  const auto row = nodes.find(id.value());
  return row == nodes.end() ? fsm::Node::default_instance() : row->second;
}

bool Autopilot::UsesZonesOrNonvoters() const {
  return std::ranges::any_of(node_->state().nodes(), [](const auto& row) {
    return !row.second.zone().empty() || row.second.non_voter();
  });
}

// A new leader cannot promote any member yet. It must not settle for fewer
// voters before the nonvoters have had the time to qualify.
bool Autopilot::MustDelay(const std::vector<raft::NodeId>& chosen) const {
  if (!UsesZonesOrNonvoters()) return false;
  const Instant now = node_->env().clock->Now();
  if (now < requested_until_) return true;
  const Duration qualifying =
      settle_time() + node_->options().raft.election_timeout * 2;
  return chosen.size() < node_->raft()->configuration().voters.size() &&
         now - watching_since_ < qualifying;
}

// Transfers leadership, so that the next leader can demote this server. The
// only voter passes on its vote instead, and keeps it if no member can take it.
void Autopilot::GiveUpVote() {
  const Instant now = node_->env().clock->Now();
  if (now < next_step_down_) return;
  const bool is_only_voter = node_->raft()->configuration().voters.size() == 1;
  std::vector<raft::NodeId> successors;
  for (const MemberHealth& member : health_) {
    if (member.health == PolicyMember::Health::kEligible &&
        (member.voter || is_only_voter) && !RowOf(member.id).non_voter() &&
        !IsLeaving(member.id) && !IsLearner(member)) {
      successors.push_back(member.id);
    }
  }
  if (successors.empty()) return;
  // A member that looks healthy may be unable to lead, so each gets a turn.
  const raft::NodeId successor = successors[step_downs_++ % successors.size()];
  next_step_down_ = now + node_->options().raft.election_timeout * 4;
  node_->env().logger->Write(
      LogLevel::kInfo, kName,
      absl::StrCat("transferring leadership to ", NameOf(successor),
                   " because this server has non_voting_server set"));
  if (is_only_voter) {
    voter_request_ = {successor, next_step_down_, node_->raft()->last().index};
  } else {
    node_->TransferLeadership(successor).IgnoreError();
  }
}

}  // namespace jaco::server
