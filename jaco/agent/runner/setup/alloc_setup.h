// Prepares the volumes, disk, networks, uploads and artifacts of one
// allocation, and releases its networks.

#ifndef JACO_AGENT_RUNNER_SETUP_ALLOC_SETUP_H_
#define JACO_AGENT_RUNNER_SETUP_ALLOC_SETUP_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/agent/runner/runner_context.h"
#include "jaco/agent/runner/setup/disk_transfer.h"
#include "jaco/agent/runner/setup/upload_transfer.h"
#include "jaco/agent/runner/task_spec.h"

namespace jaco::agent {

// Every step can be repeated, so only the disk, the uploads and the artifacts
// are noted in the record. The other steps run again after an agent restart,
// which restores whatever a reboot has removed. Must be used on the event loop
// thread. Destroy it only when it is idle, or when the agent shuts down.
class AllocSetup {
 public:
  // Stands for all tasks in place of a task's position.
  static constexpr int kGroup = -1;

  class Listener {
   public:
    virtual ~Listener() = default;

    virtual void OnSetupEvent(int task, absl::string_view type,
                              absl::string_view message) = 0;
    // Reports a failed step. kInvalidArgument means that a retry cannot help.
    virtual void OnSetupFailed(int task, absl::string_view type,
                               const absl::Status& error) = 0;
    // Called from the event loop after each step. Only this method may call
    // back into the `AllocSetup`.
    virtual void OnSetupStep() = 0;
  };

  // All arguments must outlive this object. `record` must have its tasks.
  AllocSetup(const RunnerContext& context, AllocationRecord& record,
             Listener& listener);

  // Returns true if a step creates files in the allocation's directory.
  bool WritesFiles() const;
  TaskContext ContextOf(int task) const;

  // Returns true if the task has everything that it needs to start. Otherwise
  // begins the next step, unless one is in progress.
  bool Prepare(int task);
  // Returns true if Prepare should be called again when the view of the
  // mesh or of the volumes changes.
  bool awaits_view() const { return awaits_view_; }
  // Like Prepare, but for the sources of the task's templates only.
  bool ReadSources(int task);
  void ForgetSources(int task) { tasks_[task].sources.clear(); }
  TaskResources ResourcesOf(int task) const;
  const TemplateTexts& SourcesOf(int task) const {
    return tasks_[task].sources;
  }

  // Cancels the steps of a dead task, and releases its own network.
  void Release(int task);
  // Lets a dead task be prepared again.
  void Reset(int task);
  // Cancels the steps of the group, and releases all networks. No process may
  // be running. Call it after each step until IsIdle returns true.
  void ReleaseAll();
  // Returns true if no step is in progress and no network may exist.
  bool IsIdle() const { return !IsBusy() && !may_have_networks_; }

 private:
  // The progress of the group or of one task.
  struct Progress {
    bool busy = false;
    bool released = false;
    std::optional<TaskNetwork> network;
    TemplateTexts sources;
    std::unique_ptr<UploadTransfer> uploads;
  };

  const jobs::Assignment& assignment() const { return record_.assignment(); }
  Progress& ProgressOf(int task) {
    return task == kGroup ? group_ : tasks_[task];
  }
  NetworkId NetworkIdOf(int task) const;
  bool IsBusy() const;
  void Finish(int task, absl::string_view type, absl::string_view step,
              const absl::Status& status);
  void FailSoon(int task, absl::string_view type, const absl::Status& error);
  // These return true if the step is complete, and otherwise begin it.
  bool AwaitVolume(const jobs::VolumeBinding& binding);
  bool PrepareVolumes();
  bool PrepareDisk();
  bool PrepareMesh();
  bool PrepareNetwork(int task, std::optional<NetworkSpec> spec);
  bool PrepareUploads(int task);
  bool PrepareArtifacts(int task);

  const RunnerContext& context_;
  AllocationRecord& record_;
  Listener& listener_;
  Progress group_;
  std::vector<Progress> tasks_;
  std::vector<PreparedVolume> volumes_;
  std::unique_ptr<DiskTransfer> transfer_;
  bool may_have_networks_;
  bool awaits_view_ = false;
  std::string volume_wait_;  // The last reason that AwaitVolume reported.
};

// Returns true if every task of the allocation is dead.
bool AreAllDead(const AllocationRecord& record);

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_SETUP_ALLOC_SETUP_H_
