// Checks that servers choose their election timeouts independently (§3.4).
// Servers with equal timeouts campaign at the same time and split the vote
// repeatedly.

#ifndef JACO_SIM_CLUSTER_WORLD_CHECKERS_RANDOM_TIMEOUTS_H_
#define JACO_SIM_CLUSTER_WORLD_CHECKERS_RANDOM_TIMEOUTS_H_

#include <map>

#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

class RandomTimeouts {
 public:
  // The maximum number of server starts that may have the same timeout.
  // Timeouts have nanosecond resolution, but a few may be equal by chance.
  static constexpr int kEqualMax = 3;

  // Records the first election timeout of a server that has started. The only
  // server of a cluster has no timeout and is ignored.
  void OnStart(Duration timeout, Findings& findings) {
    if (timeout <= Duration() || ++starts_[timeout] <= kEqualMax) return;
    findings.Report(
        "random_timeouts",
        absl::StrCat(kEqualMax + 1,
                     " server starts chose the same election timeout of ",
                     timeout.nanoseconds(), " ns"));
  }

 private:
  std::map<Duration, int> starts_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_CHECKERS_RANDOM_TIMEOUTS_H_
