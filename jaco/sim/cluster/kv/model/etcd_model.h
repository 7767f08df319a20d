// The reference model of the etcd API. It takes the order of writes from the
// committed log, computes their results itself, and keeps every state.

#ifndef JACO_SIM_CLUSTER_KV_MODEL_ETCD_MODEL_H_
#define JACO_SIM_CLUSTER_KV_MODEL_ETCD_MODEL_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/types/span.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/base/time.h"
#include "jaco/kv/alarm/alarm_state.pb.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/kv/model/accounts.h"
#include "jaco/sim/cluster/kv/model/key_space.h"
#include "jaco/sim/cluster/kv/model/messages.h"

namespace jaco::sim::key_api {

struct Lease {
  int64_t ttl = 0;
  uint64_t grant = 0;  // The log index, which tells leases with one ID apart.
};

struct State {
  using Leases = std::map<int64_t, Lease>;
  // Maps the type and member of an alarm to whether it clears by itself.
  using Alarms = std::map<std::pair<pb::AlarmType, uint64_t>, bool>;

  // The entry that produced the state. An entry that has several writes or
  // expires several leases produces a state for each.
  uint64_t index = 0;
  Instant committed;
  int64_t revision = 1;
  int64_t compacted = 0;
  std::shared_ptr<const Leases> leases = std::make_shared<Leases>();
  std::shared_ptr<const Accounts> accounts = std::make_shared<Accounts>();
  std::shared_ptr<const Alarms> alarms = std::make_shared<Alarms>();

  const Lease* FindLease(int64_t id) const;
  bool HasAlarm(pb::AlarmType type) const;
  // Returns the error for a read at revision `asked`, if any.
  std::optional<Error> CheckReadable(int64_t asked) const;
};

// Consecutive states. A window is valid until the model changes.
using Window = absl::Span<const State>;

class EtcdModel {
 public:
  // Each of these applies a committed entry. Indexes must increase.
  Outcome Apply(const kv::Command& command, raft::EntryId id, Instant now);
  // Returns false if the change has no effect.
  bool Apply(const fsm::KeyAccessChange& change, uint64_t index, Instant now);
  void Apply(const fsm::KeyAlarmSet& set, uint64_t index, Instant now);

  const KeySpace& keys() const { return keys_; }
  const State& latest() const { return states_.back(); }
  // Returns the state after the entry at `index`, and all later states.
  Window Since(uint64_t index) const;
  // Returns the states whose revision is at least `revision`.
  Window FromRevision(int64_t revision) const;

 private:
  State& AddState(uint64_t index, Instant now);
  Outcome Execute(const kv::Command& command, State& state);
  void EndLease(int64_t id, State& state);

  KeySpace keys_;
  std::vector<State> states_ = {State()};
};

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_MODEL_ETCD_MODEL_H_
