#include "jaco/regions/authority/unstored_revocations.h"

#include <cstdint>

#include "absl/time/time.h"
#include "jaco/regions/authority/authority_state.h"
#include "jaco/regions/authority/copier.h"
#include "jaco/regions/authority/copy_plan.h"
#include "jaco/regions/authority/sync_status.h"

namespace jaco::regions {

bool UnstoredRevocations::SharesTokens(const Region& region,
                                       const RegionStatus& status) const {
  const absl::string_view ours = RemoteAuthority(*node_);
  if (ours.empty()) return status.copy().authority() == calls_.region();
  return region.name() == ours || status.copy().authority() == ours;
}

bool UnstoredRevocations::IsNews(const Revocation& row) const {
  return node_->state().Get<AuthorityState>().revocations().IsNews(row);
}

void UnstoredRevocations::OnContact(const Region& region,
                                    const RegionStatus& status) {
  on_progress_();
  if (!SharesTokens(region, status)) return;
  Cursor& cursor = cursors_[region.key()];
  if (cursor.calling || cursor.fetched.digest == status.copy().digest()) return;
  CopyRequest request;
  request.set_only_revocations(true);
  request.set_index(cursor.fetched.index);
  request.set_digest(cursor.fetched.digest);
  cursor.calling = true;
  calls_.Call(
      AddressOf(region), kPollCall, request.SerializeAsString(),
      RegionCalls::kTimeout,
      std::bind_front(&UnstoredRevocations::OnResponse, this, region.key()));
}

void UnstoredRevocations::OnResponse(
    const std::string& key, const absl::StatusOr<std::string>& payload) {
  Cursor& cursor = cursors_[key];
  cursor.calling = false;
  CopyResponse response;
  if (!payload.ok() || !ParsePayload(*payload, &response).ok() ||
      calls_.state().MemberWithKey(key) == nullptr)
    return;
  response.DiscardUnknownFields();
  cursor.fetched = {response.index(), response.digest()};
  for (const Revocation& row : response.revocations()) {
    if (!IsNews(row) || rows_.size() >= RevocationTable::kRowsMax) continue;
    const auto [known, is_new] = rows_.try_emplace(row.hash(), row);
    if (row.valid_until_unix_ms() < known->second.valid_until_unix_ms())
      known->second = row;
  }
  if (!rows_.empty() && !storing_) StoreLater();
  on_progress_();
}

// The pause usually lets the leader's copy store them first.
void UnstoredRevocations::StoreLater() {
  storing_ = true;
  timer_ = node_->env().loop->After(Copier::kRetryPause, [this] { Store(); });
}

void UnstoredRevocations::Store() {
  std::erase_if(rows_, [this](const auto& row) { return !IsNews(row.second); });
  storing_ = !rows_.empty();
  if (!storing_) return on_progress_();
  AuthorityChange change;
  for (const auto& [hash, row] : rows_) {
    if (change.merge().revocations_size() == kMergeRowsMax) break;
    *change.mutable_merge()->add_revocations() = row;
  }
  node_->Propose({.identity = "system"}, AuthorityState::CommandOf(change),
                 [this](const auto&, raft::LogIndex) { StoreLater(); });
}

bool UnstoredRevocations::HasAllOf(const RegionView& view) const {
  if (view.state == RegionView::State::kLocal) return rows_.empty();
  if (!view.last_contact) return false;
  if (!SharesTokens(view.region, view.status)) return true;
  const auto cursor = cursors_.find(view.region.key());
  return view.state == RegionView::State::kAlive && cursor != cursors_.end() &&
         cursor->second.fetched.digest == view.status.copy().digest();
}

bool UnstoredRevocations::IsWithdrawn(const fsm::Token& token,
                                      const std::string& hash) const {
  if (rows_.empty()) return false;
  const int64_t now = absl::ToUnixMillis(node_->env().clock->WallNow());
  for (const std::string& one : {token.hash(), token.former_hash()}) {
    const auto row = rows_.find(one);
    if (row == rows_.end()) continue;
    const int64_t end = row->second.valid_until_unix_ms();
    if (end == 0 || (one == hash && end <= now)) return true;
  }
  return false;
}

}  // namespace jaco::regions
