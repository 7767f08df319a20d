// The callers that wait for the results of committed commands.

#ifndef JACO_KV_SERVICE_APPLY_PENDING_WRITES_H_
#define JACO_KV_SERVICE_APPLY_PENDING_WRITES_H_

#include <cstddef>
#include <map>

#include "jaco/base/time.h"
#include "jaco/env/environment.h"
#include "jaco/kv/service/apply/one_shot_timer.h"
#include "jaco/kv/service/write_results.h"
#include "jaco/raft/types.h"

namespace jaco::server {

class PendingWrites {
 public:
  static constexpr Duration kTimeout = Seconds(10);

  explicit PendingWrites(const env::Environment& environment)
      : env_(environment), timer_(env_.loop) {}

  // Passes `done` the result of the command at `index`. The command is
  // committed, so the only error is kTimeout. Indexes must ascend.
  void Add(raft::LogIndex index, WriteDone done);
  // Delivers `results`, unless the caller has timed out.
  void Complete(WriteResults results);
  // Fails all writes, because the server leaves its cluster.
  void Reset();

  bool Contains(raft::LogIndex index) const { return writes_.contains(index); }
  size_t size() const { return writes_.size(); }

 private:
  struct Write {
    Instant deadline;
    WriteDone done;
  };

  void ArmTimer();
  void Expire();

  const env::Environment env_;
  std::map<raft::LogIndex, Write> writes_;
  OneShotTimer timer_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_APPLY_PENDING_WRITES_H_
