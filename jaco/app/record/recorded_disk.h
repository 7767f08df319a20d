#ifndef JACO_APP_RECORD_RECORDED_DISK_H_
#define JACO_APP_RECORD_RECORDED_DISK_H_

#include <memory>

#include "jaco/app/record/input_log.h"
#include "jaco/env/disk.h"

namespace jaco::record {

// A disk that records or replays jobs. A replay runs each job again on a copy
// of the files, at the point where it originally finished. Only the errors of
// its file operations are recorded, and how much a failed write has written.
class RecordedDisk final : public env::Disk {
 public:
  // No argument is owned. `real` is null in a replay; otherwise it operates on
  // `files`. Each job keeps `owner` alive. `owner` must own this object and
  // everything that the jobs use.
  RecordedDisk(InputLog* input_log, env::Disk* real, env::FileSystem* files,
               std::weak_ptr<void> owner);
  ~RecordedDisk() override;

  void Submit(env::Lane lane, Job job, Done done) override;

 private:
  struct Work;
  void Run(Work& work);

  InputLog* const input_log_;
  env::Disk* const real_;
  const std::unique_ptr<env::FileSystem> files_;
  const std::weak_ptr<void> owner_;
};

}  // namespace jaco::record

#endif  // JACO_APP_RECORD_RECORDED_DISK_H_
