#include "jaco/kv/service/apply/flush_scheduler.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/kv/proto/error.h"

namespace jaco::server {

void FlushScheduler::FlushEventually() {
  if (!running_) FlushBy(env_.clock->Now() + kFlushAfter);
}

void FlushScheduler::FlushBy(Instant deadline) {
  if (timer_.armed() && deadline_ <= deadline) return;
  deadline_ = deadline;
  timer_.Start(deadline - env_.clock->Now(), [this] {
    flush_ = true;
    defragment_ |= hooks_.is_full();
    hooks_.schedule();
  });
}

void FlushScheduler::Defragment(Done done) {
  defragments_waiting_.push_back(std::move(done));
  defragment_ = true;
  hooks_.schedule();
}

void FlushScheduler::Feed(ApplyBatch& batch) {
  batch.flushed = std::exchange(result_, std::nullopt);
  batch.flush = std::exchange(flush_, false);
  batch.defragment = std::exchange(defragment_, false);
}

void FlushScheduler::StartJob(ApplyBatch& batch) {
  if (batch.defragments) {
    JACO_CHECK(defragments_running_.empty());
    defragments_running_ = std::exchange(defragments_waiting_, {});
  }
  if (batch.flush_job == nullptr) return;
  JACO_CHECK(IsIdle());
  running_ = true;
  defragments_partly_ = batch.defragments_partly;
  timer_.Cancel();
  last_start_ = env_.clock->Now();
  env_.disk->Submit(
      env::Lane::kKeysFlush, std::move(batch.flush_job),
      [this, generation = generation_](const absl::Status& status) {
        if (generation == generation_) OnJobDone(status);
      });
}

void FlushScheduler::OnJobDone(const absl::Status& status) {
  JACO_CHECK(running_);
  running_ = false;
  if (absl::IsResourceExhausted(status)) {
    env_.logger->Write(
        LogLevel::kError, "keys",
        absl::StrCat(status.message(),
                     "; keys are kept in memory until there is disk space"));
  }
  if (hooks_.is_open()) result_ = status;
  if (defragments_partly_ && !status.ok())
    defragments_running_ = std::exchange(defragments_waiting_, {});
  for (Done& done : std::exchange(defragments_running_, {})) done(status);
  hooks_.schedule();
}

void FlushScheduler::Reset() {
  ++generation_;
  for (auto* callbacks : {&defragments_waiting_, &defragments_running_}) {
    for (Done& done : std::exchange(*callbacks, {})) {
      done(etcd::MakeError(etcd::Error::kStopped));
    }
  }
  flush_ = running_ = false;
  result_.reset();
  timer_.Cancel();
}

}  // namespace jaco::server
