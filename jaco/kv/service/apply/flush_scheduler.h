// Requests and runs flushes of the key store. A batch carries the request to
// the applier and returns with a job. The job runs on its own disk lane, and a
// later batch reports its result to the applier.

#ifndef JACO_KV_SERVICE_APPLY_FLUSH_SCHEDULER_H_
#define JACO_KV_SERVICE_APPLY_FLUSH_SCHEDULER_H_

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/base/time.h"
#include "jaco/env/environment.h"
#include "jaco/kv/service/apply/one_shot_timer.h"
#include "jaco/kv/service/kv_applier.h"

namespace jaco::server {

class FlushScheduler {
 public:
  // Changes are flushed after this long, even if there are few of them.
  static constexpr Duration kFlushAfter = Seconds(60);
  // The minimum interval between the flushes that log compaction requests.
  static constexpr Duration kFlushEvery = Seconds(10);

  using Done = absl::AnyInvocable<void(absl::Status)>;
  struct Hooks {
    // Returns false if the store is about to be rebuilt.
    absl::AnyInvocable<bool()> is_open;
    // Returns true if a timed flush should also defragment.
    absl::AnyInvocable<bool()> needs_space;
    // Requests a batch.
    absl::AnyInvocable<void()> schedule;
  };

  FlushScheduler(const env::Environment& environment, Hooks hooks)
      : env_(environment), hooks_(std::move(hooks)), timer_(env_.loop) {}

  // Requests a flush in the next batch, which the caller must schedule.
  void FlushNow() { flush_ = true; }
  // Requests a flush kFlushEvery after the start of the previous one.
  void FlushSoon() { FlushBy(last_start_ + kFlushEvery); }
  // Requests a flush within kFlushAfter, unless one is running.
  void FlushEventually();
  // Requests the flushes that reclaim space, and passes `done` their result.
  // Unless a client is waiting, they give way to other writes.
  void Defragment(Done done, bool is_awaited = true);

  bool HasWork() const { return flush_ || defragment_ || result_.has_value(); }
  // Returns true if no flush is running or has an unreported result.
  bool IsIdle() const { return !running_ && !result_.has_value(); }
  // Moves the requests and the last flush's result into `batch`.
  void Feed(ApplyBatch& batch);
  // Starts the flush job of a finished batch, if it has one.
  void StartJob(ApplyBatch& batch);
  // Drops the unreported result, because its store is being set aside.
  void DiscardResult() { result_.reset(); }
  // Fails all callbacks and ignores the running job, because the server leaves
  // its cluster.
  void Reset();

 private:
  void FlushBy(Instant deadline);
  void OnJobDone(const absl::Status& status);

  const env::Environment env_;
  Hooks hooks_;
  uint64_t generation_ = 0;  // The number of calls to Reset.
  bool flush_ = false;
  bool defragment_ = false;
  bool is_defragment_awaited_ = false;
  bool running_ = false;
  bool ends_defragment_ = false;  // Describes the running job.
  std::optional<absl::Status> result_;
  std::vector<Done> defragments_waiting_;
  std::vector<Done> defragments_fed_;  // The applier knows of these.
  std::vector<Done> defragments_running_;
  Instant last_start_;
  Instant deadline_;  // Valid while `timer_` is armed.
  OneShotTimer timer_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_APPLY_FLUSH_SCHEDULER_H_
