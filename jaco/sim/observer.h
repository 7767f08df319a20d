// The interface for observing a run line by line. An observer does not affect
// the run: the trace hash is the same with or without it.

#ifndef JACO_SIM_OBSERVER_H_
#define JACO_SIM_OBSERVER_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {

// One line of the trace. Each simulator event produces a line that describes
// it, followed by lines for what happened while it ran. All of these lines have
// the same `event` number.
struct TraceLine {
  uint64_t event = 0;
  Instant at;
  EventLabel label;
  // Identifies a frame from kSend until it arrives or is lost. 0 means no
  // frame.
  uint64_t frame = 0;
  absl::string_view text;
  // The client or object that the line is about, such as "client 3". Empty for
  // lines about servers.
  absl::string_view track = {};
};

// The protocol state of a server.
struct Standing {
  absl::string_view role;  // For example "leader". Must never be freed.
  uint64_t term = 0;
  uint64_t last = 0;     // Index of the last log entry.
  uint64_t durable = 0;  // Index of the last entry on disk.
  uint64_t commit = 0;
  uint64_t applied = 0;
  bool changing = false;  // A membership change is in progress.
  // The cluster members, for example "1 2 3". Empty unless an observer's
  // WantsLines() returns true.
  std::string members;
  // False if the server does not report `durable`, or any of the indexes.
  bool has_durable = true;
  bool has_log = true;
};

class Observer {
 public:
  virtual ~Observer() = default;

  // Returns true if the observer needs trace lines. Formatting them takes
  // several times as long as the run itself, and an observer that returns false
  // costs nothing.
  virtual bool WantsLines() const { return true; }
  virtual void OnLine(const TraceLine& line) = 0;
  // Called just before the kState line that describes the same state as text.
  virtual void OnStanding(NodeNumber /*node*/, const Standing& /*now*/) {}
};

}  // namespace jaco::sim

#endif  // JACO_SIM_OBSERVER_H_
