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

// Limits the rate at which a server sends chunks of table files, so that they
// leave time for its clients' writes. Without writes there is no limit, because
// the cluster may be waiting for the receiver to complete its quorum.
class TransferPacer {
 public:
  static constexpr int64_t kBytesPerSecond = int64_t{128} << 20;
  // The limit ends this long after the last applied entry was noticed.
  static constexpr Duration kIdleAfter = Milliseconds(100);
  // No chunk waits longer, so that requests do not time out when many servers
  // catch up at once.
  static constexpr Duration kDelayMax = Milliseconds(100);

  explicit TransferPacer(const env::Environment& environment)
      : clock_(environment.clock), timer_(environment.loop) {}

  // Runs `send` when it is the turn of a chunk of `bytes`, which may be at
  // once. `applied` is the last log index that the local store has applied.
  void Send(size_t bytes, raft::LogIndex applied, env::Task send);
  // Sends all waiting chunks now.
  void Flush();

 private:
  struct Chunk {
    Instant due;
    env::Task send;
  };

  void SendDue();

  env::Clock* const clock_;
  raft::LogIndex applied_;
  Instant busy_until_;
  Instant next_turn_;
  std::deque<Chunk> waiting_;
  OneShotTimer timer_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_SNAPSHOT_TRANSFER_PACER_H_
