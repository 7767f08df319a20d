// Tracks when leases expire. Only the leader does this. The lessor has no clock
// and does not modify the store: the leader proposes the expiry of the leases
// that TakeEnded returns.
//
//   lessor.Lead(...)             once the leader's first entry is applied
//   ids = lessor.TakeEnded(now)  at NextEnd(); propose them for this term
//   lessor.OnEnded(id)           for each expiry that is applied, or
//   lessor.OnNotProposed(ids)    if the proposal did not reach the log
//   lessor.Resign()
//
// The next leader gives every lease its full TTL, unless the log has the time
// at which it ends. That time is saved for leases that are not being renewed,
// and must be removed again before such a lease is renewed:
//
//   lessor.FindIdle(now)           regularly
//   times = lessor.TakeTimes(now)  propose them, one command at a time
//   lessor.OnTimesDone(times, ...)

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
#include "jaco/kv/proto/command.pb.h"

namespace jaco::kv {

// The maximum number of leases that one command expires.
inline constexpr size_t kLeasesEndedMax = 1000;

struct GrantedLease {
  LeaseId id = 0;
  int64_t ttl_seconds = 0;
  // If true, a lease that the lessor already tracks keeps its expiry time.
  bool may_be_known = false;
  int64_t end_us = 0;  // See LeaseTimes::End. Only `Lead` uses it.
};

// All instants must come from one monotonic clock and must never decrease.
class Lessor {
 public:
  // Starts tracking `leases`, discarding any earlier state. Pass the leases
  // that exist after the first entry of this term is applied: by then, every
  // expiry that an earlier leader put in the log has been applied. Each lease
  // gets the time that it has left by the lease clock, which reads `clock_us`,
  // or else its full TTL. It also gets `grace`, in which clients can find the
  // new leader.
  void Lead(const std::vector<GrantedLease>& leases, Instant now,
            Duration grace, int64_t clock_us = 0);
  // Stops tracking all leases until the next call to `Lead`.
  void Resign();

  // Call these when the state machine has granted or removed a lease.
  void OnGranted(const GrantedLease& lease, Instant now);
  void OnEnded(LeaseId id);

  enum class Renewal : uint8_t {
    kRenewed,
    kUnknown,
    kEnding,  // Its expiry has been proposed; retry once that is decided.
    kSaving,  // Its saved end must be removed; retry after OnTimesDone.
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

  // Looks at some more leases, and notes those whose end should be saved.
  void FindIdle(Instant now);
  // Returns true if TakeTimes would return an end.
  bool has_unsaved() const { return !unsaved_.empty(); }
  // Returns true if the lease clock matters to any lease.
  bool has_saved() const { return saved_ > 0; }
  // Returns the lease clock and the next ends to save or to remove.
  LeaseTimes TakeTimes(Instant now);
  // Reports whether `times` are known to be committed.
  void OnTimesDone(const LeaseTimes& times, bool committed, Instant now);

 private:
  enum class Saved : uint8_t {
    kNo,
    kMaybe,     // The log may have the lease's end.
    kRemoving,  // The same, and a renewal waits for its removal.
  };
  struct Timed {
    // A lease that is neither ending nor kRemoving is in `ends_`.
    Duration ttl;
    Instant end;
    bool is_ending = false;
    bool was_renewed = false;
    Saved saved = Saved::kNo;
  };

  void Start(LeaseId id, Timed timed);
  int64_t ClockAt(Instant time) const;

  absl::btree_map<LeaseId, Timed> leases_;
  absl::btree_set<std::pair<Instant, LeaseId>> ends_;

  // The lease clock read `base_us_` at `base_time_`.
  int64_t base_us_ = 0;
  Instant base_time_;
  int64_t taken_us_ = 0;              // The clock of the last TakeTimes.
  size_t saved_ = 0;                  // The leases that are not Saved::kNo.
  absl::btree_set<LeaseId> unsaved_;  // The leases that TakeTimes must return.
  LeaseId next_idle_ = INT64_MIN;     // Where FindIdle continues.
};

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_LESSOR_H_
