#include "jaco/regions/authority/change_feed.h"

#include <algorithm>
#include <optional>
#include <set>

#include "absl/strings/match.h"
#include "jaco/regions/authority/authority_state.h"
#include "jaco/regions/authority/copy_plan.h"

namespace jaco::regions {
namespace {

uint64_t RestoreIndexOf(const fsm::ClusterState& state) {
  const auto& identity = state.Get<FederationState>().identity();
  return identity ? identity->restore_index() : 0;
}

void AddToResponse(const AuthorityState& own, const std::string& key,
                   CopyResponse& response) {
  constexpr absl::string_view kPrefix = fsm::RowTraits<Revocation>::kPrefix;
  if (absl::StartsWith(key, kPrefix)) {
    const Revocation* const row =
        own.revocations().Find(key.substr(kPrefix.size()));
    if (row != nullptr) *response.add_revocations() = *row;
    return;
  }
  // The key of an epoch gets an empty item, so the follower confirms its index.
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
      std::string(fsm::RowTraits<Epoch>::kPrefix),
      std::string(fsm::RowTraits<Following>::kPrefix)};
  for (const CopiedKind& kind : kCopiedKinds)
    prefixes.emplace_back(kind.prefix);
  return prefixes;
}

bool ChangeFeed::OnRows(const fsm::ClusterState& state, uint64_t index,
                        absl::Span<const fsm::RowChange> changes) {
  // The row Following decides whether this region is authoritative, and which
  // tokens are suspended.
  if (!state.Get<FederationState>().identity() ||
      changes.front().key() == fsm::RowTraits<Following>::kPrefix) {
    changes_.clear();
    complete_after_ = index;
    return true;
  }
  for (const fsm::RowChange& change : changes) {
    if (!IsSharedChange(change)) continue;
    changes_.emplace_back(index, change.key());
    changed_index_ = index;
    if (changes_.size() <= kChangesMax) continue;
    complete_after_ = changes_.front().first;
    changes_.pop_front();
  }
  return changed_index_ == index;
}

uint64_t ChangeFeed::ChangedIndex(const fsm::ClusterState& state) const {
  return std::max(changed_index_,
                  state.Get<AuthorityState>().newest_epoch().index());
}

bool ChangeFeed::NeedsAll(const fsm::ClusterState& state,
                          const CopyRequest& request) const {
  return request.index() == 0 ||
         request.epoch() != state.Get<AuthorityState>().newest_epoch().id() ||
         request.restore_index() != RestoreIndexOf(state) ||
         request.index() < std::max(complete_after_, state.taken_at().value());
}

bool ChangeFeed::HasNewsFor(const fsm::ClusterState& state,
                            const CopyRequest& request) const {
  return NeedsAll(state, request) || changed_index_ > request.index();
}

CopyResponse ChangeFeed::Respond(const fsm::ClusterState& state,
                                 const CopyRequest& request) const {
  const auto& own = state.Get<AuthorityState>();
  CopyResponse response;
  response.set_restore_index(RestoreIndexOf(state));
  response.set_index(state.applied().value());
  response.set_full(NeedsAll(state, request) ||
                    request.index() > response.index());
  std::set<std::string> keys;
  response.set_epoch(own.newest_epoch().id());
  if (response.full()) {
    keys = own.AllKeys();
    for (const auto& [number, epoch] : own.epochs().rows())
      *response.add_epochs() = epoch;
  }
  for (auto change = changes_.rbegin();
       change != changes_.rend() && change->first > request.index() &&
       !response.full();
       ++change)
    keys.insert(change->second);
  for (const std::string& key : keys) AddToResponse(own, key, response);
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
