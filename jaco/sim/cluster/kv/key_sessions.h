// Clients that hold leases. Each attaches a key to a lease, renews the lease
// for a while, and then revokes it or lets it expire. They report every TTL
// that they receive to the LeaseHistory.

#ifndef JACO_SIM_CLUSTER_KV_KEY_SESSIONS_H_
#define JACO_SIM_CLUSTER_KV_KEY_SESSIONS_H_

#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "google/protobuf/message.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/kv/history/key_history.h"
#include "jaco/sim/cluster/kv/history/lease_history.h"
#include "jaco/sim/cluster/kv/key_caller.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

// Manages the leases of one client, one lease at a time.
class LeaseHolder {
 public:
  // All arguments must outlive this object.
  LeaseHolder(World& world, LeaseHistory& leases, KeyCaller& caller)
      : world_(world), leases_(leases), caller_(caller) {}

  // Requests a new lease. `done` receives true if the lease was granted.
  void Grant(absl::AnyInvocable<void(bool granted)> done);
  // Renews the lease. `done` receives false only if the server reports that the
  // lease is gone, so it receives true after a failed call.
  void Renew(absl::AnyInvocable<void(bool lives)> done);

  int64_t id() const { return id_; }
  Duration ttl() const { return ttl_; }
  // Reports that a response, described by `witness`, showed the lease is gone.
  void OnEnded(absl::string_view witness);
  // Shows the lease's new `status` in the trace.
  void Show(absl::string_view status);

 private:
  World& world_;
  LeaseHistory& leases_;
  KeyCaller& caller_;
  int64_t id_ = 0;
  Duration ttl_;
};

class KeySessions {
 public:
  // `world`, `history` and `leases` must outlive the sessions.
  KeySessions(World& world, KeyHistory& history, LeaseHistory& leases,
              const std::vector<Operation>& operations);

  // Stops starting new operations.
  void Finish() { finishing_ = true; }
  bool Idle() const;

 private:
  struct Session {
    Session(World& world, LeaseHistory& leases, uint32_t client)
        : name(absl::StrCat("s", client)),
          number(client),
          caller(world, kFirstNumber + client),
          lease(world, leases, caller) {}
    const std::string name;
    const uint32_t number;
    KeyCaller caller;
    LeaseHolder lease;
    uint64_t puts = 0;
    uint64_t renewals = 0;  // Remaining renewals.
  };
  static constexpr uint32_t kFirstNumber = 100;

  void Rest(Session& session);
  void Begin(Session& session);
  void Put(Session& session);
  void OnPut(Session& session, KeyHistory::CallNumber call,
             const google::protobuf::Message* message,
             const absl::Status& status);
  void Hold(Session& session);
  void Revoke(Session& session);

  World& world_;
  KeyHistory& history_;
  LeaseHistory& leases_;
  OperationQueue agenda_;
  std::deque<Session> sessions_;
  bool finishing_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_KEY_SESSIONS_H_
