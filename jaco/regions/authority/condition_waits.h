// Callbacks that wait until a condition on the replicated state holds.

#ifndef JACO_JACO_REGIONS_AUTHORITY_CONDITION_WAITS_H_
#define JACO_JACO_REGIONS_AUTHORITY_CONDITION_WAITS_H_

#include <cstddef>
#include <cstdint>
#include <map>

#include "absl/functional/any_invocable.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"

namespace jaco::regions {

// Must be used on the event loop thread.
class ConditionWaits {
 public:
  // Further waits end at once.
  static constexpr size_t kWaitsMax = 4'096;

  // `loop` must outlive this object.
  explicit ConditionWaits(env::EventLoop* loop) : loop_(*loop) {}
  ~ConditionWaits();
  ConditionWaits(const ConditionWaits&) = delete;
  ConditionWaits& operator=(const ConditionWaits&) = delete;

  // Runs `done` when `condition` holds or after `limit`, perhaps before this
  // call returns.
  void Until(absl::AnyInvocable<bool()> condition, Duration limit,
             absl::AnyInvocable<void()> done);
  // Checks the conditions after the caller has returned to the event loop.
  void Wake();
  // Ends all waits, and later ones at once.
  void End();

 private:
  struct Wait {
    absl::AnyInvocable<bool()> condition;
    absl::AnyInvocable<void()> done;
    env::TimerId timer = 0;
  };

  void Check();
  void Finish(uint64_t id);

  env::EventLoop& loop_;
  std::map<uint64_t, Wait> waits_;
  uint64_t last_id_ = 0;
  env::TimerId wake_timer_ = 0;
  bool ended_ = false;
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_AUTHORITY_CONDITION_WAITS_H_
