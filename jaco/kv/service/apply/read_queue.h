// The reads that wait for a quorum or for the next batch.

#ifndef JACO_KV_SERVICE_APPLY_READ_QUEUE_H_
#define JACO_KV_SERVICE_APPLY_READ_QUEUE_H_

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/time.h"
#include "jaco/env/environment.h"
#include "jaco/kv/service/apply/one_shot_timer.h"
#include "jaco/kv/service/kv_applier.h"
#include "jaco/kv/service/pending_read.h"
#include "jaco/raft/types.h"

namespace jaco::server {

class ReadQueue {
 public:
  static constexpr size_t kReadsMax = 16'384;
  // How long a read waits for its index to be applied.
  static constexpr Duration kAppliedTimeout = Seconds(10);
  // How long a read waits if its index must also be durable.
  static constexpr Duration kDurableTimeout = Seconds(30);
  // How much longer a read may wait for the memory of its response.
  static constexpr Duration kMemoryTimeout = Seconds(120);
  static constexpr Duration kExpireEvery = Seconds(1);

  struct Progress {
    raft::LogIndex applied;
    raft::LogIndex durable;
    bool batch_running = false;
  };
  using ReadIndexDone =
      absl::AnyInvocable<void(const absl::StatusOr<raft::LogIndex>&)>;
  struct Hooks {
    // Returns an error if this server does not serve clients.
    absl::AnyInvocable<absl::Status()> check_serving;
    // Confirms with a quorum which index a linearizable read must wait for.
    absl::AnyInvocable<void(ReadIndexDone)> read_index;
    absl::AnyInvocable<Progress()> progress;
    // Requests a batch for a new read.
    absl::AnyInvocable<void()> schedule;
  };

  ReadQueue(const env::Environment& environment, Hooks hooks)
      : env_(environment), hooks_(std::move(hooks)), timer_(env_.loop) {}

  // Queues a client's read. A rejected read fails with an etcd error, but only
  // after this method has returned.
  void Submit(std::unique_ptr<PendingRead> read, bool serializable);
  // Queues a read without admission checks and without contacting a quorum.
  void Enqueue(std::unique_ptr<PendingRead> read);
  bool IsFull() const { return queued_.size() >= kReadsMax; }

  // Moves the queued reads into `batch`, and fails the cancelled ones.
  void Feed(ApplyBatch& batch);
  // Queues the batch's unfinished reads again, ahead of newer reads.
  void Requeue(ApplyBatch& batch);
  // Delivers the results of the batch's finished reads.
  static void Deliver(ApplyBatch& batch);
  // Fails the queued reads, because the server leaves its cluster.
  void Reset();
  // Fails all reads of a batch that was running when the server left.
  static void Abort(ApplyBatch& batch);

 private:
  using Reads = std::vector<std::unique_ptr<PendingRead>>;

  void Confirm();
  void ArmTimer();
  void Expire();

  const env::Environment env_;
  Hooks hooks_;
  Reads to_confirm_;  // Reads whose quorum check has not started yet.
  // The number of reads in `to_confirm_` or in a running quorum check.
  size_t unconfirmed_ = 0;
  Reads queued_;
  OneShotTimer timer_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_APPLY_READ_QUEUE_H_
