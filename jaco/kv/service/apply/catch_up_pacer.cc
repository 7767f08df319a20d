#include "jaco/kv/service/apply/catch_up_pacer.h"

namespace jaco::server {

void CatchUpPacer::OnWatchResumed() {
  resumed_in_tick_ = true;
  if (timer_.armed()) return;
  ticks_left_ = kPauseTicksMax;
  StartTick();
}

void CatchUpPacer::StartTick() {
  resumed_in_tick_ = false;
  timer_.Start(kTick, [this] { EndTick(); });
}

void CatchUpPacer::EndTick() {
  if (--ticks_left_ > 0 && resumed_in_tick_) return StartTick();
  // Catching up gets the same share of the time after a short pause.
  const int ticks = kPauseTicksMax - ticks_left_;
  timer_.Start(kRunTime * ticks / kPauseTicksMax, [] {});
  ticks_left_ = 0;
  on_pause_ended_();
}

}  // namespace jaco::server
