// The callers that wait for the results of committed commands.

#ifndef JACO_KV_SERVICE_APPLY_PENDING_WRITES_H_
#define JACO_KV_SERVICE_APPLY_PENDING_WRITES_H_

#include <cstddef>
#include <map>
#include <string>

#include "jaco/base/time.h"
#include "jaco/env/environment.h"
#include "jaco/kv/service/apply/one_shot_timer.h"
#include "jaco/raft/types.h"
#include "jaco/server/replica/forwarder.h"

namespace jaco::server {

class PendingWrites {
 public:
  static constexpr Duration kTimeout = Seconds(10);

  explicit PendingWrites(const env::Environment& environment)
      : env_(environment), timer_(env_.loop) {}

  // Passes `done` the result of the command at `index`. The command is
  // committed, so the only error is kTimeout. Indexes must ascend.
  void Add(raft::LogIndex index, ProposeDone done);
  // Delivers a serialized KeysReply, unless the caller has timed out.
  void Complete(raft::LogIndex index, std::string reply);
  // Fails all writes, because the server leaves its cluster.
  void Reset();

  bool Contains(raft::LogIndex index) const { return writes_.contains(index); }
  size_t size() const { return writes_.size(); }

 private:
  struct Write {
    Instant deadline;
    ProposeDone done;
  };

  void ArmTimer();
  void Expire();

  const env::Environment env_;
  std::map<raft::LogIndex, Write> writes_;
  OneShotTimer timer_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_APPLY_PENDING_WRITES_H_
