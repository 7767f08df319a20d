// A cluster in a world of its own: nodes, links, one queue, one clock; and the
// checkers that look at a node after each of its events.

#ifndef JACO_SIM_CLUSTER_WORLD_WORLD_H_
#define JACO_SIM_CLUSTER_WORLD_WORLD_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/world/checkers/cluster_checkers.h"
#include "jaco/sim/cluster/world/checkers/join_history.h"
#include "jaco/sim/cluster/world/checkers/random_timeouts.h"
#include "jaco/sim/cluster/world/env/sim_join_peer.h"
#include "jaco/sim/cluster/world/sim_node.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/env/sim_network.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {

// A moment that a fault may wait for.
enum class Occasion {
  kSnapshot,     // a part of one leaves a node for another
  kVoteRequest,  // a candidate asks a voter that only a promise holds back
  kNewMembers,   // a leader's log has new members; the peer is that leader
  kRepair,       // a server started whose log was damaged; the peer is itself
  kHandOver,     // a leader tells a voter to take over
  // The peer has entries behind its leader's next snapshot, and does not know
  // that this is committed.
  kSnapshotDue,
};
inline constexpr size_t kOccasions = 6;

class World : SimJoinPeer::Place {
 public:
  // `trace` outlives the world.
  World(uint64_t seed, const SwarmOptions& options, Trace& trace);
  ~World() override;
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  // Runs the next event and looks at the node that it touched. False when there
  // is none.
  bool Step();

  // Node numbers go from 1 to servers().
  NodeNumber servers() const { return static_cast<NodeNumber>(nodes_.size()); }
  SimNode& node(NodeNumber number) { return *nodes_[number - 1]; }
  // Who leads in the highest term, of the nodes that are up; kWorld: nobody.
  NodeNumber Leader();

  // As which server a node runs, or did when it was last seen; and which node
  // runs as it, or did, or has asked to, kWorld: none. Where servers do not
  // join by tokens ids are numbers.
  raft::NodeId IdOf(NodeNumber number);
  NodeNumber NumberOf(raft::NodeId id) const;

  // A node that is up goes down, and comes up again after `down_for`.
  void Crash(NodeNumber number, StopKind kind, Duration down_for);
  // The same at its `operations`-th file operation from now on.
  void CrashInJob(NodeNumber number, uint64_t operations, StopKind kind,
                  Duration down_for);
  // The server ends, and the power fails at the `operations`-th file operation
  // of each of the next `times` starts.
  void CrashAgain(NodeNumber number, StopKind kind, uint64_t operations,
                  int times, Duration down_for);
  // As Crash, with damage to its files while it is down. Nothing happens when
  // it is damaged already, unless it is being repaired, or when half of the
  // first servers would be.
  void Damage(NodeNumber number, DamageKind kind, Duration down_for, Prng prng);
  // Sectors of its files cannot be read any more: noticed as it reads them,
  // unless `now`, when it goes down for that. It stops, and comes up after
  // `down_for` with what could be read. Limits are those of Damage.
  void LoseSectors(NodeNumber number, bool now, Duration down_for, Prng prng);
  // A member loses its disk, and comes up after `down_for` with an empty one:
  // damaged until it has joined anew. Where servers join by tokens. False for
  // one that is no member, or damaged already.
  bool Wipe(NodeNumber number, Duration down_for);
  // So much of the calendar passes while nothing happens to speak of: servers
  // of `off` that are up go down before, and come up `down_for` later. Ten
  // years are never over.
  void SkipTime(const std::set<NodeNumber>& off, Duration time,
                Duration down_for);
  // Those that are damaged and not known to be sound again.
  std::set<NodeNumber> Damaged() const;
  // Returns true for the minority of nodes whose keys may be corrupted. The
  // others always keep an intact copy.
  bool MayRotKeys(NodeNumber number) const {
    return !options_.walk && !options_.MembersChange() &&
           2 * int{number} < options_.servers;
  }
  // Takes the address of a node's host away, and with it all ways to others;
  // gives it another one, or the same again. False where it must not be: there
  // would be nobody who knows the other of two.
  bool TakeAddress(NodeNumber number);
  void GiveAddress(NodeNumber number, bool another);
  // Whether all members know where all are, for good.
  bool AllFound();
  void Pause(NodeNumber number);
  void Resume(NodeNumber number);
  // Whatever is down comes up, whatever is paused goes on, links are sound.
  void HealAll();
  // Only the delay of links remains.
  void CalmNetwork() { fabric_.Calm(); }

  // Called at each such moment with the node whose it is, and its peer.
  using OccasionObserver =
      absl::AnyInvocable<void(Occasion, NodeNumber at, NodeNumber peer)>;
  void SetOccasionObserver(OccasionObserver observer) {
    occasion_observer_ = std::move(observer);
  }
  // Called with every frame that a server sends.
  void SetFrameObserver(Fabric::SendObserver observer) {
    frame_observer_ = std::move(observer);
  }
  // Called after a node went down: its callbacks will not run.
  void SetDownObserver(absl::AnyInvocable<void(NodeNumber)> observer) {
    down_observer_ = std::move(observer);
  }

