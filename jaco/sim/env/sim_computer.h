// A simulated computer. Its disk survives restarts. While it is on, it also
// provides the rest of a server's environment, except the network.

#ifndef JACO_SIM_ENV_SIM_COMPUTER_H_
#define JACO_SIM_ENV_SIM_COMPUTER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "jaco/base/logger.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/env/lying_file_system.h"
#include "jaco/sim/env/sim_clock.h"
#include "jaco/sim/env/sim_disk.h"
#include "jaco/sim/env/sim_entropy.h"
#include "jaco/sim/env/sim_event_loop.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {

// How a computer goes down.
enum class StopKind : uint8_t {
  kPowerLoss,  // Unsynced data is kept, lost or torn.
  kKill,       // Only the process dies, so all written data is kept.
};

// Returns a random StopKind. Power loss is twice as likely as a kill.
inline StopKind DrawStop(Prng& prng) {
  return prng.Chance(2, 3) ? StopKind::kPowerLoss : StopKind::kKill;
}
// The same, unless the options rule out power losses.
inline StopKind DrawStop(Prng& prng, const SwarmOptions& options) {
  const StopKind kind = DrawStop(prng);
  return options.power_loss ? kind : StopKind::kKill;
}

// Writes a server's log messages to the trace.
class TraceLogger final : public Logger {
 public:
  TraceLogger(Trace& trace, NodeNumber node) : trace_(trace), node_(node) {}

  // `observer` gets every error, whether or not the trace is watched.
  using ErrorObserver = std::function<void(const std::string& line)>;
  void SetErrorObserver(ErrorObserver observer) {
    on_error_ = std::move(observer);
  }

  bool Enabled(LogLevel level) const override {
    return trace_.watched() || level == LogLevel::kError;
  }
  void Write(LogLevel level, absl::string_view subsystem,
             absl::string_view message) override;

 private:
  Trace& trace_;
  const NodeNumber node_;
  ErrorObserver on_error_;
};

class SimComputer {
 public:
  // State shared by all computers of a world. It must outlive them.
  struct Site {
    EventQueue& queue;
    Trace& trace;
    const SwarmOptions& options;
    const uint64_t seed;
  };

  // The parts of a computer that exist only while it is on.
  struct Hardware {
    // `skipped` is how far the wall clock is ahead of simulated time.
    Hardware(const Site& site, NodeNumber node, uint64_t start,
             Duration skipped, SimFileSystem& files);

    SimClock clock;
    SimEventLoop loop;
    LyingFileSystem liar;
    SimDisk disk;
    SimEntropy entropy;
    TraceLogger logger;
  };

  SimComputer(const Site& site, NodeNumber number);

  NodeNumber number() const { return number_; }
  bool on() const { return hardware_ != nullptr; }
  // Returns the number of times that the computer was started.
  uint64_t starts() const { return starts_; }
  // Requires that the computer is on.
  Hardware& hardware() { return *hardware_; }
  const Hardware& hardware() const { return *hardware_; }
  SimFileSystem& files() { return files_; }
  const SimFileSystem& files() const { return files_; }
  // Adds every later file operation to the trace.
  void TraceFiles();

  // Turns the computer on. Requires that it is off.
  void Start(Duration skipped = Duration());
  // Makes the disk reject all further operations, including those of
  // destructors. Call CutOff, then destroy the users of the hardware, then call
  // `Stop`.
  void CutOff(StopKind kind);
  void Stop(StopKind kind);

  // Cuts the power or kills the process at the `operations`-th file operation
  // from now.
  void CutOffAt(uint64_t operations, StopKind kind);
  // Makes the `operations`-th file operation from now fail. The server is then
  // allowed to fail, including on later starts.
  void FailDiskAt(uint64_t operations, SimFileSystem::Fault fault);
  // Returns how the computer was cut off, or nullopt if it was not.
  std::optional<StopKind> cut_off() const {
    if (!files_.crashed()) return std::nullopt;
    return cut_off_by_;
  }
  // Limits the disk to `room` more bytes until MakeRoom is called. The computer
  // may be on or off. A restart is allowed to fail because of the full disk.
  void FillDisk(uint64_t room = 0);
  void MakeRoom();
  // Delays all disk jobs, or those of one lane, for `length`. Requires that the
  // computer is on.
  void StallDisk(Duration length);
  void StallLane(env::Lane lane, Duration length);
  // Ends disk stalls and cancels pending disk failures. Requires that the
  // computer is on.
  void HealDisk();
  // Returns true if a read has hit unreadable data since the last start.
  bool hit_unreadable() const {
    return files_.unreadable_hits() > unreadable_hits_;
  }

  // Returns true if a disk fault justifies a server stopping with `status`. If
  // `waits_for_space` is set, a full disk justifies it only when a sync failed.
  bool IsExplainedByDiskFault(const absl::Status& status,
                              bool waits_for_space) const;
  // The name that earlier releases used.
  bool IsDisksFault(const absl::Status& status, bool waits_for_space) const {
    return IsExplainedByDiskFault(status, waits_for_space);
  }

  // JumpWall moves the wall clock, and ResetWall undoes all jumps. Both require
  // that the computer is on.
  void JumpWall(Duration by);
  void ResetWall() { JumpWall(Duration() - jumped_); }

 private:
  const Site site_;
  const NodeNumber number_;
  SimFileSystem files_;
  uint64_t starts_ = 0;
  // The file operation numbers from which I/O errors and out-of-space errors
  // are attributed to injected faults. 0 means never.
  uint64_t io_error_at_ = 0;
  uint64_t no_space_at_ = 0;
  StopKind cut_off_by_ = StopKind::kPowerLoss;
  bool full_ = false;
  // True if the disk has been full since the last start.
  bool was_full_ = false;
  // The value of files_.unreadable_hits() at the last start.
  uint64_t unreadable_hits_ = 0;
  Duration jumped_;
  std::unique_ptr<Hardware> hardware_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_ENV_SIM_COMPUTER_H_
