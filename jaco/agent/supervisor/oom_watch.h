// Tells a supervisor when to look for OOM kills, so that it can sleep while the
// kernel reports nothing.

#ifndef JACO_AGENT_SUPERVISOR_OOM_WATCH_H_
#define JACO_AGENT_SUPERVISOR_OOM_WATCH_H_

#include <poll.h>

#include <string>

#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

class OomWatch {
 public:
  // `path` is a cgroup's memory.events or memory.oom_control. If the kernel
  // cannot send notifications, a look is due every second.
  void Start(const std::string& path, Instant now);

  // Returns what to poll. Call OnNotified if it is ready.
  pollfd Entry() const;
  void OnNotified(Instant now);

  Instant next_look() const { return next_look_; }
  // Returns true if a look is due, and then schedules the next one.
  bool TakeLook(Instant now);

 private:
  env::Descriptor events_;
  bool is_eventfd_ = false;
  bool notified_ = false;
  Duration pause_;
  Instant next_look_ = Instant::Never();
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_OOM_WATCH_H_
