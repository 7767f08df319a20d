// The simulated twin of env::Reactor.

#ifndef JACO_SIM_CLUSTER_WORLD_ENV_SIM_REACTOR_H_
#define JACO_SIM_CLUSTER_WORLD_ENV_SIM_REACTOR_H_

#include <memory>
#include <utility>

#include "absl/time/time.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/env/event_loop.h"
#include "jaco/env/reactor.h"

namespace jaco::sim {

class SimReactor final : public env::Reactor {
 public:
  // `loop` and `clock` must outlive the reactor and its timers.
  SimReactor(env::EventLoop& loop, const env::Clock& clock)
      : loop_(loop), clock_(clock) {}

  std::unique_ptr<env::Timer> NewTimer() override {
    return std::make_unique<LoopTimer>(loop_);
  }
  void Post(env::Task task) override { loop_.Post(std::move(task)); }
  Instant Now() const override { return clock_.Now(); }
  absl::Time WallNow() const override { return clock_.WallNow(); }

 private:
  class LoopTimer final : public env::Timer {
   public:
    explicit LoopTimer(env::EventLoop& loop) : loop_(loop) {}
    ~LoopTimer() override { loop_.Cancel(id_); }

    void Set(Duration delay, env::Task task) override {
      loop_.Cancel(std::exchange(id_, loop_.After(delay, std::move(task))));
    }
    void Cancel() override { loop_.Cancel(std::exchange(id_, 0)); }

   private:
    env::EventLoop& loop_;
    env::TimerId id_ = 0;
  };

  env::EventLoop& loop_;
  const env::Clock& clock_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_ENV_SIM_REACTOR_H_
