#include "jaco/kv/service/recovery_fence.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "jaco/base/check.h"
#include "jaco/fsm/feature.h"
#include "jaco/kv/mvcc/lost_revisions.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/service/pending_read.h"
#include "jaco/raft/raft.h"
#include "jaco/storage/raft_log.h"

namespace jaco::server {

uint64_t EpochOf(raft::Term term) {
  return term.value() / storage::kRecoveryTerms;
}

bool RecoveryFence::IsClosed() const {
  const raft::Raft* const raft = node_->raft();
  return raft != nullptr && EpochOf(raft->term()) > open_epoch_ &&
         node_->state().Has(fsm::Feature::kRevisionJumps);
}

// Reads the local store first, so that an ordinary restart needs no write.
void RecoveryFence::Open() {
  if (!IsClosed() || std::exchange(opening_, true)) return;
  const uint64_t epoch = EpochOf(node_->raft()->term());
  auto read = MakePendingRead<bool>(
      [epoch](ReadContext store,
              int64_t) -> absl::StatusOr<std::optional<bool>> {
        const auto needed = kv::MustSkipRevisions(store.backend.rows(), epoch);
        if (!needed.ok()) return needed.status();
        return std::optional<bool>(*needed);
      },
      [this, generation = generation_,
       epoch](const absl::StatusOr<bool>& needed) {
        if (generation != generation_) return;
        if (needed.ok() && *needed) return ProposeSkip(epoch);
        Release(epoch, needed.status());
      });
  read->applied = store_->cursor().last_command();
  store_->reads().Submit(std::move(read), /*serializable=*/true);
}

void RecoveryFence::ProposeSkip(uint64_t epoch) {
  kv::Command command;
  kv::SkipLostRevisions& skip = *command.mutable_skip_lost_revisions();
  skip.set_epoch(epoch);
  skip.set_time_unix_us(absl::ToUnixMicros(node_->env().clock->WallNow()));
  propose_(std::move(command),
           [this, generation = generation_, epoch](const auto& response) {
             if (generation == generation_) Release(epoch, response.status());
           });
}

void RecoveryFence::Hold(Resume resume) {
  JACO_CHECK(IsClosed());
  if (held_.size() == kHeldMax) {
    return node_->env().loop->Post([resume = std::move(resume)]() mutable {
      resume(etcd::MakeError(etcd::Error::kTooManyRequests));
    });
  }
  held_.push_back(std::move(resume));
  Open();
}

void RecoveryFence::Release(uint64_t epoch, const absl::Status& status) {
  opening_ = false;
  if (status.ok()) open_epoch_ = epoch;
  for (Resume& resume : std::exchange(held_, {})) resume(status);
}

void RecoveryFence::Reset() {
  ++generation_;
  open_epoch_ = 0;
  Release(0, etcd::MakeError(etcd::Error::kStopped));
}

}  // namespace jaco::server
