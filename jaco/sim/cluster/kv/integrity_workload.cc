#include "jaco/sim/cluster/kv/integrity_workload.h"

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/ops/integrity/integrity_monitor.h"
#include "jaco/sim/cluster/kv/corruption.h"
#include "jaco/sim/cluster/kv/key_workload.h"
#include "jaco/sim/cluster/members/loss.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

using server::IntegrityMonitor;

// The average time between two flipped bits.
constexpr Duration kFlipPause = Seconds(3);
constexpr char kKeysDigest[] = "digest of keys";
// No client may use this lease, or replaying its revocation would remove it.
constexpr int kUnusedLease = 7654321;

std::string DataPath(absl::string_view store) {
  return absl::StrCat(SimNode::kDataDirectory, "/", store);
}

}  // namespace

IntegrityWorkload::IntegrityWorkload(World& world, KeyWorkload* keys)
    : world_(world),
      keys_(keys),
      owner_(world.queue().NewOwner()),
      prng_(MakeStream(world.seed(), Stream::kIntegrity, 1)) {
  FlipBitLater();
}

void IntegrityWorkload::FlipBitLater() {
  world_.queue().Schedule(world_.now() + prng_.Tail(kFlipPause), owner_,
                          {EventKind::kPhase}, [this] {
                            FlipBit();
                            FlipBitLater();
                          });
}

void IntegrityWorkload::FlipBit() {
  const auto number =
      static_cast<NodeNumber>(prng_.Between(1, world_.servers()));
  const absl::string_view store = prng_.Chance(2, 3) ? "keys" : "state";
  Corrupt(number, store, prng_);
}

void IntegrityWorkload::Corrupt(NodeNumber number, absl::string_view store,
                                Prng& prng) {
  // Corrupt only a store that can be repaired. The state store is rebuilt from
  // a snapshot, so no earlier fault may have corrupted the node's disk.
  const bool can_be_repaired =
      store == "keys"
          ? world_.MayRotKeys(number) && CanSpareKeys(world_, number)
          : !ever_damaged_.contains(number);
  SimNode& node = world_.node(number);
  if (!can_be_repaired || !node.up() || node.doomed()) return;
  const std::string path = FlipBitInTable(node.disk(), DataPath(store), prng);
  if (path.empty()) return;
  false_alarms_.OnCorrupted(number, store);
  world_.trace().Show({EventKind::kLog, number},
                      absl::StrCat("flipped a bit: ", path));
}

const IntegrityMonitor& IntegrityWorkload::MonitorOf(NodeNumber number) {
  const SimNode& node = world_.node(number);
  KnownMonitor& known = monitors_[number];
  if (known.incarnation != node.starts()) {
    known = {node.starts(), &node.server()->Get<IntegrityMonitor>()};
  }
  return *known.monitor;
}

bool IntegrityWorkload::HasReliableDisk(NodeNumber number) const {
  // A scrub also reports read errors, so its findings are not false alarms in a
  // run that injects disk errors.
  const bool disks_fail =
      world_.options()
          .faults[static_cast<size_t>(FaultKind::kDiskError)]
          .interval > Duration();
  return !disks_fail && !ever_damaged_.contains(number);
}

void IntegrityWorkload::AfterEvent() {
  ever_damaged_.merge(world_.Damaged());
  for (NodeNumber number = 1; number <= world_.servers(); ++number) {
    if (!world_.node(number).up()) continue;
    const IntegrityMonitor& monitor = MonitorOf(number);
    const auto check = [&](absl::string_view what, const auto& state) {
      false_alarms_.Check(number, what, state.finding, world_.findings());
    };
    check(kKeysDigest, monitor.keys_digest());
    check("digest of state", monitor.state_digest());
    for (const server::DataStore store : server::kDataStores) {
      if (!monitor.scrub(store).finding.empty() && HasReliableDisk(number)) {
        check(server::DirectoryOf(store), monitor.scrub(store));
      }
    }
  }
}

std::vector<NodeNumber> IntegrityWorkload::Members() {
  std::vector<NodeNumber> members;
  const NodeNumber leader = world_.Leader();
  if (leader == kWorld) return members;
  for (const raft::NodeId id :
       world_.node(leader).server()->raft()->configuration().Members()) {
    members.push_back(world_.NumberOf(id));
  }
  return members;
}

bool IntegrityWorkload::DivergeOneMember() {
  const std::vector<NodeNumber> members = Members();
  if (members.size() < 3) return false;
  // Members only compare digests once the cluster's feature level allows it.
  const server::Server& leader = *world_.node(world_.Leader()).server();
  if (!leader.state().Has(fsm::Feature::kDeployments)) return false;
  // Before the first write there are no replicated keys that could differ.
  if (leader.state().keys_since().value() == 0) return false;
  // A fresh download outvotes nobody, so the alarm would replace the repair.
  for (const NodeNumber one : members) {
    if (world_.node(one).server() != nullptr &&
        MonitorOf(one).has_copied_keys())
      return false;
  }
  const NodeNumber number = members[prng_.Below(members.size())];
  world_.Crash(number, StopKind::kPowerLoss, Milliseconds(100));
  if (!DivergeKeys(world_.node(number).disk(), DataPath("keys"),
                   Divergence::kExtraLease, kUnusedLease)) {
    return true;
  }
  diverged_ = number;
  world_.node(number).disk().NoteCorruption();
  false_alarms_.OnCorrupted(number, kKeysDigest);
  world_.trace().Show({EventKind::kLog, number}, "its keys diverge");
  return true;
}

std::string IntegrityWorkload::Unrepaired() {
  const std::vector<NodeNumber> members = Members();
  if (members.empty()) return "there is no leader";
  for (const NodeNumber number : members) {
    SimNode& node = world_.node(number);
    const auto on_node = [number](absl::string_view what) {
      return absl::StrCat("node ", number, ": ", what);
    };
    if (node.server() == nullptr) return on_node("it is down");
    const IntegrityMonitor& monitor = MonitorOf(number);
    if (!monitor.Findings().empty()) return on_node(monitor.Findings().front());
    if (number == diverged_ && monitor.keys_digest().findings == 0) {
      return on_node("it has not noticed that its keys differ");
    }
  }
  // Reading every table is expensive, so it comes last.
  for (const NodeNumber number : members) {
    SimNode& node = world_.node(number);
    for (const absl::string_view store : {"keys", "state"}) {
      // The key store is scrubbed only after its first write.
      if (store == "keys" && node.server()->state().keys_since().value() == 0)
        continue;
      const absl::Status intact = VerifyTables(node.disk(), DataPath(store));
      if (!intact.ok()) {
        return absl::StrCat("node ", number, ": ", store, "/ is corrupt");
      }
    }
  }
  return "";
}

bool IntegrityWorkload::AwaitRepair(Runner& runner) {
  return PollUntil(runner, world_, world_.options().liveness_time * 2,
                   Milliseconds(500), "corruption is repaired",
                   [this] { return Unrepaired(); });
}

bool IntegrityWorkload::InjectLateFaults(Runner& runner) {
  if (keys_ == nullptr) return true;
  keys_->StopSampling();
  if (!DivergeOneMember()) return true;
  return AwaitRepair(runner) &&
         keys_->Settle(runner, world_.now() + world_.options().liveness_time);
}

}  // namespace jaco::sim
