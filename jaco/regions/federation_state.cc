#include "jaco/regions/federation_state.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/fsm/feature.h"
#include "jaco/fsm/validate.h"
#include "jaco/net/api/region_routing.h"
#include "jaco/regions/region_key.h"

namespace jaco::regions {
namespace {

absl::Status ValidateServer(const RegionServer& server) {
  absl::Status status = fsm::ValidateName("server name", server.name());
  status.Update(fsm::ValidateAddress(server.address()));
  return status;
}

Region RemovalOf(const Region& region) {
  Region removed;
  removed.set_key(region.key());
  removed.set_name(region.name());
  removed.set_removed(true);
  return removed;
}

bool Removes(const Regions& regions, const std::string& key) {
  return std::any_of(regions.begin(), regions.end(), [&](const Region& region) {
    return region.removed() && region.key() == key;
  });
}

absl::Status FederationConflict(absl::string_view message) {
  return MakeError(ErrorCode::kConflict, message);
}

}  // namespace

absl::Status ValidateRegion(const Region& region) {
  if (!IsRegionKey(region.key()) ||
      region.servers_size() > FederationState::kServersMax) {
    return MakeError(ErrorCode::kValidationFailed,
                     "a region has an invalid key or too many servers");
  }
  absl::Status status = fsm::ValidateName("region name", region.name());
  if (region.removed()) return status;
  status.Update(fsm::ValidateName("cluster id", region.cluster_id()));
  for (const RegionServer& server : region.servers())
    status.Update(ValidateServer(server));
  return status;
}

FederationState::FederationState(fsm::Tables* tables, const fsm::StateLimits&)
    : regions_(tables, fsm::OnRestore::kStays),
      identity_(tables, fsm::OnRestore::kStays),
      invitations_(tables, fsm::OnRestore::kStays) {}

fsm::Command FederationState::CommandOf(const FederationChange& change) {
  fsm::Command command;
  command.set_needs_level(static_cast<uint32_t>(fsm::Feature::kRegions));
  return fsm::CommandWith(std::move(command), kCommand, change);
}

const Region* FederationState::self() const {
  if (!identity() || identity()->detached()) return nullptr;
  const Region* const own = regions_.Find(identity()->key());
  return own == nullptr || own->removed() ? nullptr : own;
}

bool FederationState::has_left() const {
  return identity() && !identity()->detached() && self() == nullptr;
}

std::vector<const Region*> FederationState::Members() const {
  std::vector<const Region*> members;
  const Region* const own = self();
  if (own == nullptr) return members;
  for (const auto& [key, region] : rows()) {
    if (!region.removed() && &region != own) members.push_back(&region);
  }
  std::ranges::stable_sort(members, {}, &Region::name);
  return members;
}

const Region* FederationState::MemberWithKey(const std::string& key) const {
  const Region* const own = self();
  const Region* const region = regions_.Find(key);
  const bool is_member = own != nullptr && region != nullptr && region != own &&
                         !region->removed();
  return is_member ? region : nullptr;
}

absl::StatusOr<const Region*> FederationState::MemberNamed(
    absl::string_view name) const {
  const Region* found = nullptr;
  for (const auto& [key, region] : rows()) {
    if (region.name() != name || MemberWithKey(key) == nullptr) continue;
    if (found != nullptr) {
      return net::NoPathToRegion(
          name, "two regions have this name; remove one of them");
    }
    found = &region;
  }
  if (found != nullptr) return found;
  return net::NoPathToRegion(name, "no region of this name has joined");
}

bool FederationState::IsNews(const Region& region) const {
  if (!ValidateRegion(region).ok()) return false;
  const Region* const known = regions_.Find(region.key());
  if (known == nullptr) return rows().size() < kRowsMax;
  if (known->removed()) return false;
  // Only this region changes its own servers.
  return region.removed() ||
         (known != self() && region.name() == known->name() &&
          region.version() > known->version());
}

Regions FederationState::NewsIn(const Regions& regions) const {
  Regions news;
  for (const Region& region : regions) {
    if (static_cast<size_t>(news.size()) == kRowsMax) break;
    if (!IsNews(region)) continue;
    Region& copy = *news.Add();
    copy = region;
    copy.DiscardUnknownFields();
  }
  return news;
}

void FederationState::AddCommands(fsm::Commands* commands) {
  commands->Handle<FederationChange>(
      kCommand,
      [this](const Context& context,
             const FederationChange& change) -> absl::StatusOr<std::string> {
        const absl::Status status = Apply(context, change);
        if (!status.ok()) return status;
        return "";
      });
}

void FederationState::OnRestored(raft::LogIndex index, RestoredFrom from) {
  if (!identity()) return;
  RegionIdentity restored = *identity();
  restored.set_restore_index(index.value());
  if (from == RestoredFrom::kBackup) restored.set_detached(true);
  identity_.Put(std::move(restored));
}

absl::Status FederationState::Apply(const Context& context,
                                    const FederationChange& change) {
  if (!context.has_cluster) {
    return MakeError(ErrorCode::kClusterUninitialized,
                     "cannot change regions: the cluster is not initialized");
  }
  if (change.has_create()) return Create(context, change.create());
  if (self() == nullptr || self()->key() != change.own_key())
    return FederationConflict("this region has left its federation meanwhile");
  if (change.has_invite()) return Invite(context, change.invite());
  if (change.has_admit()) return Admit(context, change.admit());
  if (change.has_merge()) return Merge(context, change.merge());
  if (change.has_announce()) return Announce(change.announce());
  return Remove(context, change.remove());
}

absl::Status FederationState::Create(const Context& context,
                                     const FederationChange::Create& create) {
  if (self() != nullptr) return absl::OkStatus();
  const Region& own = create.self();
  if (absl::Status status = ValidateRegion(own); !status.ok()) return status;
  if (own.removed() || regions_.Find(own.key()) != nullptr)
    return FederationConflict("the region's key was used before");
  // Removals stay, so that they reach the members that have missed them.
  for (auto it = rows().begin(); it != rows().end();) {
    const Region& region = (it++)->second;
    if (!region.removed()) regions_.Remove(std::string(region.key()));
  }
  while (!invitations_.rows().empty())
    invitations_.Remove(std::string(invitations_.rows().begin()->first));
  RegionIdentity identity;
  identity.set_key(own.key());
  identity.set_sealed_seed(create.sealed_seed());
  identity_.Put(std::move(identity));
  regions_.Put(own);
  context.Audit(fsm::AUDIT_TYPE_REGION_CHANGE, "new_key", own.key());
  return absl::OkStatus();
}

absl::Status FederationState::Invite(const Context& context,
                                     const FederationChange::Invite& invite) {
  if (!fsm::ValidateTokenHash(invite.hash()).ok() || invite.life_ms() <= 0 ||
      invite.life_ms() > kInvitationLifeMaxMs) {
    return MakeError(ErrorCode::kValidationFailed,
                     "a region token must be valid for at most 7 days");
  }
  if (invitations_.Find(invite.hash()) != nullptr) return absl::OkStatus();
  // A full table makes space by dropping the token that expires first.
  if (invitations_.rows().size() >= kInvitationsMax) {
    const auto first = std::ranges::min_element(
        invitations_.rows(), {},
        [](const auto& row) { return row.second.expires_at_unix_ms(); });
    invitations_.Remove(std::string(first->first));
  }
  Invitation invitation;
  invitation.set_hash(invite.hash());
  invitation.set_expires_at_unix_ms(context.time_unix_ms + invite.life_ms());
  invitations_.Put(std::move(invitation));
  context.Audit(fsm::AUDIT_TYPE_REGION_CHANGE, "token_issued", self()->name());
  return absl::OkStatus();
}

absl::Status FederationState::CheckToken(
    const FederationChange::Admit& admit) const {
  const Invitation* const invitation = invitations_.Find(admit.hash());
  if (invitation == nullptr)
    return MakeError(ErrorCode::kJoinTokenInvalid, "unknown region token");
  const std::string& user = invitation->used_by();
  if (user.empty() || user == admit.region().key()) return absl::OkStatus();
  return MakeError(ErrorCode::kJoinTokenConsumed,
                   "the region token was already used");
}

absl::Status FederationState::CheckNewMember(
    const FederationChange::Admit& admit) const {
  const Region& region = admit.region();
  if (absl::Status status = ValidateRegion(region); !status.ok()) return status;
  const Region* const known = regions_.Find(region.key());
  if (region.removed() || (known != nullptr && known->removed()) ||
      Removes(admit.removed(), self()->key())) {
    return FederationConflict(
        "one of the two regions has removed the other; run `jaco region leave` "
        "in the removed region, then join with a new token");
  }
  for (const auto& [key, other] : rows()) {
    if (key == region.key() || other.removed() || Removes(admit.removed(), key))
      continue;
    if (other.name() == region.name()) {
      return FederationConflict(absl::StrCat(
          "the federation already has a region named ", region.name(),
          "; if this cluster replaces it, first run `jaco region remove ",
          region.name(), "` in another region"));
    }
    if (other.cluster_id() == region.cluster_id()) {
      return FederationConflict(
          absl::StrCat("this cluster has the same ID as region ", other.name(),
                       ", so one was restored from a backup of the other"));
    }
  }
  if (known != nullptr ||
      (Members().size() + 1 < kMembersMax && rows().size() < kRowsMax))
    return absl::OkStatus();
  return FederationConflict(absl::StrCat("a federation has at most ",
                                         kMembersMax, " regions, and ",
                                         kRowsMax, " including removed ones"));
}

absl::Status FederationState::Admit(const Context& context,
                                    const FederationChange::Admit& admit) {
  if (absl::Status status = CheckToken(admit); !status.ok()) return status;
  Invitation used = *invitations_.Find(admit.hash());
  if (used.expires_at_unix_ms() <= context.time_unix_ms) {
    return MakeError(ErrorCode::kJoinTokenExpired,
                     "the region token has expired");
  }
  if (absl::Status status = CheckNewMember(admit); !status.ok()) return status;
  used.set_used_by(admit.region().key());
  invitations_.Put(std::move(used));
  Take(context, admit.region());
  for (const Region& region : admit.removed()) {
    if (region.removed()) Take(context, region);
  }
  return absl::OkStatus();
}

absl::Status FederationState::Merge(const Context& context,
                                    const FederationChange::Merge& merge) {
  if (MemberWithKey(merge.from()) == nullptr &&
      !(merge.joins() && Members().empty())) {
    return MakeError(ErrorCode::kPeerUntrusted,
                     "the other region is not a member of this federation");
  }
  for (const Region& region : merge.regions()) Take(context, region);
  const Region* const from = MemberWithKey(merge.from());
  if (from != nullptr && fsm::ValidateAddress(merge.join_address()).ok()) {
    Region reached = *from;
    reached.set_join_address(merge.join_address());
    regions_.Put(std::move(reached));
  }
  return absl::OkStatus();
}

void FederationState::Take(const Context& context, const Region& region) {
  if (!IsNews(region)) return;
  const Region* const known = regions_.Find(region.key());
  if (region.removed()) {
    if (known != nullptr)
      context.Audit(fsm::AUDIT_TYPE_REGION_CHANGE, "removed", known->name());
    regions_.Put(RemovalOf(region));
    return;
  }
  if (known == nullptr)
    context.Audit(fsm::AUDIT_TYPE_REGION_CHANGE, "joined", region.name());
  Region row = region;
  row.set_join_address(known == nullptr ? "" : known->join_address());
  regions_.Put(std::move(row));
}

absl::Status FederationState::Remove(const Context& context,
                                     const std::string& key) {
  const Region* const region = regions_.Find(key);
  if (region == nullptr)
    return MakeError(ErrorCode::kNotFound, "no region has this key");
  Take(context, RemovalOf(*region));
  return absl::OkStatus();
}

absl::Status FederationState::Announce(
    const FederationChange::Announce& announce) {
  const RegionServer& announced = announce.server();
  if (absl::Status status = ValidateServer(announced); !status.ok())
    return status;
  std::map<uint64_t, RegionServer> servers;
  for (const RegionServer& server : self()->servers())
    servers[server.id()] = server;
  for (const uint64_t id : announce.gone()) servers.erase(id);
  servers[announced.id()] = announced;
  if (servers.size() > static_cast<size_t>(kServersMax))
    servers.erase(announced.id());
  Region own = *self();
  own.clear_servers();
  for (const auto& [id, server] : servers) *own.add_servers() = server;
  own.set_version(own.version() + 1);
  regions_.Put(std::move(own));
  return absl::OkStatus();
}

}  // namespace jaco::regions
