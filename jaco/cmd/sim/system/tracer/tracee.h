// One thread under ptrace. It is stopped whenever no method is running.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_TRACEE_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_TRACEE_H_

#include <sys/types.h>
#include <sys/user.h>

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>

#include "jaco/cmd/sim/system/tracer/watchdog.h"

namespace jaco::sim {

struct TraceeStop {
  enum class Reason : uint8_t {
    kCall,     // The seccomp filter has stopped a system call.
    kCallEnd,  // A system call has returned.
    kSignal,   // The thread is about to get signal `value`.
    kClone,    // It has created a thread or process, whose ID is `value`.
    kVfork,    // The same, and it waits for the child's exec or exit.
    kExec,
    kExit,         // It is exiting with the wait status `value`.
    kGone,         // It has exited with the wait status `value`.
    kStuck,        // The `Watchdog` has stopped it permanently.
    kInterrupted,  // It has been stopped between two instructions.
  };

  bool IsFinal() const {
    return reason == Reason::kExit || reason == Reason::kGone ||
           reason == Reason::kStuck;
  }

  Reason reason = Reason::kSignal;
  int value = 0;
};

// The options that `Tracee` needs from PTRACE_SETOPTIONS.
long TraceeOptions();

class Tracee {
 public:
  // Both IDs are those of the simulator's PID namespace.
  Tracee(pid_t tid, pid_t pid) : tid_(tid), pid_(pid) {}

  pid_t tid() const { return tid_; }
  const TraceeStop& stop() const { return stop_; }

  // These wait for the next stop. `Resume` delivers `signal` unless it is 0.
  const TraceeStop& Wait(Watchdog::Watch watch = Watchdog::Watch::kForStuck);
  const TraceeStop& Resume(int signal = 0,
                           Watchdog::Watch watch = Watchdog::Watch::kForStuck);
  // Runs one instruction.
  const TraceeStop& Step();
  // Also stops when the current system call returns.
  const TraceeStop& ResumeCall();
  // Like ResumeCall, for execve, which ends the other threads of the process
  // and gives this one the ID of the first.
  const TraceeStop& ResumeExec();
  // Lets a thread that is exiting or was killed finish.
  void Reap();
  // Returns true if the thread has been killed since its last stop.
  bool IsKilled() const;

  // The registers at the last kCall or kSignal stop.
  user_regs_struct& registers() { return registers_; }
  const user_regs_struct& registers() const { return registers_; }
  void LoadRegisters();
  void StoreRegisters() const;
  long number() const { return static_cast<long>(registers_.orig_rax); }
  uint64_t argument(int index) const;

  // Runs a system call instead of the pending one, and returns its result. May
  // be repeated. `Finish` or `Rewind` must follow.
  long Run(long number, std::initializer_list<uint64_t> arguments);
  long RunPending();
  // Makes the pending call return `result` when the thread resumes.
  void Finish(long result);
  // After `Run`, makes the call pending again.
  void Rewind();
  // Makes it possible to `Run` calls at the start of a new program.
  // EndInjection restores the thread.
  void BeginInjection();
  void EndInjection();

  // These return the number of bytes that were accessible.
  size_t Read(uint64_t address, void* out, size_t size) const;
  size_t Write(uint64_t address, const void* bytes, size_t size) const;
  // Changes one byte, even in read-only memory.
  void PatchByte(uint64_t address, uint8_t value) const;
  // Returns the string at `address`, which is empty if it is inaccessible.
  std::string ReadString(uint64_t address) const;

 private:
  const TraceeStop& Decode(int status);
  long FinishRunning();

  pid_t tid_;
  const pid_t pid_;
  TraceeStop stop_;
  user_regs_struct registers_{};
  long replaced_code_ = 0;  // See BeginInjection.
  // True if the watchdog's SIGSTOP came too late, and is still pending.
  bool has_stray_stop_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_TRACEE_H_
