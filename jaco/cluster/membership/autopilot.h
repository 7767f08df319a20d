// Keeps the members right while this server leads: judges them by what the
// consensus core knows of them, asks the voter policy who should vote, and
// changes the configuration accordingly. Also the way in and out for members.
//
// It judges at each tick, when this server becomes the leader, and when a
// change of members is through. What it knows of others' health begins anew
// with each leadership, so nothing moves right after a failover.

#ifndef JACO_CLUSTER_MEMBERSHIP_AUTOPILOT_H_
#define JACO_CLUSTER_MEMBERSHIP_AUTOPILOT_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/cluster/membership/removal_guard.h"
#include "jaco/cluster/membership/voter_policy.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/raft/raft.h"
#include "jaco/server/leader_task.h"
#include "jaco/server/node/node.h"
#include "jaco/server/service.h"

namespace jaco::server {

// A member as the leader sees it.
struct MemberHealth {
  raft::NodeId id;
  std::string name;  // its id in decimal when the state knows no such node
  bool voter = false;
  // In touch within LastContactThreshold and at most MaxTrailingLogs behind.
  bool healthy = false;
  Instant stable_since;  // since when `healthy` has been as it is
  Duration last_contact;
  // As `last_contact`, but only while this server was watching: time that it
  // slept through is nobody's silence.
  Duration silence;
  raft::LogIndex match;
  PolicyMember::Health health = PolicyMember::Health::kLive;
};

// Loop thread.
class Autopilot final : public Service {
 public:
  static constexpr absl::string_view kName = "autopilot";

  // Returns a serialized LeaderCall that succeeds only on a member whose key
  // store has all entries up to `upto`.
  using KeyProbe = std::string (*)(raft::LogIndex upto);

  // `node` outlives this.
  Autopilot(Node* node, KeyProbe key_probe, RemovalGuard guard);
  Autopilot(const Autopilot&) = delete;
  Autopilot& operator=(const Autopilot&) = delete;

  // All members, by id; empty unless this server leads.
  const std::vector<MemberHealth>& Judge();

  // Adds a member that does not vote, or changes its address. Errors: those of
  // Node::ChangeConfiguration.
  void AddNonvoter(raft::NodeId id, std::string address,
                   absl::AnyInvocable<void(absl::Status)> done);

  // Tries until `deadline` to give the nonvoter `id` the vote of another
  // member, so that it can lead. If this server is the only voter, that also
  // transfers leadership.
  void RequestVoter(raft::NodeId id, Instant deadline);

 private:
  struct Record {
    bool healthy = false;
    Instant stable_since;
  };

  bool Look();
  void Act();
  bool MarkReady();
  bool CleanUp();
  bool TakeIn();
  bool Bury();
  bool Leave();
  bool TakeOut(const fsm::Node& node);
  // Whether it is the only thing that is proposed now, and it is proposed.
  bool Decide(fsm::Command command);
  bool Resign(bool give_up);
  bool HasKeys(raft::NodeId heir, raft::LogIndex upto);
  bool IsLeaving(raft::NodeId id) const;
  bool IsLearner(const MemberHealth& member) const;
  bool PromoteVotingLearner();
  bool SwapInRequestedVoter();
  // Defined in autopilot_zones.cc.
  const fsm::Node& RowOf(raft::NodeId id) const;
  bool UsesZonesOrNonvoters() const;
  bool MustDelay(const std::vector<raft::NodeId>& chosen) const;
  void GiveUpVote();
  std::vector<raft::NodeId> VotersWithout(raft::NodeId id) const;
  bool HasMoved(const fsm::Node& node) const;
  bool IsTaken(const fsm::Node& node) const;
  bool IsReached(const fsm::Node& node) const;
  void Steer();
  void Watch(Instant now);
  MemberHealth JudgePeer(const raft::Progress& peer, Instant now);
  MemberHealth JudgeSelf(Instant now);
  std::vector<PolicyMember> PolicyMembers() const;
  // `voters` vote, the others do not, those of `removed` are gone.
  void Change(const std::vector<raft::NodeId>& voters,
              const std::vector<raft::NodeId>& removed);
  raft::Configuration Target(const std::vector<raft::NodeId>& voters,
                             const std::vector<raft::NodeId>& removed) const;
  std::vector<fsm::Command> Burials(
      const std::vector<raft::NodeId>& removed) const;
  static fsm::Command BurialOf(const fsm::Node& node);
  bool TransferLeadership(bool untried_only);
  const fsm::AutopilotConfig& config() const;
  // A member that has nothing else to say is heard of once a heartbeat.
  Duration contact_threshold() const;
  Duration settle_time() const;
  std::string NameOf(raft::NodeId id) const;
  std::string NamesOf(const std::vector<raft::NodeId>& ids) const;

  Node* const node_;
  const KeyProbe key_probe_;
  const RemovalGuard guard_;
  LeaderTask task_;
  Instant judged_;          // the last time ...
  Instant watching_since_;  // ... of an unbroken series
  std::map<raft::NodeId, Record> records_;
  std::vector<MemberHealth> health_;
  // Since when this leader tries to dispense with them.
  std::map<raft::NodeId, Instant> leaving_since_;
  // No new leadership transfer starts before this time.
  Instant transfer_deadline_;
  // The arguments of RequestVoter, and the log's last index at that time.
  struct VoterRequest {
    raft::NodeId id;
    Instant deadline;
    raft::LogIndex last;
  };
  std::optional<VoterRequest> voter_request_;
  // Until this time, a requested voter keeps its vote despite the zones.
  Instant requested_until_;
  // The next attempt of a leader that is an explicit nonvoter to step down.
  Instant next_step_down_;
  size_t step_downs_ = 0;
  bool changing_ = false;
  // This member has shown that it has the keys as of that entry.
  std::pair<raft::NodeId, raft::LogIndex> has_keys_;
  bool asks_for_keys_ = false;
};

}  // namespace jaco::server

#endif  // JACO_CLUSTER_MEMBERSHIP_AUTOPILOT_H_
