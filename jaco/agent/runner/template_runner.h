// Keeps the templates and tokens of one task up to date.

#ifndef JACO_AGENT_RUNNER_TEMPLATE_RUNNER_H_
#define JACO_AGENT_RUNNER_TEMPLATE_RUNNER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/agent/runner/alloc_state.h"
#include "jaco/agent/runner/change_delays.h"
#include "jaco/agent/runner/setup/alloc_setup.h"
#include "jaco/agent/runner/spec/task_renderer.h"
#include "jaco/base/time.h"

namespace jaco::agent {

// The record stores what each process was given, so that restarting the agent
// neither repeats nor misses a change.
class TemplateRunner {
 public:
  // What the templates need from their task. See TaskRunner.
  class Task {
   public:
    virtual ~Task() = default;

    virtual bool has_process() const = 0;
    virtual bool is_restarting() const = 0;
    virtual Instant running_since() const = 0;
    virtual void RestartForTemplate() = 0;
  };

  // `index` is the task's position in its group.
  TemplateRunner(AllocState& alloc, AllocSetup& setup, int index, Task& task)
      : alloc_(alloc),
        setup_(setup),
        index_(index),
        record_(*alloc.record().mutable_tasks(index)),
        task_(task) {}
  TemplateRunner(const TemplateRunner&) = delete;
  TemplateRunner& operator=(const TemplateRunner&) = delete;

  // Prepares for rendering, with the secrets that the record has.
  void Open();
  // Drops the secrets and stops renewing them. The task must have no process.
  void Close();

  // See TaskRenderer::Render. Errors become task events, except for a permanent
  // error of a task without a process, which the caller must fail.
  absl::StatusOr<RenderedTask> Render(bool starts);
  static bool IsPermanent(const absl::Status& status);
  // Makes the next step render again.
  void Invalidate() { outdated_ = true; }
  // Applies the change modes to a running task. Returns when to call it again.
  Instant Step();

  // Records what a new process is given.
  void OnAttempt(const RenderedTask& rendered,
                 const std::set<std::string>& used_by_checks);
  void OnExit();
  void OnSourceFailed(const absl::Status& error);

  const jobs::InputNames& inputs() const { return inputs_; }
  // Returns the values of the record's `check_variables`. A restarted agent
  // lacks them until it has rendered the templates.
  const std::optional<jobs::Variables::Values>& check_variables() const {
    return check_variables_;
  }

 private:
  // The outputs that differ from what a running task has.
  struct Changes {
    std::vector<int> rewritten;  // Those that need no restart.
    bool needs_restart = false;
    int64_t signal_splay_ns = 0;
    int64_t restart_splay_ns = 0;
    RestartDamper::Change hashes;  // Of the outputs that restart the task.
  };

  void StoreSecrets();
  void KeepCheckVariables(const RenderedTask& rendered);
  void RecordError(const absl::Status& error);
  void ClearError();
  Changes ChangesOf(const std::vector<TaskOutput>& outputs);
  Duration DampingOf(const Changes& changes);
  void HandleChanges(bool rewrite_due, bool restart_due);
  Duration WaitForWave(Duration after) const;
  void Rewrite(const std::vector<TaskOutput>& outputs,
               const std::vector<int>& changed);
  void RunChangeScript(const jobs::ChangeScript& script);

  AllocState& alloc_;
  AllocSetup& setup_;
  const int index_;
  TaskRecord& record_;
  Task& task_;
  std::unique_ptr<TaskRenderer> renderer_;  // Null while closed.
  jobs::InputNames inputs_;
  std::optional<jobs::Variables::Values> check_variables_;
  bool outdated_ = true;
  bool writing_ = false;  // A write may outlast the process that it is for.
  // These are set once a template has changed and its splay has been chosen.
  std::optional<Instant> rewrite_at_;
  std::optional<Instant> restart_at_;
  // When to render again because a template's `wait` ends, or to retry.
  std::optional<Instant> render_at_;
  std::map<int, ChangeWait> waits_;  // By the position of the template.
  RestartDamper damper_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_TEMPLATE_RUNNER_H_
