// The clock that a node's programs read. It lies in a page that they share with
// the tracer, behind a vDSO of our own, so that most readings need no stop.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_GUEST_CLOCK_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_GUEST_CLOCK_H_

#include <cstddef>
#include <cstdint>
#include <ctime>

#include "jaco/base/time.h"
#include "jaco/cmd/sim/system/tracer/tracee.h"
#include "jaco/sim/env/sim_clock.h"

namespace jaco::sim {

// While a thread runs, the world's time stands still, and this clock runs ahead
// by a fixed amount for each reading and each system call.
class GuestClock {
 public:
  // Memory for the arguments of calls that the tracer makes in a program.
  struct Scratch {
    uint64_t address;  // In the program.
    char* bytes;       // The same memory in the tracer.
  };
  static constexpr size_t kScratchBytes = 2048;

  // `root` is the node's root directory. The wall clock is ahead of that of
  // `hardware` by `wall_offset`.
  GuestClock(int root, const SimClock& hardware, Duration wall_offset);
  ~GuestClock();
  GuestClock(const GuestClock&) = delete;
  GuestClock& operator=(const GuestClock&) = delete;

  // Maps the vDSO into a new program, and returns its address, or 0 on failure.
  // Requires Tracee::BeginInjection.
  static uint64_t MapInto(Tracee& tracee);
  Scratch ScratchOf(uint64_t vdso) const;

  Instant now() const { return Instant::FromNanoseconds(page_->monotonic); }
  // Returns what clock `id` shows. CPU clocks are not supported.
  Duration Read(clockid_t id) const;
  // Returns the delay for a timer of the node that is due at `time`.
  Duration TimeUntil(Instant time) const { return time - hardware_.Now(); }

  // Catches up with the world. Call this before a thread runs.
  void Update();
  // Charges a system call, and allows further readings without a stop.
  void Advance(Duration cost);

 private:
  // The code of the vDSO knows this layout.
  struct Page {
    int64_t monotonic;
    int64_t wall_offset;
    int64_t readings_left;
  };

  const SimClock& hardware_;
  const Duration wall_offset_;
  char* mapping_;
  Page* page_;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_GUEST_CLOCK_H_
