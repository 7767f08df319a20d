// Tracks the cluster health that operators see: which members respond, which
// have a running clone, and how long there has been no leader. Clones and a
// missing leader are also logged.
//
// The leader's view is authoritative, and other servers fetch it once a second.
// Without a leader, a server reports its own contact with the members.

#ifndef JACO_CLUSTER_MEMBERSHIP_PEER_MONITOR_H_
#define JACO_CLUSTER_MEMBERSHIP_PEER_MONITOR_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/cluster/membership/autopilot.h"
#include "jaco/env/event_loop.h"
#include "jaco/raft/types.h"
#include "jaco/server/leader_call.pb.h"
#include "jaco/server/node/node.h"
#include "jaco/server/service.h"

namespace jaco::server {

// Must be used on the event loop thread.
class PeerMonitor final : public Service {
 public:
  static constexpr absl::string_view kName = "peer_monitor";

  static constexpr Duration kEvery = Seconds(1);
  // A member counts as down after this long without contact.
  static constexpr Duration kPatience = Seconds(3);
  // A missing leader is logged after kLeaderless, which is longer than an
  // election takes, and then again at growing intervals.
  static constexpr Duration kLeaderless = Seconds(5);
  static constexpr Duration kRepeatFirst = Seconds(60);
  static constexpr Duration kRepeatMax = Seconds(3600);

  // `node` and `autopilot` must outlive this object.
  PeerMonitor(Node* node, Autopilot* autopilot)
      : node_(node), autopilot_(autopilot) {}

  // Call once the server is running.
  void Start() override;

  // Returns how long `member` has not responded, or nullopt if it responds or
  // its state is not known yet.
  std::optional<Duration> DownFor(raft::NodeId member) const;
  // Returns a message such as "no leader for 12 s; n1 and n3 do not respond",
  // or an empty string.
  std::string Leaderless() const;
  // Returns a message for each member that has a running clone, or a message
  // about this server if it is the clone.
  std::vector<std::string> Conflicts() const;
  // Returns the message from `Conflicts` for `member`, or an empty string.
  std::string ConflictOf(raft::NodeId member) const;

 private:
  struct Contact {
    bool alive = false;
    Instant last;
  };

  void Review();
  void AskLeader();
  void Learn(const std::string& reply);
  std::optional<Duration> SilenceHere(raft::NodeId member, Instant now) const;
  std::string Describe(const CloneConflict& twins) const;
  bool IsMember() const;
  bool IsCopy() const;
  bool Leads() const;
  std::string Silent() const;
  void ReportLeaderless();
  void ReportConflicts();

  Node* const node_;
  Autopilot* const autopilot_;
  bool asking_ = false;
  Instant started_;
  // The leader's latest report on each member, and when it arrived.
  std::map<raft::NodeId, Contact> seen_;
  Instant seen_at_;
  // The start of the leaderless period that was logged last, and when to log it
  // again.
  std::optional<Instant> leaderless_;
  Instant repeat_at_;
  Duration repeat_;
  std::vector<std::string> conflicts_;  // already logged
};

}  // namespace jaco::server

#endif  // JACO_CLUSTER_MEMBERSHIP_PEER_MONITOR_H_
