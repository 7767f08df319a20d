// Replaces what stat reports differently in each run: devices, inodes and
// times.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_FILE_IDENTITIES_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_FILE_IDENTITIES_H_

#include <sys/stat.h>

#include <map>
#include <utility>

#include "jaco/base/time.h"
#include "jaco/cmd/sim/system/tracer/guest_clock.h"
#include "jaco/cmd/sim/system/tracer/sandbox.h"

namespace jaco::sim {

class FileIdentities {
 public:
  // The references must outlive this object.
  FileIdentities(const Sandbox& sandbox, const GuestClock& clock)
      : sandbox_(sandbox),
        clock_(clock),
        started_(clock.Read(CLOCK_REALTIME)) {}

  // Records that a file was modified now, or at `time` since the epoch. A file
  // that was not has the time of the node's start.
  void Touch(const struct stat& file) {
    Touch(file, clock_.Read(CLOCK_REALTIME));
  }
  void Touch(const struct stat& file, Duration time) {
    modified_[{file.st_dev, file.st_ino}] = time;
  }

  void Normalize(struct stat& file);

 private:
  using File = std::pair<dev_t, ino_t>;

  const Sandbox& sandbox_;
  const GuestClock& clock_;
  const Duration started_;
  std::map<File, Duration> modified_;
  // These are numbered in the order in which the programs see them.
  std::map<dev_t, dev_t> devices_;
  std::map<File, ino_t> inodes_;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_FILE_IDENTITIES_H_
