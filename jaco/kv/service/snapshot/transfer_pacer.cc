#include "jaco/kv/service/snapshot/transfer_pacer.h"

#include <algorithm>
#include <utility>

#include "jaco/base/rare.h"

namespace jaco::server {

// Looks at one entry at a time, which costs the writes nothing.
void TransferPacer::MeasureLatency(const Writes& writes, Instant now) {
  // A new leader may have removed the entry.
  if (writes.applied >= measured_ || writes.appended < measured_) {
    measured_ = writes.appended;
    measured_since_ = now;
  } else if (now - measured_since_ >= kSlowAfter) {
    slow_until_ = now + kRecoveredAfter;
  }
}

void TransferPacer::Send(size_t bytes, const Writes& writes, env::Task send) {
  const Instant now = clock_->Now();
  MeasureLatency(writes, now);
  const uint64_t new_bytes =
      writes.bytes - std::exchange(written_, writes.bytes);
  if (new_bytes > 0) busy_until_ = now + kIdleAfter;
  const Instant due = std::clamp(next_turn_, now, now + kDelayMax);
  credit_ = std::min(credit_ + new_bytes * kCreditPerWrittenByte, kCreditMax);
  const uint64_t exempt = std::min<uint64_t>(bytes, credit_);
  credit_ -= exempt;
  if (now < busy_until_ && now < slow_until_) {
    next_turn_ =
        due + Seconds(static_cast<int64_t>(bytes - exempt)) / kBytesPerSecond;
  }
  if (due > now) JACO_RARE("kv: a chunk waits for its turn");
  waiting_.push_back({due, std::move(send)});
  SendDue();
}

void TransferPacer::Flush() {
  timer_.Cancel();
  for (Chunk& chunk : std::exchange(waiting_, {})) chunk.send();
}

void TransferPacer::SendDue() {
  while (!waiting_.empty()) {
    const Duration wait = waiting_.front().due - clock_->Now();
    if (wait > Duration()) return timer_.Start(wait, [this] { SendDue(); });
    env::Task send = std::move(waiting_.front().send);
    waiting_.pop_front();
    send();
  }
}

}  // namespace jaco::server
