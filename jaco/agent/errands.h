// The errands of clients: logs, restarts and signals.

#ifndef JACO_AGENT_ERRANDS_H_
#define JACO_AGENT_ERRANDS_H_

#include <deque>

#include "absl/status/status.h"
#include "jaco/agent/roster.h"
#include "jaco/agent/uplink.h"

namespace jaco::agent {

// Each is tried once: its client gives up after some seconds. Loop thread.
class Errands {
 public:
  // All three outlive this.
  Errands(const Workshop& workshop, Roster* roster, Uplink* uplink)
      : workshop_(workshop), roster_(*roster), uplink_(*uplink) {}

  void Add(jobs::Errand errand);

 private:
  void RunNext();
  void Run(const jobs::Errand& errand);
  void ReadLog(const jobs::Errand& errand, const Runner& runner);
  void Answer(jobs::ErrandResult result, const absl::Status& status);

  const Workshop& workshop_;
  Roster& roster_;
  Uplink& uplink_;
  std::deque<jobs::Errand> waiting_;
  int under_way_ = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_ERRANDS_H_
