// Decides when and how the key store is opened: on first use, after a full
// disk, after corruption, and to install a received snapshot.

#ifndef JACO_KV_SERVICE_APPLY_STORE_LIFECYCLE_H_
#define JACO_KV_SERVICE_APPLY_STORE_LIFECYCLE_H_

#include <cstdint>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"
#include "jaco/kv/service/apply/one_shot_timer.h"
#include "jaco/kv/service/kv_applier.h"

namespace jaco::server {

class StoreLifecycle {
 public:
  // The initial and maximum delay between checks for free disk space.
  static constexpr Duration kRetry = Seconds(1);
  static constexpr Duration kRetryMax = Seconds(300);

  // `schedule` requests a batch when a retry is due.
  StoreLifecycle(env::EventLoop* loop, absl::AnyInvocable<void()> schedule)
      : schedule_(std::move(schedule)), retry_timer_(loop) {}

  bool is_used() const { return phase_ != Phase::kUnused; }
  bool is_open() const { return phase_ == Phase::kOpen; }
  // Returns true if a received snapshot awaits installation.
  bool has_snapshot() const { return has_snapshot_; }
  // Returns true if the next batch should open or reopen the store.
  bool NeedsOpening() const;
  uint64_t openings() const { return openings_; }

  // Requests the first opening. Later calls have no effect.
  void Use();
  void SetHasSnapshot(bool has_snapshot) { has_snapshot_ = has_snapshot; }
  // Closes the store. The next opening sets it aside and starts empty.
  void OnCorrupt();
  // Sets ApplyBatch::diverged for the next opening.
  void OnDiverged() { diverged_ = true; }
  // Schedules reopening a store that ran out of disk space. Until then, the
  // store keeps serving from memory.
  void OnFlushFailed();
  // Resets the backoff, because more data has become durable.
  void OnDurable() { retry_delay_ = kRetry; }

  // Returns a batch that opens the store. Requires NeedsOpening().
  ApplyBatch BeginOpening();
  // Records the outcome of the batch from BeginOpening, and schedules a retry
  // if the disk was full. If the batch found corruption, the caller must call
  // OnCorrupt next.
  void EndOpening(const ApplyBatch& batch);
  // Returns true if the disk has been full since the previous call.
  bool TakeDiskWasFull() { return std::exchange(disk_was_full_, false); }
  // Marks the store as unused, because the server leaves its cluster.
  void Reset();

 private:
  enum class Phase : uint8_t {
    kUnused,
    kClosed,  // The store is waiting to be opened, or is being opened.
    kOpen,
  };

  void RetryLater();

  absl::AnyInvocable<void()> schedule_;
  Phase phase_ = Phase::kUnused;
  uint64_t openings_ = 0;
  bool has_snapshot_ = false;
  bool corrupt_ = false;
  bool diverged_ = false;
  bool retry_due_ = false;
  bool disk_was_full_ = false;
  Duration retry_delay_ = kRetry;
  OneShotTimer retry_timer_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_APPLY_STORE_LIFECYCLE_H_
