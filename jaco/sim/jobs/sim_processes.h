// The simulated twin of a host's processes and their supervisors.

#ifndef JACO_SIM_JOBS_SIM_PROCESSES_H_
#define JACO_SIM_JOBS_SIM_PROCESSES_H_

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "jaco/base/prng.h"
#include "jaco/env/processes.h"
#include "jaco/sim/event_queue.h"

namespace jaco::sim {

// The course of one process, unless somebody ends it.
struct Conduct {
  bool starts = true;
  std::optional<Duration> exits_after;  // nullopt: it runs for ever
  int exit_code = 0;
  // From the signal that asks it to stop to its end, with 0.
  Duration obeys_after;
};

// The world's eye on all processes, which also decides what programs do.
class ProcessWitness {
 public:
  virtual ~ProcessWitness() = default;

  virtual Conduct OnStart(const env::ProcessId& id,
                          const env::ProcessSpec& spec) = 0;
  virtual void OnStop(const env::ProcessId& id) = 0;
  // This is not said of one that did not start.
  virtual void OnEnd(const env::ProcessId& id, const env::ProcessEnd& end) = 0;

  // These three are about a process that runs. The first says whether a check
  // of it passes.
  virtual bool OnProbe(const env::ProcessId& /*id*/) { return true; }
  virtual void OnWrite(const env::ProcessId& /*id*/,
                       const env::TaskFile& /*file*/) {}
  virtual void OnSignal(const env::ProcessId& /*id*/) {}
};

// The supervisors of one host: they outlive agents, and their files outlive
// the host's power. The host's clock is the world's.
class Supervisors {
 public:
  // Both outlive this.
  Supervisors(EventQueue& queue, ProcessWitness& witness)
      : queue_(queue), witness_(witness), owner_(queue.NewOwner()) {}
  ~Supervisors() { queue_.CancelAll(owner_); }
  Supervisors(const Supervisors&) = delete;
  Supervisors& operator=(const Supervisors&) = delete;

  // All processes vanish.
  void LosePower();
  // All files are lost; no process runs.
  void Wipe();
  // One process that runs, if there is any, is killed: alone, or with its
  // supervisor.
  void KillOne(Prng& prng, bool with_supervisor);

  // The line that each process writes to its standard output.
  static std::string LineOf(const env::ProcessId& id);

 private:
  friend class SimProcesses;

  struct Process {
    std::optional<env::ProcessEnd> end;
    Duration obeys_after;
    env::StopPolicy policy;  // for the end of the lease
    std::optional<env::ProcessEnd::Kind> stopping;
    EventId exit = 0;
    EventId lease = 0;
  };

  void Start(const env::ProcessId& id, const env::ProcessSpec& spec);
  void Stop(const env::ProcessId& id, const env::StopPolicy& policy,
            env::ProcessEnd::Kind why);
  void Renew(const env::ProcessId& id, Instant lease);
  void ExitAt(Instant when, const env::ProcessId& id, env::ProcessEnd end);
  void End(const env::ProcessId& id, env::ProcessEnd end);
  Process* FindRunning(const env::ProcessId& id);

  EventQueue& queue_;
  ProcessWitness& witness_;
  const EventOwner owner_;
  std::map<env::ProcessId, Process> processes_;
  // The agent's ear for ends; null while there is no agent.
  absl::AnyInvocable<void(const env::ProcessId&)> on_end_;
};

// The access of one agent's life. Orders take some time, and die with it.
class SimProcesses final : public env::Processes {
 public:
  // `supervisors` and `loop` outlive this.
  SimProcesses(Supervisors& supervisors, env::EventLoop& loop, Prng prng);
  ~SimProcesses() override { supervisors_.on_end_ = nullptr; }

  std::string DirectoryOf(absl::string_view allocation) const override;
  void Start(const env::ProcessId& id, env::ProcessSpec spec,
             Observer observer) override;
  void Attach(const env::ProcessId& id, Observer observer) override;
  void Stop(const env::ProcessId& id, const env::StopPolicy& policy) override;
  void Signal(const env::ProcessId& id, absl::string_view signal) override;
  void Write(const env::ProcessId& id, std::vector<env::TaskFile> files,
             absl::AnyInvocable<void(absl::Status)> done) override;
  void Ask(const env::ProcessId& id, env::Probe probe,
           absl::AnyInvocable<void(env::ProbeResult)> done) override;
  void Renew(const env::ProcessId& id, Instant lease) override;
  void ReadLog(
      absl::string_view allocation, absl::string_view task, env::LogRange range,
      absl::AnyInvocable<void(absl::StatusOr<env::LogPiece>)> done) override;
  void Remove(absl::string_view allocation,
              absl::AnyInvocable<void()> done) override;

 private:
  // Runs `task` soon, after all that was ordered before.
  void Order(env::Task task);
  void Tell(const env::ProcessId& id);

  Supervisors& supervisors_;
  env::EventLoop& loop_;
  Prng prng_;
  Instant last_order_;
  std::map<env::ProcessId, Observer> observers_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_JOBS_SIM_PROCESSES_H_
