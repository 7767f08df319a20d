// The part of `Replica` that tracks contact with members, detects clones and
// logs leader changes.

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/raft/describe.h"
#include "jaco/server/replica/replica.h"

namespace jaco::server {

std::string Replica::NameOf(env::PeerId peer) {
  return name_of_(raft::NodeId(peer));
}

void Replica::SendToOthers(const env::FramePtr& frame) {
  for (const raft::NodeId member : raft_.configuration().Members()) {
    const env::PeerAddress* to = AddressOf(member);
    if (member == raft_.id() || to == nullptr) continue;
    env_.network->Send(*to, frame);
  }
}

// Returns a keep-alive frame: an empty address announcement, which every build
// accepts and ignores.
env::FramePtr Replica::HereFrame() const {
  return std::make_shared<const std::string>(
      EncodeForward(ForwardAddress{raft_.id(), ""}));
}

void Replica::SayHere() {
  if (stopped_) return;
  const env::FramePtr frame = HereFrame();
  for (const raft::NodeId member : raft_.configuration().Members()) {
    const env::PeerAddress* to = AddressOf(member);
    if (member != raft_.id() && to != nullptr && KeepsInTouchWith(member))
      env_.network->Send(*to, frame);
  }
}

bool Replica::KeepsInTouchWith(raft::NodeId member) const {
  constexpr size_t kFewLearners = 8;
  const raft::Configuration& members = raft_.configuration();
  return members.learners.size() <= kFewLearners || members.IsVoter(member) ||
         members.IsVoter(raft_.id());
}

std::optional<Instant> Replica::HeardFrom(raft::NodeId member) const {
  const auto it = heard_.find(member);
  if (it == heard_.end()) return std::nullopt;
  return it->second;
}

void Replica::OnUntrustedPeer(env::PeerId peer) {
  strangers_[raft::NodeId(peer)] = env_.clock->Now();
}

bool Replica::HasUntrustedPeer(raft::NodeId member) const {
  const auto met = strangers_.find(member);
  return met != strangers_.end() &&
         env_.clock->Now() - met->second < kStranger &&
         HeardFrom(member).value_or(Instant()) < met->second;
}

// ---- Clones.

// Announces this server to a peer that has just started. Otherwise the peer
// would accept a clone of this server if it heard from the clone first.
absl::Status Replica::CheckStart(const env::PeerStart& from) {
  // This server is not in regular contact with that peer, so lack of contact
  // proves nothing. The voters detect its clones.
  if (!KeepsInTouchWith(raft::NodeId(from.id))) return absl::OkStatus();
  const bool known = starts_.Counts(from);
  absl::Status status = starts_.Check(from, env_.clock->Now());
  const env::PeerAddress* to = AddressOf(raft::NodeId(from.id));
  if (status.ok() && !known && !stopped_ && to != nullptr) {
    env_.network->Send(*to, HereFrame());
  }
  return status;
}

void Replica::OnStartEnded(const env::PeerStart& from) {
  starts_.OnEnded(from);
}

std::vector<CloneConflict> Replica::Conflicts() const {
  return starts_.Conflicts(env_.clock->Now());
}

void Replica::OnRefused(env::PeerId peer, absl::string_view why) {
  if (!KeepsInTouchWith(raft::NodeId(peer))) return;
  if (!IsCopy()) refusal_ = std::string(why);
}

// ---- Leader changes.

// Candidacies are not logged, because a server that cannot be elected campaigns
// forever.
void Replica::OnRoleChange(const raft::RoleChange& change) {
  if (change.leader == raft::kNoNode) return;
  if (std::exchange(leader_news_, change).has_value()) ++leaders_unsaid_;
  ReportLeader();
}

void Replica::ReportLeader() {
  const Instant now = env_.clock->Now();
  if (!leader_news_.has_value() || now - leader_said_ < kLeaderNews) return;
  const raft::RoleChange news = *std::exchange(leader_news_, std::nullopt);
  const int before = std::exchange(leaders_unsaid_, 0);
  leader_said_ = now;
  if (!env_.logger->Enabled(LogLevel::kInfo)) return;
  env_.logger->Write(
      LogLevel::kInfo, "raft",
      absl::StrCat(
          "term ", news.term.value(), ": ", raft::RoleName(news.role),
          ", leader ", name_of_(news.leader),
          before == 0 ? "" : absl::StrCat(" (and ", before, " before)")));
}

}  // namespace jaco::server
