#include "jaco/cluster/membership/announcer.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/cluster/membership/etcd_urls.h"
#include "jaco/fsm/feature.h"

namespace jaco::server {
namespace {

constexpr absl::string_view kAnnounceSubsystem = "announce";
constexpr absl::string_view kSystem = "system";  // the identity of its commands

template <typename Urls>
bool AreEqual(const Urls& a, const Urls& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end());
}

// A repeated join can change the last old node's level, but does not raise the
// cluster's. Only an announcement does that on servers of all releases.
bool IsLevelOverdue(const fsm::ClusterState& state) {
  return std::ranges::all_of(state.nodes(), [&state](const auto& row) {
    return row.second.feature_level() > state.feature_level();
  });
}

}  // namespace

void Announcer::Start() {
  Review();
  if (node_->options().etcd_membership) AnnounceEarly();
}

// Programs that start etcd expect a member's URLs in the member list as soon as
// it serves clients, which can be well before the next review.
void Announcer::AnnounceEarly() {
  constexpr Duration kPollInterval = Milliseconds(10);
  const raft::Raft* raft = node_->raft();
  if (node_->lifecycle() != Lifecycle::kMember || !node_->HasCaughtUp() ||
      !node_->state().nodes().contains(raft->id().value())) {
    node_->env().loop->After(kPollInterval, [this] { AnnounceEarly(); });
    return;
  }
  fsm::NodeAnnounce present = Present();
  if (!announcing_ && !IsKnown(present)) Announce(std::move(present));
}

void Announcer::Review() {
  node_->env().loop->After(kReviewEvery, [this] { Review(); });
  // The certificate names the address.
  if (node_->ReviewAddress()) certificates_->ReviewNames();
  const raft::Raft* raft = node_->raft();
  if (node_->lifecycle() != Lifecycle::kMember || raft == nullptr) return;
  const bool moved = HasMoved();
  if (raft->leader() == raft::kNoNode) {
    // Nobody who still has the old address can reach this server, and who moved
    // twice may have come back; and a server whose log ends in its removal asks
    // for no votes, so nobody would tell it that it was removed.
    if (moved || node_->has_moved() ||
        !raft->configuration().Contains(raft->id())) {
      node_->SayAddress();
    }
    return;
  }
  // Somebody has to reach it there before that is news.
  if (moved && !node_->IsConfirmed()) node_->SayAddress();
  if (announcing_ || !node_->state().nodes().contains(raft->id().value())) {
    return;
  }
  fsm::NodeAnnounce present = Present();
  const bool known = IsKnown(present);
  if (known) ReleaseStandIns();
  if (known && (!moved || !node_->IsConfirmed())) {
    repeat_ = kReviewEvery;
    next_ = Instant();
    return;
  }
  const Instant now = node_->env().clock->Now();
  // A new leader goes by what it hears itself.
  const bool anew = std::exchange(said_in_, raft->term()) != raft->term();
  if (anew) repeat_ = kReviewEvery;
  if (now < next_ && !anew) return;
  next_ = now + repeat_;
  repeat_ = std::min(repeat_ * 2, kRepeatMax);
  Announce(std::move(present));
}

fsm::NodeAnnounce Announcer::Present() const {
  const NodeOptions& options = node_->options();
  fsm::NodeAnnounce present;
  present.set_id(node_->raft()->id().value());
  present.set_address(node_->IsConfirmed() ? node_->address()
                                           : node_->KnownAddress());
  present.set_version(options.version);
  present.set_feature_level(node_->ToldLevel());
  present.set_authority_fingerprint(certificates_->IssuerFingerprint());
  if (node_->state().Has(fsm::Feature::kEtcdUrls)) {
    const EtcdUrls urls = EtcdUrlsOf(*node_);
    present.mutable_client_urls()->Assign(urls.clients.begin(),
                                          urls.clients.end());
    present.mutable_peer_urls()->Assign(urls.peers.begin(), urls.peers.end());
  }
  if (node_->state().Has(fsm::Feature::kZones)) {
    present.set_zone(zone_->name());
    present.set_non_voter(options.non_voter);
  }
  return present;
}

bool Announcer::IsKnown(const fsm::NodeAnnounce& present) const {
  const fsm::Node& node = node_->state().nodes().at(present.id());
  return node.address() == present.address() &&
         node.version() == present.version() &&
         node.feature_level() == present.feature_level() &&
         !IsLevelOverdue(node_->state()) && node.zone() == present.zone() &&
         node.non_voter() == present.non_voter() &&
         node.authority_fingerprint() == present.authority_fingerprint() &&
         AreEqual(node.client_urls(), present.client_urls()) &&
         (node.peer_urls_assigned() ||
          AreEqual(node.peer_urls(), present.peer_urls()));
}

void Announcer::ReleaseStandIns() {
  const EtcdUrls urls = EtcdUrlsOf(*node_);
  if (urls.peers.empty()) return;
  for (const auto& [id, node] : node_->state().nodes()) {
    if (id == node_->raft()->id().value() || !IsPlaceholder(node, urls))
      continue;
    // After `member update`, the former URL may be given to a new member.
    const fsm::Node& own =
        node_->state().nodes().at(node_->raft()->id().value());
    if (own.peer_urls_assigned()) return;
    fsm::Command command;
    command.mutable_node_leave()->set_id(id);
    command.mutable_node_leave()->set_leaving(fsm::NODE_LEAVING_FORCED);
    // One that fails is tried again at the next review.
    node_->Propose({.identity = std::string(kSystem)}, std::move(command),
                   [](const auto&, raft::LogIndex) {});
  }
}

bool Announcer::HasMoved() const {
  const std::string known = node_->KnownAddress();
  return !known.empty() && known != node_->address();
}

void Announcer::Announce(fsm::NodeAnnounce present) {
  fsm::Command command;
  *command.mutable_node_announce() = std::move(present);
  announcing_ = true;
  node_->Propose(
      {.identity = std::string(kSystem)}, std::move(command),
      [this](const auto& result, raft::LogIndex) {
        announcing_ = false;
        if (result.ok()) return node_->NotifyWatcher();
        node_->env().logger->Write(
            LogLevel::kWarning, kAnnounceSubsystem,
            absl::StrCat("cannot announce this server's address and version: ",
                         result.status().message()));
      });
}

}  // namespace jaco::server
