#include "jaco/kv/service/apply/read_queue.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/error_cause.h"
#include "jaco/kv/service/etcd_errors.h"

namespace jaco::server {

void ReadQueue::Submit(std::unique_ptr<PendingRead> read, bool serializable) {
  absl::Status admitted = hooks_.check_serving();
  if (admitted.ok() && queued_.size() + unconfirmed_ >= kReadsMax) {
    admitted = etcd::MakeError(etcd::Error::kTooManyRequests);
  }
  if (!admitted.ok()) {
    return env_.loop->Post([read = std::move(read), admitted] {
      read->Finish(EtcdErrorOrStopped(admitted));
    });
  }
  if (serializable) return Enqueue(std::move(read));
  ++unconfirmed_;
  to_confirm_.push_back(std::move(read));
  if (to_confirm_.size() == 1) env_.loop->Post([this] { Confirm(); });
}

// Reads that arrive together share one quorum check.
void ReadQueue::Confirm() {
  hooks_.read_index([this, reads = std::exchange(to_confirm_, {})](
                        const absl::StatusOr<raft::LogIndex>& index) mutable {
    JACO_CHECK(unconfirmed_ >= reads.size());
    unconfirmed_ -= reads.size();
    for (auto& read : reads) {
      if (!index.ok()) {
        read->Finish(EtcdErrorOrStopped(index.status()));
        continue;
      }
      read->applied = *index;
      Enqueue(std::move(read));
    }
  });
}

void ReadQueue::Enqueue(std::unique_ptr<PendingRead> read) {
  read->deadline =
      env_.clock->Now() +
      (read->durable.value() == 0 ? kAppliedTimeout : kDurableTimeout);
  queued_.push_back(std::move(read));
  ArmTimer();
  hooks_.schedule();
}

void ReadQueue::Feed(ApplyBatch& batch) {
  JACO_CHECK(batch.reads.empty());
  batch.reads = std::exchange(queued_, {});
  for (auto& read : batch.reads) {
    if (read->is_cancelled == nullptr || !read->is_cancelled()) continue;
    read->Finish(absl::CancelledError("the client has cancelled the read"));
    read = nullptr;
  }
  std::erase(batch.reads, nullptr);
}

void ReadQueue::Requeue(ApplyBatch& batch) {
  std::move(queued_.begin(), queued_.end(), std::back_inserter(batch.reads));
  queued_ = std::exchange(batch.reads, {});
}

void ReadQueue::Deliver(ApplyBatch& batch) {
  JACO_CHECK(batch.reads.empty());
  for (auto& read : batch.answered) read->Finish(absl::OkStatus());
  for (auto& read : batch.failed) {
    // This error makes etcd clients try another member. `jaco kv` shows the
    // cause.
    read->Finish(etcd::MakeError(
        etcd::Error::kTimeoutAppliedIndex,
        MakeError(ErrorCode::kDataLoss,
                  "the read met corrupt keys on this server; try again or use "
                  "another server, and run `jaco doctor`")));
  }
}

void ReadQueue::Reset() {
  for (auto& read : std::exchange(queued_, {})) {
    read->Finish(etcd::MakeError(etcd::Error::kStopped));
  }
  timer_.Cancel();
}

void ReadQueue::Abort(ApplyBatch& batch) {
  for (Reads* reads : {&batch.answered, &batch.failed, &batch.reads}) {
    for (auto& read : std::exchange(*reads, {})) {
      read->Finish(etcd::MakeError(etcd::Error::kStopped));
    }
  }
}

// Reads need a timeout: the log may lack the entries that the store is missing,
// and the servers that have the data may be unreachable.
void ReadQueue::ArmTimer() {
  if (!timer_.armed()) timer_.Start(kExpireEvery, [this] { Expire(); });
}

// Reads in the running batch are checked after the applier returns them.
void ReadQueue::Expire() {
  const Progress progress = hooks_.progress();
  const auto stays = [&progress, now = env_.clock->Now()](const auto& read) {
    if (read->memory.wanted > 0) return read->deadline + kMemoryTimeout > now;
    return read->deadline > now || (read->applied <= progress.applied &&
                                    read->durable <= progress.durable);
  };
  const auto late =
      std::stable_partition(queued_.begin(), queued_.end(), stays);
  const Reads expired(std::make_move_iterator(late),
                      std::make_move_iterator(queued_.end()));
  queued_.erase(late, queued_.end());
  if (progress.batch_running || !queued_.empty()) ArmTimer();
  for (const auto& read : expired) {
    read->Finish(etcd::MakeError(read->memory.wanted > 0
                                     ? etcd::Error::kTooManyRequests
                                     : etcd::Error::kTimeoutAppliedIndex));
  }
  // The read that holds their memory may have expired or been cancelled.
  if (std::ranges::any_of(
          queued_, [](const auto& read) { return read->memory.wanted > 0; })) {
    hooks_.schedule();
  }
}

}  // namespace jaco::server
