#ifndef JACO_NET_TESTING_MANUAL_CLOCK_H_
#define JACO_NET_TESTING_MANUAL_CLOCK_H_

#include <atomic>
#include <cstdint>

#include "absl/time/time.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"

namespace jaco::net {

// A clock that moves only when a test advances it. Thread-safe.
class ManualClock final : public env::Clock {
 public:
  void Advance(Duration duration) { nanoseconds_ += duration.nanoseconds(); }

  Instant Now() const override {
    return Instant::FromNanoseconds(nanoseconds_);
  }
  absl::Time WallNow() const override {
    return absl::FromUnixNanos(nanoseconds_);
  }

 private:
  std::atomic<int64_t> nanoseconds_ = 0;
};

}  // namespace jaco::net

#endif  // JACO_NET_TESTING_MANUAL_CLOCK_H_
