// A cluster of three voters and any number of learners in simulated time, for
// tests and benchmarks. Messages and writes take one tick. Server 1 is the
// leader.

#ifndef JACO_RAFT_CHECKING_LEARNER_CLUSTER_H_
#define JACO_RAFT_CHECKING_LEARNER_CLUSTER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/raft/raft.h"

namespace jaco::raft {

class LearnerCluster {
 public:
  static constexpr Duration kTick = Milliseconds(1);
  static constexpr uint64_t kFirstLearner = 4;
  // Called for each message that is sent. Returns true to deliver the message.
  using Filter = std::function<bool(NodeId from, const OutgoingMessage&)>;

  // Creates a cluster that has elected its leader and is idle.
  LearnerCluster(size_t learners, bool may_relay);

  Instant now() const { return now_; }
  Raft& At(uint64_t id) { return servers_[id - 1].raft; }
  void SetFilter(Filter filter) { filter_ = std::move(filter); }

  // One tick consists of TickLeader and TickOthers. Each write has 256 bytes.
  void TickLeader(int writes);
  void TickOthers();
  void Run(Duration time, int writes_per_tick = 0);

  // Returns the number of servers that lack more than `entries` committed
  // entries.
  size_t CountBehind(uint64_t entries) const;

 private:
  struct Letter {
    Instant sent;
    NodeId from;
    Message message;
  };
  struct Server {
    Raft raft;
    std::deque<Letter> inbox;
    std::optional<PersistId> writing;
    Instant deadline;
  };

  void Tick(Server& server);

  Instant now_;
  std::deque<Server> servers_;
  Filter filter_;
};

}  // namespace jaco::raft

#endif  // JACO_RAFT_CHECKING_LEARNER_CLUSTER_H_
