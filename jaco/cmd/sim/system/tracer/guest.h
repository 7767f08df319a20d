// The programs of one node, from its start until it stops. Only one of their
// threads runs at a time, and only within an event of the simulator. At system
// calls, the node's random stream decides which thread continues.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_GUEST_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_GUEST_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/cmd/sim/system/tracer/disk_mirror.h"
#include "jaco/cmd/sim/system/tracer/file_identities.h"
#include "jaco/cmd/sim/system/tracer/guest_clock.h"
#include "jaco/cmd/sim/system/tracer/guest_thread.h"
#include "jaco/cmd/sim/system/tracer/sandbox.h"
#include "jaco/cmd/sim/system/tracer/virtual_file.h"
#include "jaco/sim/env/sim_computer.h"
#include "jaco/sim/process/sockets/ip_network.h"

namespace jaco::sim {

struct CallOutcome;

// A system call that has finished, or been passed to the kernel.
struct CallRecord {
  const GuestThread& thread;
  long number;
  uint64_t first_argument;
  std::optional<long> result;
  // Covers the place of the call in the program, its result and its data.
  uint64_t digest;
};

class GuestObserver {
 public:
  virtual ~GuestObserver() = default;

  virtual void OnCall(const CallRecord& call) = 0;
  // `stream` is 1 for stdout and 2 for stderr.
  virtual void OnOutput(int stream, absl::string_view bytes) = 0;
  // The thread's process is exiting, and its memory can still be read.
  virtual void OnExiting(const GuestThread& thread, bool is_first,
                         int status) = 0;
  // After the first process has exited, no thread runs any more.
  virtual void OnExit(const GuestProcess& process, bool is_first,
                      int status) = 0;
  // The simulator cannot run the program. No thread runs any more.
  virtual void OnFailure(absl::string_view invariant, std::string detail) = 0;
};

class Guest {
 public:
  // The references must outlive the guest.
  struct Context {
    SimComputer& computer;
    IpNetwork& network;
    GuestObserver& observer;
    uint64_t seed;  // Different for each start of each node.
    Duration wall_offset;
    bool strict_names;  // See DiskMirror.
  };

  static absl::StatusOr<std::unique_ptr<Guest>> Start(const GuestSpec& spec,
                                                      const Context& context);
  // Kills all processes.
  ~Guest();
  Guest(const Guest&) = delete;
  Guest& operator=(const Guest&) = delete;

  const Context& context() const { return context_; }
  int cpus() const { return cpus_; }
  env::EventLoop& loop() { return context_.computer.hardware().loop; }
  const Sandbox& sandbox() const { return *sandbox_; }
  GuestClock& clock() { return clock_; }
  DiskMirror& disk() { return disk_; }
  FileIdentities& identities() { return identities_; }
  VirtualFiles& virtual_files() { return virtual_files_; }
  Prng& entropy() { return entropy_; }

  // Both are ordered by the IDs that the programs see.
  using Threads = std::map<int, std::unique_ptr<GuestThread>>;
  using Processes = std::map<int, std::unique_ptr<GuestProcess>>;
  const Threads& threads() const { return threads_; }
  const Processes& processes() const { return processes_; }

  // The rest is for the handlers of system calls.

  // Takes over the stopped thread that `parent` has just created.
  GuestThread& AddThread(pid_t tid, const GuestThread& parent,
                         bool same_process);
  // Forgets a thread that has exited, and that is not the last of its process.
  void RemoveThread(GuestThread& thread);
  // Forgets the other threads of a process after an exec.
  void OnExec(GuestThread& thread);
  // Reaps a process that is exiting or was killed.
  void EndProcess(GuestProcess& process);

  void Wake(GuestThread& thread);
  // Wakes up to `count` threads that wait at a futex, and returns their number.
  int WakeFutex(const GuestProcess& process, WakeConditions::Futex futex,
                int count);
  uint64_t NextFutexOrder() { return ++futex_waits_; }
  // Call this after a signal may have been sent to the thread or process.
  void OnSignalSent(GuestThread& thread);
  void OnSignalSent(GuestProcess& process);
  // Lets another thread run after the current call.
  void Yield() { calls_left_ = 0; }
  // Stops the node's programs, and reports that they cannot be simulated.
  void Fail(absl::string_view invariant, const GuestThread& thread,
            absl::string_view what);

 private:
  Guest(std::unique_ptr<Sandbox> sandbox, const GuestSpec& spec,
        const Context& context);

  GuestThread& AddThread(pid_t tid, GuestProcess* process);
  void ReleaseVforkParent(GuestThread& child);
  void WakeSharedFutexes();
  void ReapThreads(GuestProcess& process);

  void ScheduleTurn();
  void RunTurn();
  void WakeReadyThreads();
  GuestThread* PickThread();
  // These return false if the thread cannot continue in this turn. It may then
  // have been destroyed.
  bool HandleCall(GuestThread& thread);
  bool RunToNextCall(GuestThread& thread);
  // Runs the thread until it stops, or until it is found to spin.
  TraceeStop RunUntilStop(GuestThread& thread, int signal);
  void OnFinalStop(GuestThread& thread);
  void Record(const GuestThread& thread, const CallOutcome& outcome);
  void Block(GuestThread& thread, std::optional<Instant> until);
  bool stopped() const;

  const Context context_;
  const int cpus_;
  const std::unique_ptr<Sandbox> sandbox_;
  GuestClock clock_;
  DiskMirror disk_;
  FileIdentities identities_;
  Prng entropy_;
  Prng schedule_;
  Processes processes_;
  Threads threads_;
  VirtualFiles virtual_files_;

  int first_process_ = 0;
  bool has_ended_ = false;
  bool has_turn_ = false;  // A turn is scheduled or running.
  int spins_found_ = 0;
  uint64_t calls_left_ = 0;
  uint64_t futex_waits_ = 0;
  std::vector<pollfd> polled_;  // Reused.
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_GUEST_H_
