// The part of KvApplier that opens, replaces and resets the store.

#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/service/kv_applier.h"

namespace jaco::server {

// The store is reopened when it can no longer flush, or when a newer snapshot
// has been received.
absl::Status KvApplier::Open(env::FileSystem& fs, ApplyBatch& batch) {
  // The new store knows nothing of a defragmentation.
  defragment_ |= std::exchange(defragmenting_, false);
  diverged_ |= batch.diverged;
  if (backend_ != nullptr && batch.opening == ApplyBatch::Opening::kOpen) {
    // The current store keeps serving until there is enough space. Each failed
    // check halves the requirement, because only a reopened store can free
    // space.
    const absl::Status room = dir_.CheckSpace(fs, free_bytes_to_open_);
    if (absl::IsResourceExhausted(room)) {
      free_bytes_to_open_ /= 2;
      return absl::OkStatus();
    }
    if (!room.ok()) return room;
  }
  free_bytes_to_open_ = factory_.free_bytes_to_open;
  entries_.clear();
  current_.reset();
  machine_ = nullptr;
  backend_ = nullptr;
  absl::Status status;
  must_set_aside_ |= batch.opening == ApplyBatch::Opening::kReset;
  if (batch.opening == ApplyBatch::Opening::kAdopt) {
    status = dir_.SetUnconfirmed(fs, true);
    if (status.ok()) status = dir_.Adopt(fs);
  } else if (must_set_aside_) {
    status = dir_.SetAside(fs, diverged_);
  }
  if (status.ok()) must_set_aside_ = false;
  if (status.ok()) status = OpenRows(fs, batch);
  if (status.ok()) {
    const absl::StatusOr<bool> unconfirmed = dir_.IsUnconfirmed(fs);
    status = unconfirmed.status();
    batch.unconfirmed = unconfirmed.value_or(true);
  }
  if (absl::IsResourceExhausted(status)) {
    batch.note = std::string(status.message());
    backend_ = nullptr;
    return absl::OkStatus();
  }
  if (!status.ok()) return status;
  absl::StatusOr<std::unique_ptr<kv::Machine>> machine =
      kv::Machine::Open(backend_->rows());
  if (!machine.ok()) return machine.status();
  machine_ = *std::move(machine);
  broken_ = false;
  upto_ = machine_->applied();
  rows_.Set(&backend_->rows());
  digests_.Clear();
  RecordDigest();
  if (hub_ == nullptr) {
    hub_ = std::make_unique<kv::WatchHub>(rows_, factory_.memory);
    published_ = rows_.revision();
  } else if (diverged_) {
    hub_->OnHistoryDiscarded();
    published_ = rows_.revision();
  } else if (rows_.revision() > published_) {
    hub_->OnStoreReplaced();
    published_ = rows_.revision();
  }
  diverged_ = false;
  batch.opened = true;
  return absl::OkStatus();
}

absl::Status KvApplier::OpenRows(env::FileSystem& fs, ApplyBatch& batch) {
  const bool is_plain_open = batch.opening == ApplyBatch::Opening::kOpen;
  absl::Status status =
      OpenPresent(fs, is_plain_open ? batch.applied_min : raft::LogIndex());
  if (!status.ok()) return status;
  absl::StatusOr<std::string> history = ReadHistory();
  if (!history.ok()) return history.status();
  history_ = *std::move(history);
  // Keep the store if its history ID matches. Keep a received snapshot in any
  // case: its history may have started after the last entry that this server
  // has applied, so the server may not know the ID yet.
  if (history_ == batch.history ||
      batch.opening == ApplyBatch::Opening::kAdopt) {
    return absl::OkStatus();
  }
  history_.clear();
  backend_ = nullptr;
  status = dir_.ClearRows(fs);
  return status.ok() ? OpenPresent(fs, /*applied_min=*/{}) : status;
}

absl::StatusOr<std::string> KvApplier::ReadHistory() {
  std::string history;
  const absl::Status read = backend_->rows().ScanMetadata(
      kHistoryMetadataName, [&](absl::string_view, absl::string_view value) {
        history = std::string(value);
        return false;
      });
  if (!read.ok()) return read;
  return history;
}

absl::Status KvApplier::WriteHistoryId(const std::string& history) {
  if (history.empty() || !history_.empty() || !backend_->HasRoom()) {
    return absl::OkStatus();
  }
  history_ = history;
  kv::Store& rows = backend_->rows();
  return rows.Write({.applied = rows.applied(),
                     .revision = rows.revision(),
                     .notes = {{.name = std::string(kHistoryMetadataName),
                                .value = history}}});
}

absl::Status KvApplier::OpenPresent(env::FileSystem& fs,
                                    raft::LogIndex applied_min) {
  // Settle first, because it may restore the store that needs the check.
  absl::Status status = dir_.Settle(fs);
  if (status.ok() && applied_min.value() != 0) {
    status = factory_.check_before_open(fs, dir_.rows(), applied_min);
  }
  if (!status.ok()) return status;
  auto opened = factory_.open(fs, dir_.rows());
  if (!opened.ok()) return opened.status();
  backend_ = *std::move(opened);
  return absl::OkStatus();
}

}  // namespace jaco::server
