#include "jaco/kv/service/apply/store_lifecycle.h"

#include <algorithm>
#include <utility>

#include "jaco/base/check.h"

namespace jaco::server {

bool StoreLifecycle::NeedsOpening() const {
  return (phase_ == Phase::kClosed && !retry_timer_.armed()) || has_snapshot_ ||
         retry_due_;
}

void StoreLifecycle::Use() {
  if (phase_ == Phase::kUnused) phase_ = Phase::kClosed;
}

void StoreLifecycle::OnCorrupt() {
  JACO_CHECK(is_used());
  corrupt_ = true;
  phase_ = Phase::kClosed;
  retry_timer_.Cancel();
}

void StoreLifecycle::OnFlushFailed() {
  if (!retry_timer_.armed() && !retry_due_) RetryLater();
}

ApplyBatch StoreLifecycle::BeginOpening() {
  JACO_CHECK(is_used() && NeedsOpening());
  ApplyBatch batch;
  batch.opening = has_snapshot_ ? ApplyBatch::Opening::kAdopt
                  : corrupt_    ? ApplyBatch::Opening::kReset
                                : ApplyBatch::Opening::kOpen;
  batch.diverged = std::exchange(diverged_, false);
  ++openings_;
  return batch;
}

void StoreLifecycle::EndOpening(const ApplyBatch& batch) {
  JACO_CHECK(batch.opening != ApplyBatch::Opening::kNo);
  has_snapshot_ = retry_due_ = corrupt_ = false;
  if (!batch.damage.ok()) return;
  phase_ = batch.has_rows ? Phase::kOpen : Phase::kClosed;
  if (!batch.opened) RetryLater();
}

void StoreLifecycle::Reset() {
  phase_ = Phase::kUnused;
  has_snapshot_ = retry_due_ = corrupt_ = diverged_ = false;
  retry_timer_.Cancel();
}

void StoreLifecycle::RetryLater() {
  disk_was_full_ = true;
  retry_timer_.Start(retry_delay_, [this] {
    retry_due_ = true;
    schedule_();
  });
  retry_delay_ = std::min(retry_delay_ * 2, kRetryMax);
}

}  // namespace jaco::server
