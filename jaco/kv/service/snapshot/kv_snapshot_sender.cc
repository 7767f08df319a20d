#include "jaco/kv/service/snapshot/kv_snapshot_sender.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "jaco/base/error.h"
#include "jaco/base/hash.h"
#include "jaco/env/draw_seed.h"

namespace jaco::server {
namespace {

// Closing a file that the store has deleted frees its blocks, which is slow.
void CloseOnDiskLane(env::Disk& disk, std::shared_ptr<kv::KvSnapshot> copy) {
  if (!copy->has_files()) return;
  disk.Submit(
      env::Lane::kSnapshot,
      [copy = std::move(copy)](env::FileSystem&) { return absl::OkStatus(); },
      [](const absl::Status&) {});
}

}  // namespace

void KvSnapshotSender::Clear() {
  ++generation_;
  kept_.clear();
  env_.loop->Cancel(std::exchange(timer_, 0));
}

void KvSnapshotSender::Serve(FetchCall call, Done done) {
  if (call.copy() != 0) {
    const uint64_t id = call.copy();
    return Read(id, std::move(call), std::move(done));
  }
  for (const auto& [id, kept] : kept_) {
    if (kept.copy->applied().value() < call.least()) continue;
    if (kept.copy->has_files() && !call.accepts_files()) continue;
    return Read(id, std::move(call), std::move(done));
  }
  const raft::LogIndex least(call.least());
  const bool accepts_files = call.accepts_files();
  make_(least, accepts_files,
        [this, call = std::move(call), done = std::move(done)](
            absl::StatusOr<std::shared_ptr<kv::KvSnapshot>> copy) mutable {
          if (!copy.ok()) return done(copy.status());
          const uint64_t id = Add(*std::move(copy));
          Read(id, std::move(call), std::move(done));
        });
}

uint64_t KvSnapshotSender::BytesRead(uint64_t id) const {
  const auto kept = kept_.find(id);
  return kept == kept_.end() ? 0 : kept->second.bytes_read;
}

size_t KvSnapshotSender::MeanFileChunkBytes(uint64_t id) const {
  const auto kept = kept_.find(id);
  if (kept == kept_.end() || !kept->second.copy->has_files()) return 0;
  const size_t chunks = kept->second.positions.size();
  return chunks == 0 ? 0 : kept->second.bytes_read / chunks;
}

// Registers `copy` and returns its ID. The ID is random, so that it differs
// from the IDs that other servers assign.
uint64_t KvSnapshotSender::Add(std::shared_ptr<kv::KvSnapshot> copy) {
  if (kept_.size() == kCopiesMax) {
    const auto oldest = std::ranges::min_element(
        kept_, {}, [](const auto& one) { return one.second.used; });
    CloseOnDiskLane(*env_.disk, std::move(oldest->second.copy));
    kept_.erase(oldest);
  }
  const uint64_t id = env::DrawSeed(*env_.entropy) | 1;
  kept_[id] = {std::move(copy), env_.clock->Now()};
  Arm();
  return id;
}

void KvSnapshotSender::Read(uint64_t id, FetchCall call, Done done) {
  const auto kept = kept_.find(id);
  if (kept == kept_.end()) {
    return done(MakeError(ErrorCode::kNotFound, "snapshot is not found"));
  }
  kept->second.used = env_.clock->Now();
  auto reply = std::make_shared<FetchReply>();
  reply->set_copy(id);
  reply->set_applied(kept->second.copy->applied().value());
  reply->set_has_files(kept->second.copy->has_files());
  const uint64_t position = Murmur3(call.position()).low;
  env_.disk->Submit(
      env::Lane::kSnapshot,
      [copy = kept->second.copy, call = std::move(call),
       reply](env::FileSystem&) {
        absl::StatusOr<std::string> chunk = copy->Read(call.position());
        if (!chunk.ok()) return chunk.status();
        // A position contains a key. A long one might overfill the frame.
        constexpr size_t kPositionBytesMax = 4096;
        std::string next = copy->After(*chunk);
        if (next.size() <= kPositionBytesMax) reply->set_next(std::move(next));
        reply->set_chunk(*std::move(chunk));
        return absl::OkStatus();
      },
      [this, generation = generation_, reply, position,
       done = std::move(done)](const absl::Status& status) mutable {
        // An invalid position may belong to a different snapshot. Report
        // not_found, so that the receiver requests a new snapshot.
        if (absl::IsInvalidArgument(status)) {
          done(MakeError(ErrorCode::kNotFound, status.message()));
        } else if (!status.ok()) {
          done(status);
          if (generation == generation_) failed_(status);
        } else {
          const auto source = kept_.find(reply->copy());
          if (source != kept_.end() &&
              source->second.positions.insert(position).second) {
            source->second.bytes_read += reply->chunk().size();
          }
          done(std::move(*reply));
        }
      });
}

void KvSnapshotSender::Arm() {
  if (timer_ != 0 || kept_.empty()) return;
  const auto oldest = std::ranges::min_element(
      kept_, {}, [](const auto& one) { return one.second.used; });
  timer_ = env_.loop->After(oldest->second.used + kKeptFor - env_.clock->Now(),
                            [this] {
                              timer_ = 0;
                              ForgetUnused();
                            });
}

void KvSnapshotSender::ForgetUnused() {
  const Instant now = env_.clock->Now();
  for (auto it = kept_.begin(); it != kept_.end();) {
    const bool is_unused = now - it->second.used >= kKeptFor;
    if (is_unused) CloseOnDiskLane(*env_.disk, std::move(it->second.copy));
    it = is_unused ? kept_.erase(it) : std::next(it);
  }
  Arm();
}

}  // namespace jaco::server
