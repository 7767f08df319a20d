// An event loop and clock for tests. Time passes only when the test advances
// it.

#ifndef JACO_KV_SERVICE_TESTING_MANUAL_LOOP_H_
#define JACO_KV_SERVICE_TESTING_MANUAL_LOOP_H_

#include <algorithm>
#include <map>
#include <utility>

#include "absl/time/time.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/env/event_loop.h"

namespace jaco::server::testing {

class ManualLoop final : public env::EventLoop, public env::Clock {
 public:
  void Post(env::Task task) override { After(Duration(), std::move(task)); }

  env::TimerId After(Duration delay, env::Task task) override {
    const Instant when = now_ + std::max(delay, Duration());
    tasks_.emplace(std::pair(when, ++last_id_), std::move(task));
    return last_id_;
  }

  void Cancel(env::TimerId timer) override {
    const auto has_id = [&](const auto& task) {
      return task.first.second == timer;
    };
    const auto task = std::find_if(tasks_.begin(), tasks_.end(), has_id);
    if (task != tasks_.end()) tasks_.erase(task);
  }

  Instant Now() const override { return now_; }
  absl::Time WallNow() const override {
    return absl::FromUnixSeconds(1'700'000'000) +
           absl::Nanoseconds((now_ - Instant()).nanoseconds());
  }

  // Runs all tasks that are due, including due tasks that they post.
  void Run() { Advance(Duration()); }

  // Advances the clock by `duration`, running each task at its scheduled time.
  void Advance(Duration duration) {
    const Instant end = now_ + duration;
    while (!tasks_.empty() && tasks_.begin()->first.first <= end) {
      auto next = tasks_.extract(tasks_.begin());
      now_ = next.key().first;
      next.mapped()();
    }
    now_ = end;
  }

 private:
  Instant now_;
  env::TimerId last_id_ = 0;
  std::map<std::pair<Instant, env::TimerId>, env::Task> tasks_;
};

}  // namespace jaco::server::testing

#endif  // JACO_KV_SERVICE_TESTING_MANUAL_LOOP_H_
