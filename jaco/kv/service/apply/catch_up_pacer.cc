#include "jaco/kv/service/apply/catch_up_pacer.h"

namespace jaco::server {

// The timers start with a batch and not with a request, because they would
// otherwise run out while the request waits behind a long batch.
bool CatchUpPacer::BeginBatch(size_t writes) {
  if (std::exchange(resumed_, false)) {
    pause_.Start(kQuietTime, [this] { on_pause_ended_(); });
  }
  writes_ += writes;
  if (pause_.armed() && !is_turn_due_ && writes_ < kTurnAfterWrites) {
    if (!turn_.armed())
      turn_.Start(kTurnAfter, [this] { is_turn_due_ = true; });
    return false;
  }
  if (turn_.armed()) turn_.Cancel();
  is_turn_due_ = false;
  writes_ = 0;
  return true;
}

}  // namespace jaco::server
