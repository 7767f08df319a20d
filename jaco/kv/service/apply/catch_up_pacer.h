// Pauses the catch-up of lagging watchers while a client resumes its watches.
//
// etcd's Go client resumes its watches one at a time, and waits until each is
// created. If every request waited behind a read of the history, 10,000 watches
// would take a minute to create and could not share a pass.

#ifndef JACO_KV_SERVICE_APPLY_CATCH_UP_PACER_H_
#define JACO_KV_SERVICE_APPLY_CATCH_UP_PACER_H_

#include <utility>

#include "absl/functional/any_invocable.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"
#include "jaco/kv/service/apply/one_shot_timer.h"

namespace jaco::server {

class CatchUpPacer {
 public:
  // A pause ends after a tick in which no watch was resumed.
  static constexpr Duration kTick = Milliseconds(10);
  // If watches never stop resuming, pauses of this many ticks alternate with
  // kRunTime of catching up.
  static constexpr int kPauseTicksMax = 10;
  static constexpr Duration kRunTime = Milliseconds(20);

  // `on_pause_ended` is called from a timer.
  CatchUpPacer(env::EventLoop* loop, absl::AnyInvocable<void()> on_pause_ended)
      : on_pause_ended_(std::move(on_pause_ended)), timer_(loop) {}

  void OnWatchResumed();
  bool is_paused() const { return ticks_left_ > 0; }

 private:
  void StartTick();
  void EndTick();

  absl::AnyInvocable<void()> on_pause_ended_;
  int ticks_left_ = 0;
  bool resumed_in_tick_ = false;
  OneShotTimer timer_;  // No new pause starts while this is armed.
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_APPLY_CATCH_UP_PACER_H_
