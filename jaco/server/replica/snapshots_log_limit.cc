// The part of Snapshots that limits how much of the log a transfer holds back.
// A transfer that is faster than the writes never reaches the limit, whatever
// its size. See docs/internals/decisions/0040-write-quorums.md.

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "jaco/server/replica/snapshot_rhythm.h"
#include "jaco/server/replica/snapshots.h"

namespace jaco::server {

// Receivers share key store snapshots, so every transfer is credited. Taking
// the maximum gives no credit for sending the same keys again.
void Snapshots::OnKeysSent(uint64_t bytes) {
  for (auto& [to, transfer] : transfers_) {
    transfer.keys_bytes = std::max(transfer.keys_bytes, bytes);
  }
}

void Snapshots::LimitTransfers(const raft::Entry& applied) {
  for (auto it = transfers_.begin(); it != transfers_.end();) {
    Transfer& transfer = it->second;
    transfer.log_bytes += applied.data.size() + SnapshotRhythm::kEntryOverhead;
    if (transfer.sender == nullptr ||
        transfer.log_bytes <= options_.transfer_log_bytes +
                                  transfer.sender->id().size +
                                  transfer.keys_bytes) {
      ++it;
      continue;
    }
    env_.logger->Write(
        LogLevel::kWarning, "snapshot",
        absl::StrCat(
            "restarting the snapshot transfer to ", hooks_.name_of(it->first),
            ": it is slower than the writes, and the log has grown by ",
            transfer.log_bytes,
            " bytes; check that server's network and disk"));
    raft_->OnSnapshotFailed(env_.clock->Now(), it->first);
    it = transfers_.erase(it);
  }
}

}  // namespace jaco::server
