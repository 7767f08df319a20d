// Corrupts the stores of running servers in simulations with the option
// `integrity`, and checks that scrubs and digest comparisons handle it.

#ifndef JACO_SIM_CLUSTER_KV_INTEGRITY_WORKLOAD_H_
#define JACO_SIM_CLUSTER_KV_INTEGRITY_WORKLOAD_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/kv/history/false_alarms.h"
#include "jaco/sim/cluster/world/cluster_workload.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::server {
class IntegrityMonitor;
}  // namespace jaco::server

namespace jaco::sim {

class KeyWorkload;

class IntegrityWorkload final : public ClusterWorkload {
 public:
  // Starts flipping bits. `world` and `keys` must outlive this object. `keys`
  // is null in a world without that workload.
  IntegrityWorkload(World& world, KeyWorkload* keys);
  ~IntegrityWorkload() override { Finish(); }
  IntegrityWorkload(const IntegrityWorkload&) = delete;
  IntegrityWorkload& operator=(const IntegrityWorkload&) = delete;

  // Checks for false alarms. Must be called after each event.
  void AfterEvent() override;
  // Stops flipping bits.
  void Finish() override { world_.queue().CancelAll(owner_); }
  bool AwaitRepair(Runner& runner) override;
  // Makes one member's keys differ. KeyDigests checks the result of the repair.
  bool InjectLateFaults(Runner& runner) override;

  // Flips a bit in a table file of `store`, "keys" or "state", if the node
  // could repair that store.
  void Corrupt(NodeNumber number, absl::string_view store, Prng& prng);

 private:
  struct KnownMonitor {
    uint64_t incarnation = 0;
    const server::IntegrityMonitor* monitor = nullptr;
  };

  // Restarts a random member of a healthy cluster with a key store that differs
  // from the others. Returns false if the other members would not be a
  // majority.
  bool DivergeOneMember();
  // Returns the corruption that a member still has or reports, or "" if all of
  // it has been repaired.
  std::string Unrepaired();
  // Returns the monitor of a node that is up. Looks it up once per start.
  const server::IntegrityMonitor& MonitorOf(NodeNumber number);
  // Returns false if a scrub may find faults that this workload did not cause.
  bool HasReliableDisk(NodeNumber number) const;
  void FlipBitLater();
  void FlipBit();
  std::vector<NodeNumber> Members();

  World& world_;
  KeyWorkload* const keys_;
  const EventOwner owner_;
  Prng prng_;
  FalseAlarms false_alarms_;
  PerNode<KnownMonitor> monitors_ = {};
  // Nodes whose disks a scheduled fault has corrupted.
  std::set<NodeNumber> ever_damaged_;
  NodeNumber diverged_ = kWorld;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_INTEGRITY_WORKLOAD_H_
