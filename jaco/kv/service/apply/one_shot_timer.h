// A timer that is canceled when its owner is destroyed.

#ifndef JACO_KV_SERVICE_APPLY_ONE_SHOT_TIMER_H_
#define JACO_KV_SERVICE_APPLY_ONE_SHOT_TIMER_H_

#include <utility>

#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"

namespace jaco::server {

class OneShotTimer {
 public:
  explicit OneShotTimer(env::EventLoop* loop) : loop_(loop) {}
  ~OneShotTimer() { Cancel(); }
  OneShotTimer(const OneShotTimer&) = delete;
  OneShotTimer& operator=(const OneShotTimer&) = delete;

  // Runs `task` after `delay`, in place of any earlier task. The timer is no
  // longer armed when `task` runs.
  void Start(Duration delay, env::Task task) {
    Cancel();
    id_ = loop_->After(delay, [this, task = std::move(task)]() mutable {
      id_ = 0;
      task();
    });
  }
  void Cancel() { loop_->Cancel(std::exchange(id_, 0)); }
  bool armed() const { return id_ != 0; }

 private:
  env::EventLoop* const loop_;
  env::TimerId id_ = 0;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_APPLY_ONE_SHOT_TIMER_H_
