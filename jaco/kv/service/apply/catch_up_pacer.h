// Pauses the catch-up of lagging watchers while a client resumes its watches.
//
// etcd's Go client resumes its watches one at a time, and waits until each is
// created. If every request waited behind a read of the history, 10,000 watches
// would take a minute to create and could not share a pass.

#ifndef JACO_KV_SERVICE_APPLY_CATCH_UP_PACER_H_
#define JACO_KV_SERVICE_APPLY_CATCH_UP_PACER_H_

#include <cstddef>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"
#include "jaco/kv/service/apply/one_shot_timer.h"

namespace jaco::server {

class CatchUpPacer {
 public:
  // A pause ends this long after the last batch that resumed a watch.
  static constexpr Duration kQuietTime = Milliseconds(20);
  // During a pause, one batch may catch up after this much time or this many
  // bytes of writes. So watchers gain on the writers even if watches keep
  // resuming.
  static constexpr Duration kTurnAfter = Milliseconds(200);
  static constexpr size_t kTurnAfterBytes = size_t{128} << 10;

  // `on_pause_ended` is called from a timer.
  CatchUpPacer(env::EventLoop* loop, absl::AnyInvocable<void()> on_pause_ended)
      : on_pause_ended_(std::move(on_pause_ended)), pause_(loop), turn_(loop) {}

  // Reports that the next batch resumes a watch.
  void OnWatchResumed() { resumed_ = true; }
  // Call this once for each batch. Returns true if the batch may catch up.
  bool BeginBatch(size_t written_bytes);

 private:
  absl::AnyInvocable<void()> on_pause_ended_;
  bool resumed_ = false;
  bool is_turn_due_ = false;
  size_t written_bytes_ = 0;  // Since the last batch that could catch up.
  OneShotTimer pause_;
  OneShotTimer turn_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_APPLY_CATCH_UP_PACER_H_
