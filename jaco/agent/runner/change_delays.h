// Delays that keep a task from following every change of its templates at once.

#ifndef JACO_AGENT_RUNNER_CHANGE_DELAYS_H_
#define JACO_AGENT_RUNNER_CHANGE_DELAYS_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::agent {

// Implements a template's `wait` block.
class ChangeWait {
 public:
  // Records that the template's output differs from the task's file and has the
  // hash `output`. Returns when the task should follow the change.
  Instant DueAt(const jobs::Template& one, uint64_t output, Instant now);

 private:
  std::optional<uint64_t> output_;
  Instant first_change_;
  Instant last_change_;
};

// Ends restart loops between tasks whose templates watch each other's services.
// In such a loop, a task keeps restarting for the same changes. The damper
// delays those by a growing random time, so that the other task returns before
// the delay ends and the restart is no longer needed.
class RestartDamper {
 public:
  // The hashes of a task's outputs before and after a change.
  using Change = std::pair<uint64_t, uint64_t>;

  // Returns how long to put off a restart for `change`. `uptime` is how long
  // the task has been running.
  Duration DelayFor(const Change& change, Duration uptime, Prng& prng);
  // Returns true, once, if the last delay was for a change other than `change`.
  bool CancelUnless(const Change& change);
  void OnRestart(const Change& change);

 private:
  std::deque<Change> recent_;
  std::optional<Change> delayed_;
  Duration longest_;  // The upper bound of the last delay.
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_CHANGE_DELAYS_H_
