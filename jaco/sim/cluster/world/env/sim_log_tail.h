// The log that a simulated server shows at /v1/agent/monitor.

#ifndef JACO_SIM_CLUSTER_WORLD_ENV_SIM_LOG_TAIL_H_
#define JACO_SIM_CLUSTER_WORLD_ENV_SIM_LOG_TAIL_H_

#include <cstdint>

#include "absl/functional/any_invocable.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/env/event_loop.h"
#include "jaco/net/api/log_tail.h"

namespace jaco::sim::api {

// Real messages are built only for watched runs, so they must not affect a run.
// This log instead gains a predictable line at fixed intervals of the clock.
class SimLogTail final : public net::LogTail {
 public:
  // Both must outlive this object.
  SimLogTail(env::Clock* clock, env::EventLoop* loop)
      : clock_(clock), loop_(loop) {}

  // Returns the number of the newest line when the server's clock shows `now`.
  static uint64_t NewestAt(Instant now);
  // Lines with even numbers are warnings, and the others have the level info.
  static net::LogLine Line(uint64_t number);

  net::LogPage Read(const net::LogRequest& request) override;
  Watcher Watch(absl::AnyInvocable<void()> changed) override;

 private:
  env::Clock* const clock_;
  env::EventLoop* const loop_;
};

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_WORLD_ENV_SIM_LOG_TAIL_H_
