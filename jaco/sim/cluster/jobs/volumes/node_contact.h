#ifndef JACO_SIM_CLUSTER_JOBS_VOLUMES_NODE_CONTACT_H_
#define JACO_SIM_CLUSTER_JOBS_VOLUMES_NODE_CONTACT_H_

#include <algorithm>
#include <deque>
#include <string>
#include <utility>

#include "jaco/base/time.h"

namespace jaco::sim {

// Tracks how recently a node has heard from the servers.
class NodeContact {
 public:
  // The time that a running agent has to stop a task or to create a directory.
  static constexpr Duration kTimeToObey = Seconds(1);

  // The response to a poll reflects everything that was committed at `sent`.
  void OnAnswered(const std::string& host_id, Instant sent, Instant now) {
    host_id_ = host_id;
    first_sent_ = std::min(first_sent_, sent);
    Advance(now);
    recent_.emplace_back(sent, now);
  }
  void OnAgentExit(Instant now) {
    Advance(now);
    recent_.clear();
  }
  void OnPowerLoss() { first_sent_ = Instant::Never(); }
  void OnIdentityLost() { host_id_.clear(); }

  // Returns true if the node may still act on the state from before `change`.
  // A node that has booted since then may not.
  bool MayNotKnow(Instant change, Instant now) {
    Advance(now);
    return first_sent_ <= change && obeyed_ <= change;
  }
  const std::string& host_id() const { return host_id_; }

 private:
  void Advance(Instant now) {
    while (!recent_.empty() && recent_.front().second + kTimeToObey <= now) {
      obeyed_ = recent_.front().first;
      recent_.pop_front();
    }
  }

  std::string host_id_;
  Instant first_sent_ = Instant::Never();
  Instant obeyed_;
  std::deque<std::pair<Instant, Instant>> recent_;  // Sent and answered.
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_VOLUMES_NODE_CONTACT_H_
