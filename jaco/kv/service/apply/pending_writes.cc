#include "jaco/kv/service/apply/pending_writes.h"

#include <utility>
#include <vector>

#include "jaco/base/check.h"
#include "jaco/base/error.h"

namespace jaco::server {

void PendingWrites::Add(raft::LogIndex index, WriteDone done) {
  JACO_CHECK(!Contains(index));
  writes_[index] = {env_.clock->Now() + kTimeout, std::move(done)};
  ArmTimer();
}

void PendingWrites::Complete(WriteResults results) {
  auto write = writes_.extract(results.index);
  if (!write.empty()) write.mapped().done(std::move(results));
}

void PendingWrites::Reset() {
  for (auto& [index, write] : std::exchange(writes_, {})) {
    write.done(MakeError(ErrorCode::kTimeout,
                         "this server left the cluster before the result of "
                         "the write was known"));
  }
  timer_.Cancel();
}

void PendingWrites::ArmTimer() {
  if (timer_.armed() || writes_.empty()) return;
  timer_.Start(writes_.begin()->second.deadline - env_.clock->Now(),
               [this] { Expire(); });
}

void PendingWrites::Expire() {
  const Instant now = env_.clock->Now();
  std::vector<WriteDone> expired;
  while (!writes_.empty() && writes_.begin()->second.deadline <= now) {
    expired.push_back(std::move(writes_.begin()->second.done));
    writes_.erase(writes_.begin());
  }
  ArmTimer();
  for (WriteDone& done : expired) {
    done(MakeError(ErrorCode::kTimeout,
                   "the write is in the log, and will take effect"));
  }
}

}  // namespace jaco::server
