#include "jaco/regions/authority/condition_waits.h"

#include <utility>
#include <vector>

namespace jaco::regions {

ConditionWaits::~ConditionWaits() {
  loop_.Cancel(wake_timer_);
  for (const auto& [id, wait] : waits_) loop_.Cancel(wait.timer);
}

void ConditionWaits::Until(absl::AnyInvocable<bool()> condition, Duration limit,
                           absl::AnyInvocable<void()> done) {
  if (ended_ || limit == Duration() || waits_.size() == kWaitsMax ||
      condition())
    return done();
  const uint64_t id = ++last_id_;
  waits_[id] = {std::move(condition), std::move(done),
                loop_.After(limit, [this, id] { Finish(id); })};
}

void ConditionWaits::Wake() {
  if (waits_.empty() || wake_timer_ != 0) return;
  wake_timer_ = loop_.After(Duration(), [this] {
    wake_timer_ = 0;
    Check();
  });
}

void ConditionWaits::End() {
  ended_ = true;
  Check();
}

void ConditionWaits::Check() {
  std::vector<uint64_t> due;
  for (auto& [id, wait] : waits_) {
    if (ended_ || wait.condition()) due.push_back(id);
  }
  for (const uint64_t id : due) Finish(id);
}

void ConditionWaits::Finish(uint64_t id) {
  auto wait = waits_.extract(id);
  if (wait.empty()) return;
  loop_.Cancel(wait.mapped().timer);
  wait.mapped().done();
}

}  // namespace jaco::regions
