#ifndef JACO_CMD_DAEMON_MEASURED_DISK_H_
#define JACO_CMD_DAEMON_MEASURED_DISK_H_

#include <array>
#include <memory>
#include <utility>

#include "jaco/base/metrics.h"
#include "jaco/env/clock.h"
#include "jaco/env/disk.h"

namespace jaco::cmd {

// Wraps another disk and measures how long each job takes.
class MeasuredDisk final : public env::Disk {
 public:
  // `next` and `clock` must outlive this object.
  MeasuredDisk(env::Disk* next, const env::Clock* clock)
      : next_(next), clock_(clock) {}

  void Submit(env::Lane lane, Job job, Done done) override;

  void Collect(Metrics* metrics) const;

 private:
  env::Disk* const next_;
  const env::Clock* const clock_;
  // The job durations for each disk lane. Modified only on the event loop
  // thread.
  std::array<DurationHistogram, env::kLaneCount> taken_;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_MEASURED_DISK_H_
