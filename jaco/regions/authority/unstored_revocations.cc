#include "jaco/regions/authority/unstored_revocations.h"

#include <functional>

#include "absl/time/time.h"
#include "jaco/regions/authority/authority_state.h"
#include "jaco/regions/authority/copier.h"
#include "jaco/regions/authority/sync_status.h"

namespace jaco::regions {

bool UnstoredRevocations::IsNews(const Revocation& row) const {
  return node_->state().Get<AuthorityState>().revocations().IsNews(row);
}

void UnstoredRevocations::Remember(const Revocation& row) {
  if (!IsNews(row) || rows_.size() >= RevocationTable::kRowsMax) return;
  const auto [known, is_new] = rows_.try_emplace(row.hash(), row);
  if (row.valid_until_unix_ms() < known->second.valid_until_unix_ms())
    known->second = row;
}

void UnstoredRevocations::OnContact(const Region& region,
                                    const RegionStatus& status) {
  if (calling_ || region.name() != RemoteAuthority(*node_)) return;
  std::erase_if(rows_, [this](const auto& row) { return !IsNews(row.second); });
  const Following& following = node_->state().Get<AuthorityState>().following();
  if (source_.key() != region.key()) {
    source_.set_key(region.key());
    fetched_ = {};
  }
  if (following.source().key() == region.key() && !following.rolled_back() &&
      fetched_.index < following.source_index()) {
    source_ = following.source();
    fetched_ = StoredPosition(following);
  }
  if (fetched_.digest == status.copy().digest()) return;
  CopyRequest request;
  request.set_restore_index(source_.restore_index());
  request.set_index(fetched_.index);
  request.set_digest(fetched_.digest);
  calling_ = true;
  calls_.Call(AddressOf(region), kPollCall, request.SerializeAsString(),
              RegionCalls::kTimeout,
              std::bind_front(&UnstoredRevocations::OnResponse, this));
}

void UnstoredRevocations::OnResponse(
    const absl::StatusOr<std::string>& payload) {
  calling_ = false;
  CopyResponse response;
  if (!payload.ok() || !ParsePayload(*payload, &response).ok()) return;
  for (const Revocation& row : response.revocations()) Remember(row);
  source_.set_restore_index(response.restore_index());
  fetched_ = {response.index(), response.digest()};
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
