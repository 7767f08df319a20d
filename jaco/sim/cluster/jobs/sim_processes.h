// A simulation of a host's processes and their supervisors.

#ifndef JACO_SIM_CLUSTER_JOBS_SIM_PROCESSES_H_
#define JACO_SIM_CLUSTER_JOBS_SIM_PROCESSES_H_

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "jaco/agent/env/processes.h"
#include "jaco/base/prng.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::sim {

// How a process behaves if nothing stops it.
struct ProgramBehavior {
  bool starts = true;
  std::optional<Duration> exits_after;  // nullopt means that it runs forever.
  int exit_code = 0;
  // The time from the stop signal until the process exits.
  Duration obeys_after;
  int stop_signal = 0;       // If not 0, the process then dies of this signal.
  bool oom_killed = false;   // True if it exits by exceeding its memory limit.
  bool lacks_image = false;  // True if that is why it does not start.
};

// What the tasks of an allocation find in their directories.
struct AllocationFiles {
  std::string disk;  // The IDs of the allocations that have written to it.
  // The contents of downloaded files, by task and path.
  std::map<std::string, std::map<std::string, std::string>> artifacts = {};
};

// Observes all simulated processes and decides how programs behave.
class ProcessObserver {
 public:
  virtual ~ProcessObserver() = default;

  virtual ProgramBehavior OnStart(const agent::ProcessId& id,
                                  const agent::ProcessSpec& spec) = 0;
  virtual void OnStop(const agent::ProcessId& id) = 0;
  // Called when a process exits. Not called for a process that failed to start.
  virtual void OnEnd(const agent::ProcessId& id,
                     const agent::ProcessEnd& end) = 0;

  // The next three functions are called for running processes only. OnProbe
  // returns true if a health check of the process passes.
  virtual bool OnProbe(const agent::ProcessId& /*id*/) { return true; }
  virtual void OnWrite(const agent::ProcessId& /*id*/,
                       const agent::TaskFile& /*file*/) {}
  virtual void OnSignal(const agent::ProcessId& /*id*/) {}
  virtual std::string ProbeOutput(bool /*passed*/) { return ""; }
  virtual bool FailsWrite() { return false; }
  // Returns true if an operation on a network or on task storage fails.
  // `allocation` is the one that the failure may stop, or empty.
  virtual bool FailsSetup(const std::string& /*allocation*/) { return false; }
  // Called after OnStart if the process starts.
  virtual void OnFiles(const agent::ProcessId& /*id*/,
                       const AllocationFiles& /*files*/) {}
};

// The supervisors of one host. They survive agent restarts, and their files
// survive power loss. The host uses the simulation's true clock.
class Supervisors {
 public:
  // Both arguments must outlive this object.
  Supervisors(EventQueue& queue, ProcessObserver& witness)
      : queue_(queue), witness_(witness), owner_(queue.NewOwner()) {}
  ~Supervisors() { queue_.CancelAll(owner_); }
  Supervisors(const Supervisors&) = delete;
  Supervisors& operator=(const Supervisors&) = delete;

  // Connects the processes to the host's other resources.
  struct Hooks {
    absl::AnyInvocable<void(const agent::ProcessId&, const agent::ProcessSpec&)>
        started;
    absl::AnyInvocable<void(const std::string& allocation)> removed;
  };
  void set_hooks(Hooks hooks) { hooks_ = std::move(hooks); }
  // Returns true if the task has a process. An empty `task` means any task.
  bool IsRunning(const std::string& allocation, const std::string& task) const;
  // Returns the number of allocations that have files here.
  size_t allocations() const;

  // Kills all processes, as a power failure does.
  void LosePower();
  // Deletes all files. No process is left running.
  void Wipe();
  // Kills one random running process, if there is any. Also kills its
  // supervisor if `with_supervisor` is set.
  void KillOne(Prng& prng, bool with_supervisor);

  // Returns the line that the process writes to its standard output.
  static std::string LineOf(const agent::ProcessId& id);

 private:
  friend class SimProcesses;

  struct Process {
    std::optional<agent::ProcessEnd> end;
    Duration obeys_after;
    int stop_signal = 0;
    // How the process is stopped when its lease expires.
    agent::StopPolicy policy;
    std::optional<agent::ProcessEnd::Kind> stopping;
    EventId exit = 0;
    EventId lease = 0;
  };

  void Start(const agent::ProcessId& id, const agent::ProcessSpec& spec);
  void Stop(const agent::ProcessId& id, const agent::StopPolicy& policy,
            agent::ProcessEnd::Kind why);
  void Renew(const agent::ProcessId& id, Instant lease);
  void ExitAt(Instant when, const agent::ProcessId& id, agent::ProcessEnd end);
  void End(const agent::ProcessId& id, agent::ProcessEnd end);
  Process* FindRunning(const agent::ProcessId& id);

  EventQueue& queue_;
  ProcessObserver& witness_;
  const EventOwner owner_;
  std::map<agent::ProcessId, Process> processes_;
  Hooks hooks_;
  // Notifies the agent that a process has exited. Null while no agent runs.
  absl::AnyInvocable<void(const agent::ProcessId&)> on_end_;
};

// The env::Processes implementation for one run of an agent. Requests take some
// time, and pending requests are lost when the agent dies.
class SimProcesses final : public agent::Processes {
 public:
  // `supervisors` and `loop` must outlive this object.
  SimProcesses(Supervisors& supervisors, env::EventLoop& loop, Prng prng);
  ~SimProcesses() override { supervisors_.on_end_ = nullptr; }

  std::string DirectoryOf(absl::string_view allocation) const override;
  void Start(const agent::ProcessId& id, agent::ProcessSpec spec,
             Observer observer) override;
  void Attach(const agent::ProcessId& id, Observer observer) override;
  void Stop(const agent::ProcessId& id,
            const agent::StopPolicy& policy) override;
  void Signal(const agent::ProcessId& id, absl::string_view signal) override;
  void Write(const agent::ProcessId& id, std::vector<agent::TaskFile> files,
             absl::AnyInvocable<void(absl::Status)> done) override;
  void Ask(const agent::ProcessId& id, agent::Probe probe,
           absl::AnyInvocable<void(agent::ProbeResult)> done) override;
  void Renew(const agent::ProcessId& id, Instant lease) override;
  void ReadLog(
      absl::string_view allocation, absl::string_view task,
      agent::LogRange range,
      absl::AnyInvocable<void(absl::StatusOr<agent::LogPiece>)> done) override;
  void Remove(absl::string_view allocation,
              absl::AnyInvocable<void()> done) override;

 private:
  // Runs `task` after a short delay, and after all earlier requests.
  void Order(env::Task task);
  void Tell(const agent::ProcessId& id);

  Supervisors& supervisors_;
  env::EventLoop& loop_;
  Prng prng_;
  Instant last_order_;
  std::map<agent::ProcessId, Observer> observers_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_SIM_PROCESSES_H_
