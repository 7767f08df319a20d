// Owns all simulated key store clients of a `World`, and their checkers.

#ifndef JACO_SIM_KEYS_KEY_WORKLOAD_H_
#define JACO_SIM_KEYS_KEY_WORKLOAD_H_

#include <cstdint>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/raft/types.h"
#include "jaco/sim/checkers/history/key_digests.h"
#include "jaco/sim/checkers/history/key_history.h"
#include "jaco/sim/checkers/history/lease_history.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/keys/key_auditor.h"
#include "jaco/sim/keys/key_clients.h"
#include "jaco/sim/keys/key_lockers.h"
#include "jaco/sim/keys/key_sessions.h"
#include "jaco/sim/keys/key_watchers.h"
#include "jaco/sim/world.h"

namespace jaco::sim {

class KeyWorkload {
 public:
  // `world` must outlive this object and must have options().keys set.
  KeyWorkload(World& world, uint64_t seed,
              const std::vector<Operation>& operations);
  ~KeyWorkload() { world_.queue().CancelAll(owner_); }
  KeyWorkload(const KeyWorkload&) = delete;
  KeyWorkload& operator=(const KeyWorkload&) = delete;

  // Processes newly committed entries. Must be called after each event.
  void AfterEvent();

  // Lets clients finish their current operations, and starts no new ones.
  void Finish();
  bool Idle() const;
  // Makes one client read all keys. The read has finished when Idle() is true.
  void ReadAll() { clients_.ReadAll(); }
  // Returns true if the auditor and all watchers have received every revision
  // that any client has seen.
  bool AllTold() {
    return history_.told() >= history_.seen() && watchers_.HaveAll();
  }
  // Compares the keys of all running members. The comparison has finished when
  // Compared() is true.
  void Compare();
  // Stops the comparisons at random times. `Compare` still works.
  void StopSampling() { world_.queue().CancelAll(owner_); }
  bool Compared() const { return comparing_ == 0; }

  // Checks the complete client history. Call this once AllTold() is true.
  void CheckFinal() const { history_.Check(world_.findings()); }

  // Statistics: the number of calls that got a response, the latest revision,
  // and the number of lock acquisitions.
  uint64_t answered() const { return clients_.answered(); }
  uint64_t revisions() const { return static_cast<uint64_t>(history_.told()); }
  uint64_t locks() const { return lockers_.acquired(); }

 private:
  void Rest();
  void AskDigest(NodeNumber node);
  void OnCommitted(const raft::Entry& entry);

  World& world_;
  const EventOwner owner_;
  Prng prng_;
  KeyHistory history_;
  LeaseHistory leases_;
  KeyDigests digests_;
  KeyAuditor auditor_;
  KeyClients clients_;
  KeyWatchers watchers_;
  KeySessions sessions_;
  KeyLockers lockers_;
  raft::LogIndex looked_at_;  // The last committed index that was processed.
  uint32_t comparing_ = 0;    // Members that have not responded yet.
};

}  // namespace jaco::sim

#endif  // JACO_SIM_KEYS_KEY_WORKLOAD_H_
