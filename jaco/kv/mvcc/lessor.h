// Tracks when leases expire. Only the leader does this. The lessor has no clock
// and does not modify the store: the leader proposes the expiry of the leases
// that TakeEnded returns.
//
//   lessor.Lead(...)             once the leader's first entry is applied
//   ids = lessor.TakeEnded(now)  at NextEnd(); propose them for this term
//   lessor.OnEnded(id)           for each expiry that is applied, or
//   lessor.OnNotProposed(ids)    if the proposal did not reach the log
//   lessor.Resign()

#ifndef JACO_KV_MVCC_LESSOR_H_
#define JACO_KV_MVCC_LESSOR_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "jaco/base/time.h"
#include "jaco/kv/mvcc/lease_table.h"

namespace jaco::kv {

// The maximum number of leases that one command expires.
inline constexpr size_t kLeasesEndedMax = 1000;

struct GrantedLease {
  LeaseId id = 0;
  int64_t ttl_seconds = 0;
  // If true, a lease that the lessor already tracks keeps its expiry time.
  bool may_be_known = false;
};

// All instants must come from one monotonic clock and must never decrease.
class Lessor {
 public:
  // Starts tracking `leases`, discarding any earlier state. Pass the leases
  // that exist after the first entry of this term is applied: by then, every
  // expiry that an earlier leader put in the log has been applied. Each lease
  // gets its full TTL plus `grace`, which gives clients time to find the new
  // leader.
  void Lead(const std::vector<GrantedLease>& leases, Instant now,
            Duration grace);
  // Stops tracking all leases until the next call to `Lead`.
  void Resign();

  // Call these when the state machine has granted or removed a lease.
  void OnGranted(const GrantedLease& lease, Instant now);
  void OnEnded(LeaseId id);

  enum class Renewal : uint8_t {
    kRenewed,
    kUnknown,
    kEnding,  // Its expiry has been proposed; retry once that is decided.
  };
  // Resets the lease's remaining time to its full TTL.
  Renewal KeepAlive(LeaseId id, Instant now);

  // Returns the remaining time, or nullopt if the lease is unknown or expired.
  std::optional<Duration> TimeLeft(LeaseId id, Instant now) const;

  size_t size() const { return leases_.size(); }

  // Returns the earliest expiry time, or Never() if no lease is due to expire.
  Instant NextEnd() const;
  // Returns up to kLeasesEndedMax expired leases, earliest first, and marks
  // them as expiring.
  std::vector<LeaseId> TakeEnded(Instant now);
  // Reports that the expiry of `ids` is definitely not in the log, so that
  // TakeEnded returns them again.
  void OnNotProposed(const std::vector<LeaseId>& ids);

 private:
  struct Timed {
    Duration ttl;
    Instant end;
    bool is_ending = false;  // If false, the lease is in `ends_`.
  };

  void Start(const GrantedLease& lease, Instant from);

  absl::btree_map<LeaseId, Timed> leases_;
  absl::btree_set<std::pair<Instant, LeaseId>> ends_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_LESSOR_H_
