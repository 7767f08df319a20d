// Checks that the leader's deadlines expire neither early nor late, and that
// the leader does not overlook work.
//
// Faults can delay a leader for any time, so lateness is measured against the
// leader's own commands. The leader looks at its timers before it proposes
// anything else. A command that it computed well after a deadline therefore
// proves that it has missed the deadline.

#ifndef JACO_SIM_CLUSTER_JOBS_MODELS_TIMER_MODEL_H_
#define JACO_SIM_CLUSTER_JOBS_MODELS_TIMER_MODEL_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "jaco/base/time.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"

namespace jaco::sim {

class TimerModel {
 public:
  // No clock runs fast or slow by more than `drift_ppm`.
  TimerModel(int64_t drift_ppm, bool clocks_are_right)
      : drift_ppm_(drift_ppm), clocks_are_right_(clocks_are_right) {}

  // Takes an entry that was committed at `now`. If it is the leader's own
  // command, it was computed at or after `computed`. Returns a violation, or an
  // empty string.
  std::string OnEntry(const JobEntry& entry, Instant computed, Instant now);

 private:
  struct Timer {
    Duration length;
    Instant started;
    // The times by which the current leader had certainly applied the cause,
    // and had certainly started its timer.
    std::optional<Instant> applied = {};
    std::optional<Instant> noticed = {};
    Instant last_miss = {};
    int misses = 0;
  };
  using Timers = std::map<std::string, Timer>;  // By description.

  std::string CheckEarly(const JobEntry& entry, Instant now) const;
  std::string CheckLate(Timers& timers, Instant computed, Instant now) const;
  static void Replace(Timers& timers,
                      const std::map<std::string, Duration>& running,
                      Instant now);
  Duration Drift(Duration length) const;

  const int64_t drift_ppm_;
  const bool clocks_are_right_;
  uint64_t term_ = 0;
  Instant last_entry_;
  Instant previous_term_end_;
  Instant next_search_;
  Timers deadlines_;
  Timers work_;
  // When each deadline first started. An expiry may arrive after its timer has
  // been interrupted.
  std::map<std::string, Instant> first_starts_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MODELS_TIMER_MODEL_H_
