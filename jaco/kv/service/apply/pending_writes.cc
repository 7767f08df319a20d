#include "jaco/kv/service/apply/pending_writes.h"

#include <string>
#include <utility>
#include <vector>

#include "jaco/base/check.h"
#include "jaco/base/error.h"

namespace jaco::server {

void PendingWrites::Add(raft::LogIndex index, ProposeDone done) {
  JACO_CHECK(!Contains(index));
  writes_[index] = {env_.clock->Now() + kTimeout, std::move(done)};
  ArmTimer();
}

void PendingWrites::Complete(raft::LogIndex index, std::string reply) {
  auto write = writes_.extract(index);
  if (write.empty()) return;
  write.mapped().done(
      Applied{index, fsm::ApplyResult{.reply = std::move(reply)}});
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
  std::vector<ProposeDone> expired;
  while (!writes_.empty() && writes_.begin()->second.deadline <= now) {
    expired.push_back(std::move(writes_.begin()->second.done));
    writes_.erase(writes_.begin());
  }
  ArmTimer();
  for (ProposeDone& done : expired) {
    done(MakeError(ErrorCode::kTimeout,
                   "the write is in the log, and will take effect"));
  }
}

}  // namespace jaco::server
