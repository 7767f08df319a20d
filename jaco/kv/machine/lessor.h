// The time of leases, which is the leader's alone: says which leases end when.
// Has no clock and changes nothing; the leader proposes what TakeEnded gives.
//
//   lessor.Lead(...)                   once this leader's first entry is
//   applied ids = lessor.TakeEnded(now)        at NextEnd(); propose them for
//   this term lessor.OnEnded(id)                 for each that is applied, or
//   lessor.OnNotProposed(ids)          if they did not get into the log
//   lessor.Resign()

#ifndef JACO_KV_MACHINE_LESSOR_H_
#define JACO_KV_MACHINE_LESSOR_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "jaco/base/time.h"
#include "jaco/kv/machine/lease_table.h"

namespace jaco::kv {

// One command ends no more.
inline constexpr size_t kLeasesEndedMax = 1000;

struct GrantedLease {
  LeaseId id = 0;
  int64_t ttl_seconds = 0;
};

// All instants are of one monotonic clock and never go back.
class Lessor {
 public:
  // Begins anew with the leases that the machine has after the first entry of
  // this term: an end that an earlier leader has put into the log is applied by
  // then. Each has its whole time again, and `grace` besides, in which clients
  // find the new leader.
  void Lead(const std::vector<GrantedLease>& leases, Instant now,
            Duration grace);
  // Nothing ends until the next call of Lead.
  void Resign();

  // The machine has applied these.
  void OnGranted(const GrantedLease& lease, Instant now);
  void OnEnded(LeaseId id);

  enum class Renewal : uint8_t {
    kRenewed,
    kUnknown,
    kEnding,  // its end is proposed: ask again when that is decided
  };
  // Gives the lease its whole time again.
  Renewal KeepAlive(LeaseId id, Instant now);

  // nullopt: unknown, or its time is over.
  std::optional<Duration> TimeLeft(LeaseId id, Instant now) const;

  size_t size() const { return leases_.size(); }

  // Never() if no lease waits for its end.
  Instant NextEnd() const;
  // Up to kLeasesEndedMax leases whose time is over, the oldest end first. They
  // are ending from now on.
  std::vector<LeaseId> TakeEnded(Instant now);
  // Their end is surely not in the log, so that they are taken again.
  void OnNotProposed(const std::vector<LeaseId>& ids);

 private:
  struct Timed {
    Duration ttl;
    Instant end;
    bool is_ending = false;  // otherwise in ends_
  };

  void Start(const GrantedLease& lease, Instant from);

  absl::btree_map<LeaseId, Timed> leases_;
  absl::btree_set<std::pair<Instant, LeaseId>> ends_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MACHINE_LESSOR_H_