  EventQueue& queue() { return queue_; }
  Trace& trace() { return trace_; }
  Fabric& fabric() { return fabric_; }
  Findings& findings() { return findings_; }
  const SwarmOptions& options() const { return options_; }
  const ClusterCheckers& checkers() const { return checkers_; }
  const JoinHistory& joins() const { return joins_; }
  uint64_t seed() const { return seed_; }
  Instant now() const { return queue_.now(); }
  uint64_t crashes() const { return crashes_; }
  // Servers whose files were damaged, and that were repaired from others.
  uint64_t damages() const { return damages_; }
  uint64_t repairs() const { return repairs_; }
  // Members that lost their disk.
  uint64_t wipes() const { return wipes_; }
  // How often time was skipped.
  uint64_t skips() const { return skips_; }
  // How far that has put the calendar ahead of now().
  Duration skipped() const { return skipped_; }
  // Snapshots that followers took over from a leader.
  uint64_t installs() const { return installs_; }
  // How often a node was seen to hold one.
  uint64_t leases() const { return leases_; }

 private:
  // Of servers that join, to others.
  server::Server* ServerOf(NodeNumber node) override;
  uint64_t IncarnationOf(NodeNumber node) override;
  bool Reaches(NodeNumber from, NodeNumber to) override;
  void OnAsked(NodeNumber from, const std::string& join_token,
               uint64_t node_id) override;

  void Begin(const Event& event);
  void AfterEvent(SimNode& node);
  void OnUnreadable(SimNode& node);
  bool MayDamage(NodeNumber number) const;
  void Restart(NodeNumber number);
  // world_observation.cc.
  void Observe(SimNode& node);
  void TellOccasions(SimNode& node, const raft::Observation& now);
  void Check(SimNode& node, const NodeView& view);
  void Tell(Occasion occasion, NodeNumber at, NodeNumber peer) {
    if (occasion_observer_ != nullptr) occasion_observer_(occasion, at, peer);
  }
  bool Recognize(SimNode& node, raft::NodeId id);
  std::string DescribeMembers(raft::Configuration members) const;
  void CheckJoins(SimNode& node);
  void CheckError(NodeNumber number, const std::string& line);
  // world_promises.cc.
  void OnSend(NodeNumber from, NodeNumber to, absl::string_view frame);
  void OnSendSnapshot(NodeNumber from, absl::string_view frame);
  void NotePromise(NodeNumber from, NodeNumber to,
                   const raft::Message& message);
  bool OnlyPromisesSpeakAgainst(NodeNumber candidate, NodeNumber voter,
                                const raft::RequestVoteRequest& request);
  NodeNumber CountsOn(NodeNumber voter, raft::Term term);
  void CheckVoteKeepsPromise(NodeNumber voter, NodeNumber candidate,
                             raft::Term term);
  void CheckPromisesTo(const SimNode& leader);
  void CheckLeases(NodeNumber leader, raft::Term term);

  NodeNumber NodeAt(const std::string& address) const;
  bool Knows(NodeNumber number, NodeNumber other);
  void StopNode(SimNode& node, StopKind kind);
  void RestartAfter(NodeNumber number, Duration down_for);

  const uint64_t seed_;
  const SwarmOptions options_;
  Trace& trace_;
  EventQueue queue_;
  Fabric fabric_;
  Fabric::SendObserver frame_observer_;
  Findings findings_;
  SimJoinPeer join_peer_;
  SimTls tls_;
  Duration skipped_;  // of the calendar
  const NodeContext context_;
  std::vector<std::unique_ptr<SimNode>> nodes_;
  PerNode<Duration> down_for_ = {};  // of the next crash that comes by itself
  PerNode<EventId> restarts_ = {};
  // Crashes that are to follow the next starts.
  struct Relapse {
    int times = 0;
    uint64_t operations = 0;
  };
  PerNode<Relapse> relapses_ = {};
  ClusterCheckers checkers_;
  JoinHistory joins_;
  RandomTimeouts timeouts_;
  PerNode<raft::LogIndex> members_of_ = {};     // the last that were looked at
  std::map<raft::NodeId, NodeNumber> numbers_;  // of servers that join
  // Until when, by the world's time, one node may not vote for others than the
  // other, at most; and, by the leader's clock, what that makes of it.
  PerNode<PerNode<Instant>> promised_until_ = {};  // from, to
  PerNode<PerNode<Instant>> counted_until_ = {};   // leader, from
  absl::AnyInvocable<void(NodeNumber)> down_observer_;
  OccasionObserver occasion_observer_;
  PerNode<bool> damaged_ = {};        // and not known to be sound yet
  PerNode<bool> damage_unseen_ = {};  // and it has not been up since
  // How a server goes on of which something could not be read.
  struct Rescue {
    Duration down_for;
    bool remove = false;
  };
  PerNode<Rescue> rescues_ = {};
  PerNode<std::string> addresses_ = {};  // the last that it had
  uint64_t moves_ = 0;
  uint64_t crashes_ = 0;
  uint64_t damages_ = 0;
  uint64_t repairs_ = 0;
  uint64_t wipes_ = 0;
  uint64_t skips_ = 0;
  uint64_t installs_ = 0;
  uint64_t leases_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_WORLD_H_
