// The two clusters of a live migration. All calls block. kUnavailable means
// that the outcome is unknown and that a later attempt may succeed.

#ifndef JACO_KV_MIGRATION_FOLLOW_CLIENTS_H_
#define JACO_KV_MIGRATION_FOLLOW_CLIENTS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/kv/etcd_snapshot/history.h"
#include "jaco/kv/etcd_snapshot/snapshot_schema.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

class StoreReader {
 public:
  virtual ~StoreReader() = default;

  // Reads linearizably. A source returns kOutOfRange for a compacted revision.
  virtual absl::StatusOr<etcdserverpb::RangeResponse> Range(
      const etcdserverpb::RangeRequest& request) = 0;
  // The result is at least as new as that of the last call to `Range`.
  virtual absl::StatusOr<etcdserverpb::LeaseLeasesResponse> Leases() = 0;
};

class FollowSource : public StoreReader {
 public:
  struct Snapshot {
    std::unique_ptr<History> history;
    EtcdAuth auth;
  };
  virtual absl::StatusOr<Snapshot> Download() = 0;

  // Watches all keys from revision `from` on, in place of any earlier watch.
  virtual absl::Status Watch(Revision from) = 0;
  // Waits for the next response of the watch, which has whole revisions.
  virtual absl::StatusOr<etcdserverpb::WatchResponse> NextEvents() = 0;

  // Returns the TTL that each lease was granted, or 0 if it has ended.
  virtual absl::StatusOr<std::vector<int64_t>> GrantedTtls(
      const std::vector<int64_t>& leases) = 0;
  // Returns a value that changes with the users and roles. It is empty if there
  // are none.
  virtual absl::StatusOr<std::string> UsersVersion() = 0;
  // Makes the source refuse all writes and stop expiring leases, even after it
  // restarts. May be repeated.
  virtual absl::Status Freeze() = 0;
  virtual absl::StatusOr<bool> IsFrozen() = 0;
};

class FollowTarget : public StoreReader {
 public:
  virtual absl::StatusOr<ImportStatus> ReadStatus() = 0;
  virtual absl::StatusOr<etcdserverpb::TxnResponse> Apply(
      const ImportStep& step) = 0;
  virtual absl::Status ReplaceUsers(const EtcdAuth& auth) = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MIGRATION_FOLLOW_CLIENTS_H_
