// Servers draw their election timeouts independently (§3.4). Those that draw
// alike stand at the same moments, and split the votes again and again.

#ifndef JACO_SIM_CHECKERS_RANDOM_TIMEOUTS_H_
#define JACO_SIM_CHECKERS_RANDOM_TIMEOUTS_H_

#include <map>

#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

class RandomTimeouts {
 public:
  // Timeouts are drawn to the nanosecond: two may be equal by chance.
  static constexpr int kEqualMax = 3;

  // A server has started, and waits for `timeout` before it stands. One that is
  // alone does not wait.
  void OnStart(Duration timeout, Findings& findings) {
    if (timeout <= Duration() || ++starts_[timeout] <= kEqualMax) return;
    findings.Report("random_timeouts",
                    absl::StrCat(kEqualMax + 1, " starts drew the timeout of ",
                                 timeout.nanoseconds(), " ns"));
  }

 private:
  std::map<Duration, int> starts_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CHECKERS_RANDOM_TIMEOUTS_H_
