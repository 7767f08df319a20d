#include "jaco/kv/service/apply/flush_scheduler.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/kv/proto/error.h"

namespace jaco::server {
namespace {

void MoveAll(std::vector<FlushScheduler::Done>& from,
             std::vector<FlushScheduler::Done>& to) {
  for (FlushScheduler::Done& done : from) to.push_back(std::move(done));
  from.clear();
}

}  // namespace

void FlushScheduler::FlushEventually() {
  if (!running_) FlushBy(env_.clock->Now() + kFlushAfter);
}

void FlushScheduler::FlushBy(Instant deadline) {
  if (timer_.armed() && deadline_ <= deadline) return;
  deadline_ = deadline;
  timer_.Start(deadline - env_.clock->Now(), [this] {
    flush_ = true;
    if (hooks_.needs_space()) defragment_ = is_defragment_awaited_ = true;
    hooks_.schedule();
  });
}

void FlushScheduler::Defragment(Done done, bool is_awaited) {
  defragments_waiting_.push_back(std::move(done));
  defragment_ = true;
  is_defragment_awaited_ |= is_awaited;
  hooks_.schedule();
}

void FlushScheduler::Feed(ApplyBatch& batch) {
  batch.flushed = std::exchange(result_, std::nullopt);
  batch.flush = std::exchange(flush_, false);
  batch.defragment = std::exchange(defragment_, false);
  batch.is_defragment_awaited = std::exchange(is_defragment_awaited_, false);
  MoveAll(defragments_waiting_, defragments_fed_);
}

void FlushScheduler::StartJob(ApplyBatch& batch) {
  if (batch.begins_defragment) MoveAll(defragments_fed_, defragments_running_);
  if (batch.flush_job == nullptr) return;
  JACO_CHECK(IsIdle());
  running_ = true;
  ends_defragment_ = batch.ends_defragment;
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
  if (ends_defragment_ || !status.ok()) {
    for (Done& done : std::exchange(defragments_running_, {})) done(status);
  }
  hooks_.schedule();
}

void FlushScheduler::Reset() {
  ++generation_;
  for (auto* callbacks :
       {&defragments_waiting_, &defragments_fed_, &defragments_running_}) {
    for (Done& done : std::exchange(*callbacks, {})) {
      done(etcd::MakeError(etcd::Error::kStopped));
    }
  }
  flush_ = running_ = false;
  result_.reset();
  timer_.Cancel();
}

}  // namespace jaco::server
