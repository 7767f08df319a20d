// Injects faults into a DrillSite at the moments at which the operator acts.
// Each fault ends by itself within seconds.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_SITE_FAULTS_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_SITE_FAULTS_H_

#include <cstdint>

#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/lifecycle/site.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::sim {

class SiteFaults {
 public:
  // `site` must outlive this object.
  explicit SiteFaults(DrillSite& site)
      : site_(site), owner_(site.queue().NewOwner()) {}

  // Allows up to three faults until the next call to `Heal`.
  void Arm(uint64_t draw);
  // Excludes I/O errors until the next call to `Arm`.
  void ExcludeIoErrors() { has_io_errors_ = false; }
  // May inject a fault into `server` or into another server of its group.
  void MaybeStrike(NodeNumber server);
  // Ends all faults. Crashed servers restart shortly afterwards.
  void Heal();

 private:
  void Strike(NodeNumber victim);
  void After(Duration delay, env::Task task);

  DrillSite& site_;
  const EventOwner owner_;
  Prng prng_{0};
  uint64_t remaining_ = 0;
  uint64_t one_in_ = 1;
  bool has_io_errors_ = true;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_SITE_FAULTS_H_
