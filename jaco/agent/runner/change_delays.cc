#include "jaco/agent/runner/change_delays.h"

#include <algorithm>
#include <cstddef>

#include "jaco/base/rare.h"

namespace jaco::agent {
namespace {

constexpr size_t kRecentChangesMax = 32;
// A task may restart this often for the same change without a delay.
constexpr int64_t kUndampedRestarts = 2;
constexpr Duration kFirstDamping = Seconds(10);
constexpr Duration kDampingMax = Seconds(300);
// A task is not in a loop if it ran this much longer than other tasks wait.
constexpr Duration kLoopFreeUptime = Seconds(120);

}  // namespace

Instant ChangeWait::DueAt(const jobs::Template& one, uint64_t output,
                          Instant now) {
  if (!output_.has_value()) first_change_ = now;
  if (std::exchange(output_, output) != output) last_change_ = now;
  return std::min(last_change_ + Nanoseconds(one.wait_min_ns()),
                  first_change_ + Nanoseconds(std::max(one.wait_min_ns(),
                                                       one.wait_max_ns())));
}

Duration RestartDamper::DelayFor(const Change& change, Duration uptime,
                                 Prng& prng) {
  if (uptime > kLoopFreeUptime + longest_ * 2) *this = {};
  const int64_t excess =
      std::count(recent_.begin(), recent_.end(), change) - kUndampedRestarts;
  if (excess < 0) return {};
  JACO_RARE("agent: a repeated template restart is delayed");
  delayed_ = change;
  longest_ = kFirstDamping;
  for (int64_t i = 0; i < excess; ++i) {
    longest_ = std::min(longest_ * 2, kDampingMax);
  }
  return prng.Between(longest_ / 2, longest_);
}

bool RestartDamper::CancelUnless(const Change& change) {
  if (delayed_.value_or(change) == change) return false;
  delayed_.reset();
  return true;
}

void RestartDamper::OnRestart(const Change& change) {
  delayed_.reset();
  if (recent_.size() == kRecentChangesMax) recent_.pop_front();
  recent_.push_back(change);
}

}  // namespace jaco::agent
