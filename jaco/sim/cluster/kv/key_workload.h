// Owns all simulated key store clients of a `World`, and their checkers.

#ifndef JACO_SIM_CLUSTER_KV_KEY_WORKLOAD_H_
#define JACO_SIM_CLUSTER_KV_KEY_WORKLOAD_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/kv/history/key_digests.h"
#include "jaco/sim/cluster/kv/history/key_history.h"
#include "jaco/sim/cluster/kv/history/lease_history.h"
#include "jaco/sim/cluster/kv/key_auditor.h"
#include "jaco/sim/cluster/kv/key_clients.h"
#include "jaco/sim/cluster/kv/key_lockers.h"
#include "jaco/sim/cluster/kv/key_sessions.h"
#include "jaco/sim/cluster/kv/key_watchers.h"
#include "jaco/sim/cluster/world/cluster_workload.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::sim {

namespace key_api {
class EtcdWorkload;
}  // namespace key_api

class KeyWorkload final : public ClusterWorkload {
 public:
  // `world` must outlive this object and must have options().keys set.
  KeyWorkload(World& world, uint64_t seed,
              const std::vector<Operation>& operations);
  ~KeyWorkload() override;
  KeyWorkload(const KeyWorkload&) = delete;
  KeyWorkload& operator=(const KeyWorkload&) = delete;

  // Processes newly committed entries. Must be called after each event.
  void AfterEvent() override;

  // Lets clients finish their current operations, and starts no new ones.
  void Finish() override;
  // Makes the final checks of key_api and key_auth. Call this once, when all
  // servers are back. Returns false if the run must end.
  bool Recover(Runner& runner) override;
  // Reads all keys, waits for the watchers, and compares the members' keys.
  bool Settle(Runner& runner, Instant deadline) override;
  // Stops the comparisons at random times. `Settle` still compares.
  void StopSampling() {
    world_.queue().CancelAll(owner_);
    members_only_ = true;
  }

  // Checks the complete client history.
  void CheckFinal(uint64_t /*last_event*/) override {
    history_.Check(world_.findings());
  }
  void AddResults(RunResult& result) const override;

 private:
  // The clients of worlds without key_api and key_auth.
  struct BasicClients {
    BasicClients(World& world, uint64_t seed,
                 const std::vector<Operation>& operations, KeyHistory& history,
                 LeaseHistory& leases);

    KeyAuditor auditor;
    KeyClients clients;
    KeyWatchers watchers;
    KeySessions sessions;
    KeyLockers lockers;
  };

  bool Idle() const;
  // Makes one client read all keys. The read has finished when Idle() is true.
  void ReadAll();
  // Returns true if the auditor and all watchers have received every revision
  // that any client has seen.
  bool AllTold();
  // Compares the keys of all running members. The comparison has finished when
  // Compared() is true.
  void Compare();
  bool Compared() const { return comparing_ == 0; }
  void Rest();
  void AskDigest(NodeNumber node);
  void OnCommitted(const raft::Entry& entry);

  World& world_;
  const EventOwner owner_;
  Prng prng_;
  KeyHistory history_;
  LeaseHistory leases_;
  KeyDigests digests_;
  // Exactly one of these two is set.
  std::optional<BasicClients> basic_;
  std::unique_ptr<key_api::EtcdWorkload> full_;
  raft::LogIndex looked_at_;  // The last committed index that was processed.
  uint32_t comparing_ = 0;    // Members that have not responded yet.
  // Set before a store is changed on purpose. A removed server may fetch that
  // store, and is never repaired.
  bool members_only_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_KEY_WORKLOAD_H_
