#ifndef JACO_AGENT_COPIES_STEP_RUNNER_H_
#define JACO_AGENT_COPIES_STEP_RUNNER_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/alloc_table.h"
#include "jaco/agent/runner/runner_context.h"
#include "jaco/jobs/model/volume.pb.h"

namespace jaco::agent {

// Runs each of the node's VolumeSteps once, and keeps its result while the
// servers ask for it. Must be used on the event loop thread.
class StepRunner {
 public:
  // The first two arguments must outlive this object. `finished` is called
  // from the event loop after a step has ended.
  StepRunner(const RunnerContext& context, const AllocTable& allocations,
             absl::AnyInvocable<void()> finished);
  ~StepRunner();

  StepRunner(const StepRunner&) = delete;
  StepRunner& operator=(const StepRunner&) = delete;

  // Starts the steps that are new, and cancels those that are not listed. A
  // backup waits for tasks with hooks, so repeat the call until IsEmpty.
  void SetSteps(const std::vector<const jobs::VolumeStep*>& steps);
  // Returns true if a running step reads or writes the directory.
  bool Uses(const std::string& directory) const;
  bool IsEmpty() const { return runs_.empty(); }
  // Adds the results, and with `with_progress` the progress of other steps.
  void AddTo(jobs::VolumeReport& report, bool with_progress) const;

 private:
  using Hooks = std::vector<std::pair<ProcessId, Probe>>;

  struct Run {
    jobs::VolumeStep step;
    Instant awaits_tasks_until;
    jobs::VolumeResult result = {};
    bool has_begun = false;
    bool is_copying = false;
    bool is_cancelled = false;
    bool owes_hooks = false;  // True until its post-backup actions have run.
  };

  // Calls `visit` with each allocation that may write to one of `directories`.
  template <typename Visit>
  void ForEachWriter(const std::vector<std::string>& directories,
                     Visit visit) const;
  // Returns a task with such an action that has yet to start, if any.
  std::string StartingTask(const Run& run, absl::string_view action) const;
  void Begin(Run& run);
  // Runs the post-backup actions that the previous agent has left undone.
  void FinishInterrupted(Run& run);
  void SetOwesHooks(Run& run, bool owes_hooks);
  Hooks HooksOf(const Run& run, absl::string_view action) const;
  void RunHooks(Run& run, absl::string_view action, Hooks hooks);
  void Copy(Run& run);

  const AgentDeps& outside_;
  const AllocTable& allocations_;
  absl::AnyInvocable<void()> finished_;
  std::map<std::string, Run> runs_;  // Keyed by the ID of the operation.
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_COPIES_STEP_RUNNER_H_
