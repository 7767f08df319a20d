#ifndef JACO_SIM_ENV_SIM_CLOCK_H_
#define JACO_SIM_ENV_SIM_CLOCK_H_

#include <cstdint>

#include "absl/time/time.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::sim {

// How one node's clock differs from the world's time.
struct ClockError {
  Duration origin;  // what the node's clock shows when the world's shows 0
  int64_t drift_ppm = 0;  // how much faster it runs; above -1'000'000
  Duration wall;          // its wall clock minus the truth
};

// The clock of one incarnation. `queue` outlives it.
class SimClock final : public env::Clock {
 public:
  // The wall time at the world's beginning.
  static absl::Time WallOrigin();

  SimClock(const EventQueue& queue, const ClockError& error);

  Instant Now() const override;
  absl::Time WallNow() const override;
  // The zone "Sim/Fickle" is an hour ahead for 20 s of every 40. In the first
  // night of a run, "Sim/Spring" skips the hour from 2:00 to 3:00, and
  // "Sim/Autumn" repeats it.
  std::optional<int32_t> ZoneOffset(absl::string_view zone,
                                    absl::Time time) const override {
    const bool shifted = time >= absl::FromUnixSeconds(1'700'010'000);
    if (zone == "Sim/Spring") return shifted ? 7200 : 3600;
    if (zone == "Sim/Autumn") return shifted ? 3600 : 7200;
    if (zone != "Sim/Fickle") return std::nullopt;
    return absl::ToUnixSeconds(time) % 40 < 20 ? 0 : 3600;
  }

  void JumpWall(Duration by) { error_.wall = error_.wall + by; }

  // The world's time when `delay` has passed here, from now on; not earlier.
  Instant WorldTimeAfter(Duration delay) const;

 private:
  const EventQueue& queue_;
  ClockError error_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_ENV_SIM_CLOCK_H_
