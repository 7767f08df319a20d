// The files behind timerfd and signalfd.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_EVENT_FILES_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_EVENT_FILES_H_

#include <csignal>
#include <cstdint>
#include <ctime>
#include <optional>
#include <string>

#include "jaco/cmd/sim/system/tracer/calls/call.h"

namespace jaco::sim {

class EventFile : public VirtualFile {
 public:
  // Returns the next record for a read, or nullopt if there is none. `fd` is a
  // duplicate of the program's descriptor.
  virtual std::optional<std::string> Read(SystemCall& call, int fd) = 0;
};

class TimerFile final : public EventFile {
 public:
  TimerFile(Guest& guest, clockid_t clock);

  void Update() override;
  std::optional<std::string> Read(SystemCall& call, int fd) override;

  GuestTimer& timer() { return timer_; }
  uint64_t TakeExpirations(int fd);

 private:
  uint64_t expirations_ = 0;
  GuestTimer timer_;
};

// The kernel's signalfd cannot be used, because it shows the signals of the
// process that polls it.
class SignalFile final : public EventFile {
 public:
  // The file is readable if `process` has one of `signals`.
  SignalFile(Guest& guest, int process, uint64_t signals)
      : guest_(guest), process_(process), signals_(signals) {}

  void Update() override;
  bool WatchesSignals() const override { return true; }
  std::optional<std::string> Read(SystemCall& call, int fd) override;

  void SetSignals(uint64_t signals);

 private:
  Guest& guest_;
  const int process_;
  uint64_t signals_;
};

// Removes one of `signals` from those that are pending for the calling thread.
std::optional<siginfo_t> TakePendingSignal(SystemCall& call, uint64_t signals);

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_EVENT_FILES_H_
