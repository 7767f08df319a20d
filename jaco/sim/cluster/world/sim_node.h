// One node of a world: a file system that survives, and an incarnation of the
// server, or none.

#ifndef JACO_SIM_CLUSTER_WORLD_SIM_NODE_H_
#define JACO_SIM_CLUSTER_WORLD_SIM_NODE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "jaco/app/server.h"
#include "jaco/base/time.h"
#include "jaco/raft/checking/invariants.h"
#include "jaco/server/node/founding.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/world/disk_damage.h"
#include "jaco/sim/cluster/world/env/sim_tls.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/env/sim_computer.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/sim/env/sim_network.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/trace.h"

namespace jaco::app {
class ServerApp;
}  // namespace jaco::app

namespace jaco::sim {

class EtcdPort;
class HttpPort;

// What the nodes of a world share; outlives them.
struct NodeContext {
  EventQueue& queue;
  Trace& trace;
  Fabric& fabric;
  Findings& findings;
  const SwarmOptions& options;
  const uint64_t seed;
  const server::Founding founding;
  // Where servers join by tokens: the present ids of nodes, and their way to
  // each other. Else ids are numbers.
  const std::function<raft::NodeId(NodeNumber)> id_of;
  server::JoinPeer* const join_peer;
  // How often a node was started.
  const std::function<uint64_t(NodeNumber)> starts_of;
  // Who is at an address now; kWorld: nobody.
  const std::function<NodeNumber(const std::string&)> node_at;
  // There they have certificates, too.
  SimTls& tls;
  // What the calendar shows beyond the world's time: for as long, nothing
  // happened anywhere.
  const Duration& skipped;
  // Is called for each error that a server logs.
  const std::function<void(NodeNumber, const std::string& line)> on_error;
};

// A node's name and address; its id is its number, unless it joins by a token.
server::InitialMember MemberOf(NodeNumber number);

class SimNode {
 public:
  SimNode(const NodeContext& context, NodeNumber number);
  ~SimNode();
  SimNode(const SimNode&) = delete;
  SimNode& operator=(const SimNode&) = delete;

  NodeNumber number() const { return number_; }
  bool up() const { return incarnation_ != nullptr; }
  // nullptr while it is down.
  server::Server* server() const;
  app::ServerApp* app() const;
  // Its port for clients of the keys. nullptr while it is down, and in worlds
  // without keys.
  EtcdPort* etcd() const;
  // Returns its HTTP API, or nullptr while it is down.
  HttpPort* http() const;
  // Where its host is reached now, as host:port; empty: nowhere.
  const std::string& address() const { return address_; }
  void SetAddress(std::string address);

  // The feature level of the installed build. Set it while the node is down.
  uint32_t feature_level() const { return feature_level_; }
  void SetFeatureLevel(uint32_t level) { feature_level_ = level; }

  // How often it was started.
  uint64_t starts() const { return computer_.starts(); }

  // It is down. A server that is in no cluster founds it, or waits to be added
  // if it is no founder: until somebody tells it to join, where tokens count.
  void Start();
  // It is up. Not from within the node's own events.
  void Stop(StopKind kind);

  // The server ends at the `operations`-th file operation from now on.
  void CutOffAt(uint64_t operations, StopKind kind) {
    computer_.CutOffAt(operations, kind);
  }
  // That operation fails; so may the server, and its next starts.
  void FailDiskAt(uint64_t operations, SimFileSystem::Fault fault) {
    computer_.FailDiskAt(operations, fault);
  }
  // The node was cut off in the midst of a job, or has to stop: whoever
  // runs the world calls Stop after the event.
  bool doomed() const;
  std::optional<StopKind> cut_off() const { return computer_.cut_off(); }

  // It is up. The disk is sound: no stall, no failure still to come.
  void HealDisk() { computer_.HealDisk(); }

  // From now on files take no more than `room` in addition, until MakeRoom. Up
  // or down; a restart is allowed to fail for that.
  void FillDisk(uint64_t room = 0) { computer_.FillDisk(room); }
  void MakeRoom() { computer_.MakeRoom(); }

  // Damages files of a server that is down and was a member; rows of the key
  // store only if others have them. False when there was nothing to damage.
  bool Damage(DamageKind kind, bool may_rot_keys, Prng prng);

  // Sectors of its files cannot be read any more; it is down, or with `in_use`
  // up. False when there was nothing to lose.
  bool LoseSectors(bool in_use, Prng prng);
  bool HasUnreadable() const { return !files_.Unreadable().empty(); }
  // Since it started something could not be read.
  bool hit_unreadable() const { return computer_.hit_unreadable(); }
  // It is down.
  void ReplaceUnreadable(bool remove);

  // It is down. Its disk is an empty one from now on, and it is nobody until it
  // joins anew.
  void Wipe();
  bool wiped() const { return wiped_; }

  void StallDisk(Duration length) { computer_.StallDisk(length); }
  void StallLane(env::Lane lane, Duration length) {
    computer_.StallLane(lane, length);
  }
  void JumpWall(Duration by) { computer_.JumpWall(by); }
  // It is up. Undoes all jumps.
  void SetWall() { computer_.ResetWall(); }
  // It is up. So much of the calendar is skipped.
  void SkipTime(Duration time);

  // As which server it runs, or did when it was last seen; kNoNode: none yet.
  raft::NodeId id() const { return id_; }
  void SetId(raft::NodeId id) {
    id_ = id;
    wiped_ = false;
  }
  // It is up, and is about to join, and to put away what it was before.
  void BeginJoin() { founded_ = false; }
  void EndJoin();

  // These require that the node is up.
  SimComputer::Hardware& hardware() { return computer_.hardware(); }
  // Keeps `part` until the server stops, and destroys it before the server.
  void Attach(std::shared_ptr<void> part);

  // That its disk holds.
  uint64_t files() const { return files_.CountFiles(); }
  // For whoever watches: its server works in the directory of that name there.
  SimFileSystem& disk() { return files_; }
  static constexpr char kDataDirectory[] = "/jaco";

  // As a leader, at this very moment.
  bool HoldsLease() const;
  // The clock of a node that is up, and what the world's shows when `delay` has
  // passed on it; not earlier.
  Instant Now() const;
  Instant WorldTimeAfter(Duration delay) const;

  // For whoever watches: the core as it was after the last event, nothing for a
  // server that was no member then.
  std::optional<raft::Observation>& last_seen() { return last_seen_; }

 private:
  struct Incarnation;

  void MakeDataDirectory();
  void OnStarted(const absl::Status& status);
  void Begin(server::Server& server);
  void OnFounded(const absl::Status& status);
  void OnFailed(const absl::Status& status);
  void Doom(absl::string_view what, const absl::Status& status,
            bool runs = false);

  const NodeContext& context_;
  const NodeNumber number_;
  SimComputer computer_;
  SimFileSystem& files_;
  bool founded_ = false;  // once, for ever
  bool failed_ = false;
  bool wiped_ = false;  // and not joined since
  std::string address_;
  uint32_t feature_level_;
  raft::NodeId id_;
  std::optional<raft::Observation> last_seen_;
  std::unique_ptr<Incarnation> incarnation_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_SIM_NODE_H_
