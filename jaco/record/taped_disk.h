#ifndef JACO_RECORD_TAPED_DISK_H_
#define JACO_RECORD_TAPED_DISK_H_

#include <memory>

#include "jaco/env/disk.h"
#include "jaco/record/tape.h"

namespace jaco::record {

// A replay runs each job again, on a copy of the files, at the moment at which
// it had ended. The recording has only the errors that its operations met.
class TapedDisk final : public env::Disk {
 public:
  // All are borrowed. `real` is null in a replay, and else works on `files`.
  // Jobs keep `owner` alive, which owns this and all that they may use.
  TapedDisk(Tape* tape, env::Disk* real, env::FileSystem* files,
            std::weak_ptr<void> owner);
  ~TapedDisk() override;

  void Submit(env::Lane lane, Job job, Done done) override;

 private:
  struct Work;
  void Run(Work& work);

  Tape* const tape_;
  env::Disk* const real_;
  const std::unique_ptr<env::FileSystem> files_;
  const std::weak_ptr<void> owner_;
};

}  // namespace jaco::record

#endif  // JACO_RECORD_TAPED_DISK_H_
