// The contents of a key store, independent of a file format.

#ifndef JACO_KV_ETCD_SNAPSHOT_HISTORY_H_
#define JACO_KV_ETCD_SNAPSHOT_HISTORY_H_

#include <cstdint>
#include <map>

#include "absl/status/statusor.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

struct HistorySummary {
  Revision revision = kFirstRevision;
  Revision compacted = 0;
  std::map<int64_t, int64_t> leases;  // The TTL in seconds, by lease ID.

  friend bool operator==(const HistorySummary&,
                         const HistorySummary&) = default;
};

// A repeatable sequence of events, ordered by `mod_revision`. It has every
// change from the compacted revision on. Of the earlier changes, it has at
// least the puts that are still visible at that revision.
class History {
 public:
  virtual ~History() = default;

  virtual const HistorySummary& summary() const = 0;

  // Reads the next event. Returns false after the last one. The history is
  // unusable after an error.
  virtual absl::StatusOr<bool> Next(mvccpb::Event* event) = 0;
  // Makes `Next` start again at the first event.
  virtual void Rewind() = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ETCD_SNAPSHOT_HISTORY_H_
