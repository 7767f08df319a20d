// A workload that an option adds to a world. Its clients start when it is
// constructed.

#ifndef JACO_SIM_WORKLOAD_EXTRA_WORKLOAD_H_
#define JACO_SIM_WORKLOAD_EXTRA_WORKLOAD_H_

#include "jaco/sim/runner.h"

namespace jaco::sim {

class ExtraWorkload {
 public:
  virtual ~ExtraWorkload() = default;

  virtual void AfterEvent() {}
  // Called when the faults end. Clients start no further operations.
  virtual void Finish() {}
  // Called once, when all servers are back and before the other workloads make
  // their final checks. Returns false if the run must end.
  virtual bool Recover(Runner& /*runner*/) { return true; }
};

}  // namespace jaco::sim

#endif  // JACO_SIM_WORKLOAD_EXTRA_WORKLOAD_H_
