#ifndef JACO_AGENT_COPIER_FREEZER_H_
#define JACO_AGENT_COPIER_FREEZER_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "jaco/base/time.h"

namespace jaco::agent::copier {

// Freezes the processes of one task: with the cgroup freezer, or with SIGSTOP
// if the task has no cgroup.
class Freezer {
 public:
  explicit Freezer(uint64_t brand);

  // Returns true once the task is frozen or gone; call it until then. `elapsed`
  // is the time since the first call.
  bool Freeze(Duration elapsed);
  void Thaw() const;

 private:
  bool FreezeInCgroupV1(Duration elapsed);
  std::vector<pid_t> SignalAll(int number) const;

  uint64_t brand_;
  std::string v1_, v2_;
  Duration next_thaw_ = Milliseconds(100);
  std::vector<pid_t> pids_;
};

}  // namespace jaco::agent::copier

#endif  // JACO_AGENT_COPIER_FREEZER_H_
