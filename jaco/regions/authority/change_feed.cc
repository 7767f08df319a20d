#include "jaco/regions/authority/change_feed.h"

#include <algorithm>
#include <optional>
#include <set>

#include "absl/strings/match.h"
#include "jaco/base/hash.h"
#include "jaco/regions/authority/authority_state.h"
#include "jaco/regions/authority/copy_plan.h"

namespace jaco::regions {
namespace {

uint64_t RestoreIndexOf(const fsm::ClusterState& state) {
  const auto& identity = state.Get<FederationState>().identity();
  return identity ? identity->restore_index() : 0;
}

uint64_t DigestOfRow(absl::string_view key, absl::string_view bytes) {
  return Murmur3(bytes, Murmur3(key)).low;
}

uint64_t DigestOfRow(const fsm::SharedRow& row) {
  return IsSharedRow(row) ? DigestOfRow(row->first, row->second) : 0;
}

uint64_t DigestOfAllRows(const AuthorityState& own) {
  uint64_t sum = 0;
  for (const std::string& key : own.AllKeys()) {
    const std::optional<CopiedRow> row = own.FindRow(key);
    if (row && (!row->has_token() || row->token().label().global()))
      sum += DigestOfRow(key, BytesOfRow(*row));
  }
  for (const auto& [hash, row] : own.revocations().rows())
    sum += DigestOfRow(fsm::RowKey(row), row.SerializeAsString());
  return sum;
}

void AddToResponse(const AuthorityState& own, const std::string& key,
                   bool only_revocations, CopyResponse& response) {
  constexpr absl::string_view kPrefix = fsm::RowTraits<Revocation>::kPrefix;
  if (absl::StartsWith(key, kPrefix)) {
    const Revocation* const row =
        own.revocations().Find(key.substr(kPrefix.size()));
    if (row != nullptr) *response.add_revocations() = *row;
    return;
  }
  if (only_revocations) return;
  CopyResponse::Item& item = *response.add_items();
  item.set_key(key);
  const std::optional<CopiedRow> row = own.FindRow(key);
  if (row && (!row->has_token() || (row->token().label().global() &&
                                    !own.IsSuspended(row->token()))))
    item.set_row(BytesOfRow(*row));
}

}  // namespace

std::vector<std::string> WatchedPrefixes() {
  std::vector<std::string> prefixes = {
      std::string(fsm::RowTraits<Revocation>::kPrefix),
      std::string(fsm::RowTraits<Following>::kPrefix)};
  for (const CopiedKind& kind : kCopiedKinds)
    prefixes.emplace_back(kind.prefix);
  return prefixes;
}

bool ChangeFeed::OnRows(const fsm::ClusterState& state, uint64_t index,
                        absl::Span<const fsm::RowChange> changes) {
  if (!state.Get<FederationState>().identity()) {
    changes_.clear();
    sum_.reset();
    complete_after_ = index;
    return true;
  }
  // The row Following decides whether this region is authoritative, and which
  // tokens are suspended.
  if (changes.front().key() == fsm::RowTraits<Following>::kPrefix) {
    suspensions_changed_at_ = index;
    return true;
  }
  for (const fsm::RowChange& change : changes) {
    if (!IsSharedChange(change)) continue;
    const uint64_t delta =
        DigestOfRow(change.after) - DigestOfRow(change.before);
    if (sum_ && index > sum_->index) sum_->digest += delta;
    changes_.push_back({index, change.key(), delta});
    if (changes_.size() <= kChangesMax) continue;
    complete_after_ = changes_.front().index;
    changes_.pop_front();
  }
  return !changes_.empty() && changes_.back().index == index;
}

FeedPosition ChangeFeed::Position(const fsm::ClusterState& state) const {
  const uint64_t applied = state.applied().value();
  if (!state.Get<FederationState>().identity()) return {applied, 0};
  if (!sum_ || sum_->index < state.taken_at().value() || sum_->index > applied)
    sum_ = {applied, DigestOfAllRows(state.Get<AuthorityState>())};
  return {applied, sum_->digest};
}

uint64_t ChangeFeed::Start(const fsm::ClusterState& state) const {
  return std::max(complete_after_, state.taken_at().value());
}

CopyResponse::Continuity ChangeFeed::ContinuityOf(
    const fsm::ClusterState& state, FeedPosition position) const {
  if (position.index == 0) return CopyResponse::CONTINUITY_KEPT;
  const FeedPosition now = Position(state);
  if (position.index > now.index) return CopyResponse::CONTINUITY_BROKEN;
  const uint64_t index = std::max(position.index, Start(state));
  uint64_t digest = now.digest;
  for (auto change = changes_.rbegin();
       change != changes_.rend() && change->index > index; ++change)
    digest -= change->delta;
  if (digest == position.digest) return CopyResponse::CONTINUITY_KEPT;
  return index == position.index ? CopyResponse::CONTINUITY_BROKEN
                                 : CopyResponse::CONTINUITY_UNKNOWN;
}

bool ChangeFeed::NeedsAll(const fsm::ClusterState& state,
                          const CopyRequest& request) const {
  const bool may_lack_rows =
      request.restore_index() != RestoreIndexOf(state) ||
      request.index() < std::max(Start(state), suspensions_changed_at_);
  return request.index() == 0 ||
         (may_lack_rows && !request.only_revocations()) ||
         ContinuityOf(state, {request.index(), request.digest()}) !=
             CopyResponse::CONTINUITY_KEPT;
}

bool ChangeFeed::HasNewsFor(const fsm::ClusterState& state,
                            const CopyRequest& request) const {
  // This server may only be a little behind the one that responded last.
  if (request.index() > state.applied().value()) return false;
  return NeedsAll(state, request) ||
         (!changes_.empty() && changes_.back().index > request.index());
}

CopyResponse ChangeFeed::Respond(const fsm::ClusterState& state,
                                 const CopyRequest& request) const {
  const auto& own = state.Get<AuthorityState>();
  const FeedPosition now = Position(state);
  CopyResponse response;
  response.set_restore_index(RestoreIndexOf(state));
  response.set_index(now.index);
  response.set_digest(now.digest);
  response.set_continuity(
      ContinuityOf(state, {request.stored_index(), request.stored_digest()}));
  response.set_full(NeedsAll(state, request));
  std::set<std::string> keys;
  if (response.full()) keys = own.AllKeys();
  for (auto change = changes_.rbegin();
       change != changes_.rend() && change->index > request.index() &&
       !response.full();
       ++change)
    keys.insert(change->key);
  for (const std::string& key : keys)
    AddToResponse(own, key, request.only_revocations(), response);
  return response;
}

AuthorityChange::Merge NewsInOffer(const fsm::ClusterState& state,
                                   const AuthorityChange::Merge& offer) {
  const auto& own = state.Get<AuthorityState>();
  AuthorityChange::Merge news;
  for (const Revocation& row : offer.revocations()) {
    if (news.revocations_size() == kMergeRowsMax) break;
    if (own.revocations().IsNews(row)) *news.add_revocations() = row;
  }
  for (const std::string& name : offer.pools()) {
    if (news.pools_size() == kMergeRowsMax) break;
    CopiedRow row;
    row.mutable_pool()->set_name(name);
    const std::string key = fsm::RowKey(row.pool());
    if (IsValidCopy(key, row) && !own.FindRow(key)) news.add_pools(name);
  }
  news.DiscardUnknownFields();
  return news;
}

}  // namespace jaco::regions
