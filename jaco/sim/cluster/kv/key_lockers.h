// Clients that compete for one lock through the Lock service. The holder renews
// its lease and makes writes that are conditional on still holding the lock.

#ifndef JACO_SIM_CLUSTER_KV_KEY_LOCKERS_H_
#define JACO_SIM_CLUSTER_KV_KEY_LOCKERS_H_

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "google/protobuf/message.h"
#include "jaco/sim/cluster/kv/history/key_history.h"
#include "jaco/sim/cluster/kv/history/lease_history.h"
#include "jaco/sim/cluster/kv/history/lock_history.h"
#include "jaco/sim/cluster/kv/key_caller.h"
#include "jaco/sim/cluster/kv/key_sessions.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

class KeyLockers {
 public:
  // `world`, `history` and `leases` must outlive the lockers.
  KeyLockers(World& world, KeyHistory& history, LeaseHistory& leases,
             const std::vector<Operation>& operations);

  // Stops starting new operations.
  void Finish() { finishing_ = true; }
  bool Idle() const;
  // Returns the number of times that the lock was acquired.
  uint64_t acquired() const { return acquired_; }

 private:
  struct Locker {
    Locker(World& world, LeaseHistory& leases, uint32_t client)
        : name(absl::StrCat("h", client)),
          number(client),
          caller(world, kFirstNumber + client),
          lease(world, leases, caller) {}
    const std::string name;
    const uint32_t number;
    KeyCaller caller;
    LeaseHolder lease;
    std::string key;  // This key exists while the client holds the lock.
    LockHistory::Tenure tenure = 0;
    uint64_t puts = 0;
    uint64_t work = 0;  // Remaining writes before unlocking.
  };
  static constexpr uint32_t kFirstNumber = 200;

  void Rest(Locker& locker);
  void Begin(Locker& locker);
  void Lock(Locker& locker);
  void Work(Locker& locker);
  void Write(Locker& locker);
  void OnWritten(Locker& locker, KeyHistory::CallNumber call,
                 const google::protobuf::Message* message,
                 const absl::Status& status);
  void Unlock(Locker& locker);

  World& world_;
  KeyHistory& history_;
  LeaseHistory& leases_;
  LockHistory locks_;
  OperationQueue agenda_;
  std::deque<Locker> lockers_;
  bool finishing_ = false;
  uint64_t acquired_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_KEY_LOCKERS_H_
