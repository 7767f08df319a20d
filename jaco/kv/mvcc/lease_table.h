// The table of granted leases and the keys attached to each. The leader's
// `Lessor` tracks when they expire, and saves some of those times here.

#ifndef JACO_KV_MVCC_LEASE_TABLE_H_
#define JACO_KV_MVCC_LEASE_TABLE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/hash.h"
#include "jaco/kv/mvcc/hash_sum.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Negative IDs are valid. 0 means no lease.
using LeaseId = int64_t;

struct Lease {
  int64_t ttl_seconds = 0;
  absl::btree_set<std::string> keys;
  int64_t end_us = 0;  // See LeaseTimes::End.
};

// Parses the metadata record of a lease. Returns the lease ID and its TTL in
// seconds, or nullopt for any other kind of record.
std::optional<std::pair<LeaseId, int64_t>> LeaseOfMetadataName(
    absl::string_view name, absl::string_view value);

// Each mutating method appends the metadata edits that persist the change to
// `notes`. `Load` reads that metadata back.
class LeaseTable {
 public:
  using Leases = absl::btree_map<LeaseId, Lease>;

  // Rebuilds the table from the metadata in `rows`. Returns kDataLoss for an
  // invalid record, and propagates errors from `rows`.
  absl::Status Load(Store& rows);

  const Leases& leases() const { return leases_; }
  // Returns the lease, or null if it does not exist. The pointer is valid until
  // the next non-const call.
  const Lease* Find(LeaseId id) const;

  // Returns true if one of the leases `ids`, or any lease if that is nullopt,
  // has a key in one of `ranges`.
  bool HasKeyIn(const std::optional<std::vector<LeaseId>>& ids,
                const std::vector<KeyRange>& ranges) const;

  int64_t clock_us() const { return clock_us_; }  // See LeaseTimes.

  // Returns a hash of the leases, excluding their keys and times.
  Hash128 digest() const { return sum_.value(); }

  // Adds a lease. `id` must not be in use.
  void Grant(LeaseId id, int64_t ttl_seconds, std::vector<MetadataEdit>* notes);
  // Changes the TTL of an existing lease.
  void SetTtl(LeaseId id, int64_t ttl_seconds,
              std::vector<MetadataEdit>* notes);
  // Ignores the leases that do not exist.
  void SetTimes(const LeaseTimes& times, std::vector<MetadataEdit>* notes);
  // Removes all saved ends, because later renewals may have been lost.
  void RemoveEnds(std::vector<MetadataEdit>* notes);
  // Removes a lease, which must have no keys attached.
  void End(LeaseId id, std::vector<MetadataEdit>* notes);
  // Moves the changed key from its previous lease, if any, to its new lease, if
  // any. Both leases must exist.
  void Take(const Change& change, std::vector<MetadataEdit>* notes);

 private:
  Leases leases_;
  HashSum sum_;
  int64_t clock_us_ = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_LEASE_TABLE_H_
