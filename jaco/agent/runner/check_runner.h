// Runs the health checks of one allocation, and decides whether it is healthy.

#ifndef JACO_AGENT_RUNNER_CHECK_RUNNER_H_
#define JACO_AGENT_RUNNER_CHECK_RUNNER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>
#include <string>
#include <vector>

#include "jaco/agent/env/processes.h"
#include "jaco/agent/runner/alloc_state.h"
#include "jaco/agent/runner/setup/alloc_setup.h"
#include "jaco/agent/runner/task_runner.h"
#include "jaco/base/time.h"

namespace jaco::agent {

// The states of the checks are saved in the record, so that restarting the
// agent does not take services out of the catalog.
class CheckRunner {
 public:
  CheckRunner(AllocState& alloc, const AllocSetup& setup,
              std::deque<TaskRunner>& tasks)
      : alloc_(alloc), record_(alloc.record()), setup_(setup), tasks_(tasks) {}
  CheckRunner(const CheckRunner&) = delete;
  CheckRunner& operator=(const CheckRunner&) = delete;

  // Reads the assignment. Call this first, and after each update.
  void OnAssignment();
  // Continues from the stored states of the checks.
  void Restore();
  void OnTaskStarted(int task);
  void OnTaskExited(int task);

  // These do the work that is due, and return when to call them again. Checks
  // must not run in a stopping allocation.
  Instant StepChecks();
  Instant StepHealth(bool is_over);

  // Returns the names of the task's variables that checks use.
  std::set<std::string> VariablesOf(int task) const;
  void AddTo(jobs::Report& report) const;

 private:
  // The in-memory part of a check's state.
  struct Monitor {
    int service = 0;
    int check = 0;
    int task = -1;  // The index of the checked task, or -1 for the group.
    Instant due = {};
    Instant passing_since = {};
    // The time of the last failure that counted toward a restart.
    Instant counted_at = {};
    uint32_t failures = 0;
    // The number of consecutive results that contradict the status.
    uint32_t contrary = 0;
    uint64_t generation = 0;  // Incremented when a checked task exits.
    bool in_flight = false;
    bool has_passed = false;  // True if it has passed in this generation.
  };

  void ListChecks();
  const jobs::Check& CheckOf(const Monitor& monitor) const;
  bool Covers(const Monitor& monitor, int task) const;
  // Returns the time since which all checked tasks have been running, or
  // Instant::Never() if one is not running.
  Instant RunningSince(const Monitor& monitor) const;
  // Returns the task whose variables and sandbox the check uses.
  int TaskOf(const Monitor& monitor) const;
  bool LacksVariables(const Monitor& monitor) const;
  void RunProbe(size_t position);
  void OnResult(size_t position, const ProbeResult& result);
  void SetCheckState(size_t position, jobs::CheckStatus status,
                     const std::string& output);
  void CountFailure(Monitor& monitor);
  // Returns since when the tasks have been in their intended states, or
  // Instant::Never() if they are not.
  Instant SteadySince() const;
  // Like SteadySince, but the checks must be passing too.
  Instant PassingSince() const;

  AllocState& alloc_;
  AllocationRecord& record_;
  const AllocSetup& setup_;
  std::deque<TaskRunner>& tasks_;
  bool healthy_ = false;
  std::vector<Monitor> monitors_;  // In the same order as the record's checks.
  // The job version, when the runner received it, and whether the allocation
  // has missed its healthy deadline since.
  uint64_t version_ = 0;
  Instant version_since_;
  bool overdue_ = false;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_CHECK_RUNNER_H_
