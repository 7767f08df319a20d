#ifndef JACO_KV_SERVICE_SNAPSHOT_TRANSFER_PACER_H_
#define JACO_KV_SERVICE_SNAPSHOT_TRANSFER_PACER_H_

#include <cstddef>
#include <cstdint>
#include <deque>

#include "jaco/base/time.h"
#include "jaco/env/environment.h"
#include "jaco/env/event_loop.h"
#include "jaco/kv/service/apply/one_shot_timer.h"
#include "jaco/raft/types.h"

namespace jaco::server {

// Limits the rate at which a server sends chunks of table files while its
// clients' writes are slow. Without writes there is no limit, because the
// cluster may be waiting for the receiver to complete its quorum.
class TransferPacer {
 public:
  // Also leaves room for the log on a link of 1 Gbit/s.
  static constexpr int64_t kBytesPerSecond = int64_t{96} << 20;
  // The rate rises by this multiple of the rate of writes, because a transfer
  // starts over if the log grows faster than it sends.
  static constexpr uint64_t kCreditPerWrittenByte = 4;
  // Limits the burst after a large write, and at the start of a transfer.
  static constexpr uint64_t kCreditMax = uint64_t{16} << 20;
  // A write is slow if it stays in the log for this long before it is applied.
  static constexpr Duration kSlowAfter = Milliseconds(20);
  // The limit ends this long after the last slow write,
  static constexpr Duration kRecoveredAfter = Milliseconds(250);
  // or this long after the last write was noticed.
  static constexpr Duration kIdleAfter = Milliseconds(100);
  // No chunk waits longer, so that requests do not time out when many servers
  // catch up at once.
  static constexpr Duration kDelayMax = Milliseconds(100);

  struct Writes {
    uint64_t bytes = 0;  // The total size of all committed writes so far.
    raft::LogIndex appended;
    raft::LogIndex applied;
  };

  explicit TransferPacer(const env::Environment& environment)
      : clock_(environment.clock), timer_(environment.loop) {}

  // Runs `send` when it is the turn of a chunk of `bytes`, which may be at
  // once.
  void Send(size_t bytes, const Writes& writes, env::Task send);
  // Sends all waiting chunks now.
  void Flush();

 private:
  struct Chunk {
    Instant due;
    env::Task send;
  };

  void MeasureLatency(const Writes& writes, Instant now);
  void SendDue();

  env::Clock* const clock_;
  uint64_t written_ = 0;
  uint64_t credit_ = 0;  // Bytes that do not count against the limit.
  Instant busy_until_;
  Instant slow_until_;
  // The entry whose latency is being measured, and when it was first seen.
  raft::LogIndex measured_;
  Instant measured_since_;
  Instant next_turn_;
  std::deque<Chunk> waiting_;
  OneShotTimer timer_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_SNAPSHOT_TRANSFER_PACER_H_
