// Autopilot's part in members that come and go.
//
// A node that is to leave is taken out of the configuration, its vote and its
// membership in one change; then its row goes. Each step follows from what is
// replicated, so whoever leads next goes on. A leader that is to leave hands
// over; if nobody else votes, another takes its vote in the same change.

#include <algorithm>
#include <utility>

#include "jaco/cluster/membership/autopilot.h"
#include "jaco/server/leader_call.pb.h"

namespace jaco::server {
namespace {

using Health = PolicyMember::Health;

}  // namespace

void Autopilot::AddNonvoter(raft::NodeId id, std::string address,
                            absl::AnyInvocable<void(absl::Status)> done) {
  raft::Configuration target;
  if (task_.IsLeader()) {
    target = node_->raft()->configuration();
    // While a change is under way the core refuses every target.
    target.outgoing.clear();
    auto& addresses = target.addresses;
    std::erase_if(addresses,
                  [id](const auto& known) { return known.first == id; });
    addresses.emplace_back(id, std::move(address));
    std::sort(addresses.begin(), addresses.end());
    if (!target.Contains(id)) {
      target.learners.push_back(id);
      std::sort(target.learners.begin(), target.learners.end());
    }
  }
  node_->ChangeConfiguration(std::move(target), std::move(done));
}

// Returns true if a transfer to a healthy voter is in progress afterwards. With
// `untried_only`, starts none once every successor has been tried.
bool Autopilot::TransferLeadership(bool untried_only) {
  const Instant now = node_->env().clock->Now();
  if (now < transfer_deadline_) return true;
  const std::vector<MemberHealth>& members = Judge();
  const auto is_fit = [&](raft::NodeId id) {
    const auto member = std::ranges::find(members, id, &MemberHealth::id);
    return member != members.end() && member->healthy && !IsLeaving(id) &&
           !RowOf(id).non_voter();
  };
  constexpr TransferReason kReason = TransferReason::kLeaving;
  Replica& replica = *node_->replica();
  if (untried_only && !replica.HasUntriedSuccessor(kReason, is_fit)) {
    return false;
  }
  if (!replica.TransferLeadership(kReason, is_fit)) return false;
  transfer_deadline_ = now + node_->options().raft.election_timeout * 2;
  return true;
}

bool Autopilot::IsLeaving(raft::NodeId id) const {
  const auto& nodes = node_->state().nodes();
  const auto it = nodes.find(id.value());
  return it != nodes.end() && it->second.leaving() != fsm::NODE_LEAVING_NO;
}

// With `id` among them if it cannot be spared.
std::vector<raft::NodeId> Autopilot::VotersWithout(raft::NodeId id) const {
  std::vector<PolicyMember> members = PolicyMembers();
  for (PolicyMember& member : members) member.leaving = member.id == id;
  const raft::Raft& raft = *node_->raft();
  std::vector<raft::NodeId> voters = ChooseVoters(members, raft.id());
  if (voters.size() >= raft.configuration().voters.size()) return voters;
  // A new leader has watched nobody for long enough. One that has caught up is
  // better than two votes less, which may leave a single one.
  for (PolicyMember& member : members) {
    if (member.health == Health::kLive && !IsLeaving(member.id)) {
      member.health = Health::kEligible;
    }
  }
  return ChooseVoters(std::move(members), raft.id());
}

// ---- Learners and requested voters.

bool Autopilot::IsLearner(const MemberHealth& member) const {
  const auto& nodes = node_->state().nodes();
  const auto it = nodes.find(member.id.value());
  return !member.voter && it != nodes.end() && it->second.learner();
}

// Only peers.json makes a learner a voter, and that counts as a promotion.
bool Autopilot::PromoteVotingLearner() {
  for (const auto& [id, node] : node_->state().nodes()) {
    if (!node.learner() || node.unstarted() ||
        !node_->raft()->configuration().IsVoter(raft::NodeId(id))) {
      continue;
    }
    fsm::Command command;
    command.mutable_member_change()->set_kind(fsm::MemberChange::PROMOTE);
    command.mutable_member_change()->set_id(id);
    return Decide(std::move(command));
  }
  return false;
}

void Autopilot::RequestVoter(raft::NodeId id, Instant deadline) {
  if (Judge().empty()) return;
  voter_request_ = {id, deadline, node_->raft()->last().index};
  task_.Wake();
}

bool Autopilot::SwapInRequestedVoter() {
  if (!voter_request_.has_value()) return false;
  const VoterRequest request = *voter_request_;
  const auto target = std::ranges::find(health_, request.id, &MemberHealth::id);
  if (target == health_.end() || target->voter || IsLearner(*target) ||
      IsLeaving(request.id) || RowOf(request.id).non_voter() ||
      node_->env().clock->Now() >= request.deadline) {
    voter_request_.reset();
    return false;
  }
  if (!target->healthy || target->match < request.last) return false;
  // The least healthy follower gives up its vote.
  const raft::Raft& raft = *node_->raft();
  const MemberHealth* donor = nullptr;
  for (const MemberHealth& member : health_) {
    if (!member.voter || member.id == raft.id()) continue;
    if (donor == nullptr || member.health > donor->health) donor = &member;
  }
  if (donor == nullptr && !HasKeys(request.id, request.last)) return false;
  std::vector<raft::NodeId> voters = raft.configuration().voters;
  std::ranges::replace(voters, donor == nullptr ? raft.id() : donor->id,
                       request.id);
  requested_until_ = request.deadline;
  Change(voters, {});
  return true;
}

// ---- Nodes that are to leave.

// Whoever is no member and does not join is gone, for whatever reason: who made
// it so may have lost the lead before it got here, and peers.json removes
// nobody from the table.
bool Autopilot::Bury() {
  for (const auto& [id, node] : node_->state().nodes()) {
    if (node_->raft()->configuration().Contains(raft::NodeId(id))) continue;
    if (node.status() == fsm::NODE_STATUS_JOINING &&
        node.leaving() == fsm::NODE_LEAVING_NO) {
      continue;
    }
    return Decide(BurialOf(node));
  }
  return false;
}

// This server last: as long as it leads, it can see to the others.
bool Autopilot::Leave() {
  const auto& nodes = node_->state().nodes();
  // Who is to stay after all, or left in another way, begins anew.
  std::erase_if(leaving_since_,
                [this](const auto& since) { return !IsLeaving(since.first); });
  const raft::NodeId self = node_->raft()->id();
  const fsm::Node* own = nullptr;
  for (const auto& [id, node] : nodes) {
    if (node.leaving() == fsm::NODE_LEAVING_NO) continue;
    if (raft::NodeId(id) == self) {
      own = &node;
    } else if (TakeOut(node)) {
      return true;
    }
  }
  return own != nullptr && TakeOut(*own);
}

// The node is a member. Whether something is under way now.
bool Autopilot::TakeOut(const fsm::Node& node) {
  const raft::NodeId id(node.id());
  const Instant now = node_->env().clock->Now();
  const Instant since = leaving_since_.try_emplace(id, now).first->second;
  const bool give_up = node.leaving() != fsm::NODE_LEAVING_FORCED &&
                       now - since >= node_->options().autopilot.leave_timeout;
  const bool is_safe =
      guard_.AllowsRemoval(id, raft::LogIndex(node.modify_index()));
  if (id == node_->raft()->id()) {
    if (is_safe && Resign(give_up)) return true;
  } else if (const auto voters = VotersWithout(id);
             is_safe &&
             std::find(voters.begin(), voters.end(), id) == voters.end()) {
    Change(voters, {id});
    return true;
  }
  if (!give_up) return false;
  leaving_since_.erase(id);
  fsm::Command command;
  command.mutable_node_leave()->set_id(node.id());
  command.mutable_node_leave()->set_leaving(fsm::NODE_LEAVING_NO);
  return Decide(std::move(command));
}

// An intent that may be taken back is given up once every successor was tried.
bool Autopilot::Resign(bool give_up) {
  if (TransferLeadership(/*untried_only=*/give_up)) return true;
  // Nobody else votes: whoever is first takes over vote and lead at once. That
  // change tolerates no loss, and whom we took for healthy may have crashed
  // this moment: so only who has acknowledged that we are alone, and are to
  // leave.
  const raft::Raft& raft = *node_->raft();
  const raft::NodeId self = raft.id();
  if (raft.configuration().voters != std::vector{self}) return false;
  const raft::LogIndex told = std::max(
      raft.configuration_index(),
      raft::LogIndex(node_->state().nodes().at(self.value()).modify_index()));
  const MemberHealth* heir = nullptr;
  for (const MemberHealth& member : health_) {
    if (member.health != Health::kEligible || IsLeaving(member.id)) continue;
    if (member.match < told || IsLearner(member)) continue;
    if (RowOf(member.id).non_voter()) continue;
    if (heir == nullptr || member.name < heir->name) heir = &member;
  }
  if (heir == nullptr) return false;
  if (!HasKeys(heir->id, told)) return false;
  Change({heir->id}, {self});
  return true;
}

// A member with all of the log may have lost the rows that came before it. One
// that can begin a copy has them.
bool Autopilot::HasKeys(raft::NodeId heir, raft::LogIndex upto) {
  const std::pair wanted(heir, upto);
  if (node_->state().keys_since().value() == 0 || has_keys_ == wanted)
    return true;
  if (std::exchange(asks_for_keys_, true)) return false;
  node_->replica()->AskFollower(
      heir, key_probe_(upto),
      [this, wanted](const absl::StatusOr<Applied>& answer) {
        asks_for_keys_ = false;
        if (answer.ok() && answer->result.status.ok()) has_keys_ = wanted;
      });
  return false;
}

}  // namespace jaco::server
