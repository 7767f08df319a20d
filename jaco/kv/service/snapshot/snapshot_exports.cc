#include "jaco/kv/service/snapshot/snapshot_exports.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "jaco/base/error.h"
#include "jaco/kv/service/keys_reply.h"
#include "jaco/kv/service/pending_read.h"
#include "jaco/kv/store/backend.h"
#include "jaco/storage/damage.h"

namespace jaco::server {
namespace {

// Returns true if this follower needs the leader's keys to reach the index
// `least`. A leader without keys should then ask another member at once.
bool WaitsForLeader(const Node& node, const LocalStore& store, uint64_t least) {
  const raft::Raft* raft = node.raft();
  if (raft == nullptr || raft->role() == raft::Role::kLeader) return false;
  return store.NeedsSnapshot() ||
         std::max(store.durable(), raft->last().index).value() < least;
}

}  // namespace

SnapshotExports::SnapshotExports(Node* node, LocalStore* store,
                                 CorruptionHandler* on_corruption)
    : node_(node),
      env_(node->env()),
      store_(store),
      on_corruption_(*on_corruption),
      sender_(
          env_,
          [this](raft::LogIndex least, bool accepts_files,
                 KvSnapshotSender::Made made) {
            TakeSnapshot(least, accepts_files, std::move(made));
          },
          [this](const absl::Status& status) { OnUnreadable(status); }),
      pacer_(env_),
      timer_(env_.loop) {}

// A chunk waits for its turn before it is read, so that it takes no memory
// meanwhile and is still in the CPU's cache when it is sent. Its size is
// therefore estimated. Rows need no pacing, because the scan limits their rate.
void SnapshotExports::ServeFetch(FetchCall call, ProposeDone done) {
  if (call.copy() == 0 && WaitsForLeader(*node_, *store_, call.least())) {
    return done(MakeError(ErrorCode::kPeerUnreachable,
                          "it is waiting for the keys too"));
  }
  const size_t bytes = sender_.MeanFileChunkBytes(call.copy());
  if (bytes == 0 || node_->raft() == nullptr)
    return SendChunk(std::move(call), std::move(done));
  pacer_.Send(bytes,
              {.bytes = store_->cursor().scanned_bytes(),
               .appended = node_->raft()->last().index,
               .applied = store_->cursor().Reached()},
              [this, call = std::move(call), done = std::move(done)]() mutable {
                SendChunk(std::move(call), std::move(done));
              });
}

void SnapshotExports::SendChunk(FetchCall call, ProposeDone done) {
  sender_.Serve(std::move(call), [this, done = std::move(done)](
                                     absl::StatusOr<FetchReply> chunk) mutable {
    if (!chunk.ok()) return done(chunk.status());
    if (Replica* replica = node_->replica()) {
      replica->OnKeysSent(sender_.BytesRead(chunk->copy()));
    }
    KeysReply reply;
    *reply.mutable_fetch() = *std::move(chunk);
    done(AnswerWith(reply.SerializeAsString()));
  });
}

void SnapshotExports::Archive(std::string head,
                              Reply<std::shared_ptr<ByteSource>> reply) {
  TakeSnapshot(
      node_->state().applied(), /*accepts_files=*/false,
      [this, compacted = store_->compacted(), head = std::move(head),
       reply = std::move(reply)](
          absl::StatusOr<std::shared_ptr<kv::KvSnapshot>> snapshot) mutable {
        if (!snapshot.ok()) return reply(snapshot.status());
        const auto archive = std::make_shared<KvBackupStream>(
            env_, std::move(head), *std::move(snapshot),
            [this](const absl::Status& damage) {
              on_corruption_(damage, /*blocks_requests=*/false);
            });
        std::erase_if(archives_,
                      [](const auto& open) { return open.stream.expired(); });
        archives_.push_back({archive, compacted});
        reply(archive);
      });
}

void SnapshotExports::AwaitOldArchives(env::Task task) {
  if (!KeepsHistoryBefore(store_->compacted())) return task();
  env_.logger->Write(LogLevel::kInfo, "keys",
                     "the defragmentation waits for a backup, snapshot or "
                     "scrub that began before the last compaction");
  waiting_.emplace_back(store_->compacted(), std::move(task));
  RunWaitingTasks();
}

bool SnapshotExports::KeepsHistoryBefore(kv::Revision revision) const {
  return std::ranges::any_of(archives_, [revision](const OpenArchive& open) {
    const auto stream = open.stream.lock();
    return open.compacted < revision && stream != nullptr &&
           stream->HoldsSnapshot();
  });
}

// Polls, because a reader abandons an archive without notice.
void SnapshotExports::RunWaitingTasks() {
  constexpr Duration kPollEvery = Milliseconds(100);
  for (auto& [revision, task] : std::exchange(waiting_, {})) {
    if (KeepsHistoryBefore(revision)) {
      waiting_.emplace_back(revision, std::move(task));
    } else {
      task();
    }
  }
  if (is_awaited()) timer_.Start(kPollEvery, [this] { RunWaitingTasks(); });
}

void SnapshotExports::TakeSnapshot(raft::LogIndex least, bool accepts_files,
                                   KvSnapshotSender::Made made) {
  using Snapshot = std::shared_ptr<kv::KvSnapshot>;
  auto read = MakePendingRead<Snapshot>(
      [accepts_files](ReadContext store,
                      int64_t) -> absl::StatusOr<std::optional<Snapshot>> {
        absl::StatusOr<Snapshot> snapshot =
            accepts_files ? store.backend.CopyFiles() : store.backend.Copy();
        if (!snapshot.ok()) return snapshot.status();
        return *std::move(snapshot);
      },
      std::move(made));
  read->durable = std::max(least, raft::LogIndex(1));
  store_->reads().Enqueue(std::move(read));
}

void SnapshotExports::CloseAll(absl::AnyInvocable<void()> closed) {
  sender_.Clear();
  // Fails the waiting requests while their replica still exists.
  pacer_.Flush();
  for (const OpenArchive& open : std::exchange(archives_, {})) {
    if (const auto archive = open.stream.lock()) archive->Stop();
  }
  env_.disk->Submit(
      env::Lane::kSnapshot, [](env::FileSystem&) { return absl::OkStatus(); },
      [closed = std::move(closed)](const absl::Status&) mutable { closed(); });
}

// A snapshot reads all rows, so it may be the first to find corruption.
void SnapshotExports::OnUnreadable(const absl::Status& status) {
  if (!storage::IsDamage(status)) return node_->replica()->Fail(status);
  on_corruption_(status, /*blocks_requests=*/true);
}

}  // namespace jaco::server
