// Starts a defragmentation when the store holds much garbage that RocksDB's own
// compactions do not remove. See docs/internals/decisions/0022-keys-on-disk.md.

#ifndef JACO_KV_SERVICE_APPLY_SPACE_RECLAIMER_H_
#define JACO_KV_SERVICE_APPLY_SPACE_RECLAIMER_H_

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"
#include "jaco/kv/service/apply/one_shot_timer.h"

namespace jaco::server {

class SpaceReclaimer {
 public:
  // How long the garbage must stay before it is reclaimed.
  static constexpr Duration kDelay = Seconds(60);
  // The same if the quota or the disk is running out.
  static constexpr Duration kUrgentDelay = Seconds(1);
  static constexpr Duration kDelayMax = Seconds(3600);

  struct Space {
    uint64_t bytes = 0;
    uint64_t garbage_bytes = 0;  // The part of `bytes` that can be freed.
    uint64_t quota_bytes = 0;    // 0 if there is none.
    bool lacks_disk = false;
  };
  enum class Need : uint8_t { kNone, kOrdinary, kUrgent };
  // Runs a defragmentation, and then its argument.
  using Defragment = absl::AnyInvocable<void(env::Task)>;

  // Less garbage than `bytes_min` is left alone, except in a small quota.
  SpaceReclaimer(env::EventLoop* loop, uint64_t bytes_min,
                 Defragment defragment)
      : bytes_min_(bytes_min),
        defragment_(std::move(defragment)),
        timer_(loop) {}

  // Call this whenever the size may have changed.
  void Update(const Space& space) {
    if (is_running_) return;
    garbage_bytes_ = space.garbage_bytes;
    if (garbage_bytes_ < attempted_bytes_ / 2) attempts_ = 0;
    const Need need = NeedOf(space);
    if (need == std::exchange(need_, need) &&
        (need == Need::kNone || timer_.armed()))
      return;
    if (need == Need::kNone) {
      attempts_ = 0;
      return timer_.Cancel();
    }
    // A backup can keep the garbage alive, so each attempt waits twice as long.
    const Duration delay = need == Need::kUrgent ? kUrgentDelay : kDelay;
    timer_.Start(
        std::min(delay * (int64_t{1} << std::min(attempts_, 12)), kDelayMax),
        [this] {
          is_running_ = true;
          ++attempts_;
          attempted_bytes_ = garbage_bytes_;
          defragment_([this] { is_running_ = false; });
        });
  }

  // Garbage that several attempts could not free is no reason for others to
  // wait.
  Need need() const { return attempts_ > 6 ? Need::kNone : need_; }

 private:
  // A defragmentation may rewrite everything, so it must free a fixed share of
  // the store to keep its cost proportional to the writes.
  Need NeedOf(const Space& space) const {
    const uint64_t garbage = space.garbage_bytes;
    const uint64_t used = space.bytes - garbage;
    const uint64_t quota = space.quota_bytes;
    if (quota != 0 && garbage > quota / 16 && space.bytes + garbage > quota)
      return Need::kUrgent;
    if (garbage < bytes_min_) return Need::kNone;
    if (space.lacks_disk && garbage > used / 16) return Need::kUrgent;
    return garbage > used / 2 ? Need::kOrdinary : Need::kNone;
  }

  const uint64_t bytes_min_;
  Defragment defragment_;
  Need need_ = Need::kNone;
  int attempts_ = 0;  // Since there was last no need, or one freed much.
  uint64_t garbage_bytes_ = 0;
  uint64_t attempted_bytes_ = 0;  // The garbage before the last attempt.
  bool is_running_ = false;
  OneShotTimer timer_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_APPLY_SPACE_RECLAIMER_H_
