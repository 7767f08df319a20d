#include "jaco/kv/service/apply/catch_up_pacer.h"

namespace jaco::server {

// The timers start with a batch and not with a request, because they would
// otherwise run out while the request waits behind a long batch.
bool CatchUpPacer::BeginBatch(size_t written_bytes) {
  if (std::exchange(resumed_, false)) {
    pause_.Start(kQuietTime, [this] { on_pause_ended_(); });
  }
  written_bytes_ += written_bytes;
  if (pause_.armed() && !is_turn_due_ && written_bytes_ < kTurnAfterBytes) {
    if (!turn_.armed())
      turn_.Start(kTurnAfter, [this] { is_turn_due_ = true; });
    return false;
  }
  if (turn_.armed()) turn_.Cancel();
  is_turn_due_ = false;
  written_bytes_ = 0;
  return true;
}

}  // namespace jaco::server
