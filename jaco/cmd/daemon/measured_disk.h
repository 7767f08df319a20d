#ifndef JACO_CMD_DAEMON_MEASURED_DISK_H_
#define JACO_CMD_DAEMON_MEASURED_DISK_H_

#include <array>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "jaco/base/metrics.h"
#include "jaco/env/clock.h"
#include "jaco/env/disk.h"
#include "jaco/env/posix/posix_file_system.h"

namespace jaco::cmd {

// Wraps another disk and measures how long each job takes.
class MeasuredDisk final : public env::Disk {
 public:
  // `next` and `clock` must outlive this object.
  MeasuredDisk(env::Disk* next, const env::Clock* clock)
      : next_(next), clock_(clock) {}

  void Submit(env::Lane lane, Job job, Done done) override;
  bool CanAppend() const override { return next_->CanAppend(); }
  void Append(const env::LogAppend& append, Done done) override;

  // Returns an observer that measures the syncs of the key store's files. It
  // may outlive this object.
  env::PosixFileSystem::SyncObserver KeyStoreObserver(
      const std::string& data_dir);

  void Collect(Metrics* metrics) const;

 private:
  struct Syncs {
    std::mutex mutex;
    DurationHistogram taken;
  };

  env::Disk* const next_;
  const env::Clock* const clock_;
  // The job durations for each disk lane. Modified only on the event loop
  // thread.
  std::array<DurationHistogram, env::kLaneCount> taken_;
  const std::shared_ptr<Syncs> key_store_syncs_ = std::make_shared<Syncs>();
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_MEASURED_DISK_H_
