#include "jaco/kv/service/kv_backup_stream.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "jaco/base/error.h"
#include "jaco/kv/mvcc/lease_table.h"
#include "jaco/kv/mvcc/lost_revisions.h"
#include "jaco/kv/service/kv_applier.h"
#include "jaco/kv/service/recovery_fence.h"
#include "jaco/storage/atomic_file.h"
#include "jaco/storage/damage.h"

namespace jaco::server {
namespace {

// An upper bound on valid indexes and revisions, which no real cluster reaches.
constexpr uint64_t kSane = uint64_t{1} << 61;

absl::Status Damaged(absl::string_view what) {
  return MakeError(ErrorCode::kDataLoss,
                   absl::StrCat("the archive is corrupt: ", what));
}

}  // namespace

struct KvBackupStream::Made {
  Made(std::string first, std::shared_ptr<kv::KvSnapshot> rows)
      : head(std::move(first)), copy(std::move(rows)) {}

  absl::Status MakeNext() {
    // A client must be able to receive each piece before its connection times
    // out.
    constexpr size_t kHeadPieceBytes = size_t{4} << 20;
    if (!head.empty()) {
      if (head_sent == 0) head = writer.Add(head);
      piece = head.substr(head_sent, kHeadPieceBytes);
      head_sent += piece.size();
      if (head_sent == head.size()) std::string().swap(head);
    } else if (copy != nullptr) {
      const absl::StatusOr<std::string> chunk = copy->Read(position);
      if (!chunk.ok()) return chunk.status();
      piece = writer.Add(*chunk);
      position = copy->After(*chunk);
      if (position.empty()) copy = nullptr;
    } else {
      piece = std::exchange(ended, true) ? "" : writer.Finish();
    }
    return absl::OkStatus();
  }

  std::string head;
  size_t head_sent = 0;
  std::shared_ptr<kv::KvSnapshot> copy;
  PartedArchiveWriter writer;
  std::string position;
  bool ended = false;
  std::string piece;
  bool holds_snapshot = true;  // Used only on the event loop.
};

KvBackupStream::KvBackupStream(
    const env::Environment& environment, std::string head,
    std::shared_ptr<kv::KvSnapshot> copy,
    std::function<void(const absl::Status&)> on_damage)
    : env_(environment),
      on_damage_(std::move(on_damage)),
      made_(std::make_shared<Made>(std::move(head), std::move(copy))) {}

void KvBackupStream::Next(Reply<std::string> reply) {
  if (made_ == nullptr) {
    return env_.loop->Post([reply = std::move(reply)]() mutable {
      reply(MakeError(ErrorCode::kConflict,
                      "this server closed its key store during the backup; run "
                      "the backup again"));
    });
  }
  env_.disk->Submit(
      env::Lane::kSnapshot,
      [made = made_](env::FileSystem&) { return made->MakeNext(); },
      [made = made_, on_damage = on_damage_,
       reply = std::move(reply)](absl::Status status) mutable {
        made->holds_snapshot = made->copy != nullptr;
        if (storage::IsDamage(status)) on_damage(status);
        if (!status.ok()) return reply(std::move(status));
        reply(std::exchange(made->piece, ""));
      });
}

bool KvBackupStream::HoldsSnapshot() const {
  return made_ != nullptr && made_->holds_snapshot;
}

// ---- Restore.

absl::Status KvRestorer::Add(env::FileSystem& fs, absl::string_view bytes) {
  return reader_.Add(
      bytes, [this, &fs](absl::string_view part) { return Take(fs, part); });
}

absl::Status KvRestorer::Take(env::FileSystem& fs, absl::string_view part) {
  if (reader_.parts() == 1) {
    head_ = std::string(part);
    absl::Status cleared = place_.ClearReceived(fs);
    if (!cleared.ok()) return cleared;
    auto receiver = format_.receive(fs, place_.received());
    if (!receiver.ok()) return receiver.status();
    receiver_ = *std::move(receiver);
    return absl::OkStatus();
  }
  if (receiver_->done()) return Damaged("it has data after the keys");
  absl::Status added = receiver_->Add(part);
  return absl::IsInvalidArgument(added) ? Damaged(added.message()) : added;
}

absl::Status KvRestorer::Finish() {
  absl::Status status = reader_.Finish();
  if (!status.ok()) return status;
  if (!receiver_->done()) return Damaged("its keys are incomplete");
  receiver_ = nullptr;
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<kv::Backend>> KvRestorer::OpenEmpty(
    env::FileSystem& fs) {
  uses_scratch_ = true;
  absl::Status status = storage::MakeDirectory(fs, scratch_.parent);
  if (status.ok()) status = scratch_.ClearRows(fs);
  if (!status.ok()) return status;
  return format_.open(fs, scratch_.rows());
}

absl::Status KvRestorer::Adopt(env::FileSystem& fs, const Start& start) {
  auto kept =
      format_.open(fs, uses_scratch_ ? scratch_.rows() : place_.received());
  if (!kept.ok()) return kept.status();
  absl::Status status = Renew(**kept, fs, start);
  kept->reset();
  if (!status.ok()) return status;
  adopted_ = true;
  if (!uses_scratch_) return place_.Adopt(fs);
  status = scratch_.MoveRows(fs, place_.parent);
  return status.ok() ? fs.RemoveDirectory(scratch_.parent) : status;
}

// Prepares the store for a new Raft log. No entry of the old log is needed.
absl::Status KvRestorer::Renew(kv::Backend& kept, env::FileSystem& fs,
                               const Start& start) const {
  kv::Store& rows = kept.rows();
  const raft::LogIndex applied = start.entry.index;
  if (rows.applied() >= applied || applied.value() > kSane ||
      rows.revision() > static_cast<kv::Revision>(kSane)) {
    return Damaged("its key store does not match its cluster state");
  }
  std::vector<kv::MetadataEdit> notes = {
      {.name = std::string(kHistoryMetadataName), .value = start.history},
      kv::EpochMetadata(EpochOf(start.entry.term))};
  kv::LeaseTable leases;
  if (absl::Status s = leases.Load(rows); !s.ok()) return s;
  leases.RemoveEnds(&notes);
  absl::Status status =
      rows.Write({.applied = start.keep_revision ? applied : rows.applied(),
                  .revision = rows.revision(),
                  .notes = std::move(notes)});
  if (status.ok() && !start.keep_revision) {
    status = rows.SkipTo(
        applied,
        kv::RevisionAfterLoss(rows.revision(), absl::ToUnixMicros(start.time)));
  }
  return status.ok() ? kept.EndFlush(kept.BeginFlush()(fs)) : status;
}

absl::Status KvRestorer::Clear(env::FileSystem& fs) {
  receiver_ = nullptr;
  absl::Status status =
      uses_scratch_ ? scratch_.ClearRows(fs) : place_.ClearReceived(fs);
  return status.ok() && adopted_ ? place_.ClearRows(fs) : status;
}

}  // namespace jaco::server
