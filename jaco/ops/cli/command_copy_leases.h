// The leases of the keys that are being copied to another cluster.

#ifndef JACO_OPS_CLI_COMMAND_COPY_LEASES_H_
#define JACO_OPS_CLI_COMMAND_COPY_LEASES_H_

#include <cstddef>
#include <cstdint>
#include <map>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "jaco/kv/cli/kv_client.h"

namespace jaco::cmd {

// Creates the leases in the target cluster and renews them during the copy,
// because their owners are still connected to the source cluster.
class CopiedLeases {
 public:
  // `from` and `to` must outlive this object.
  CopiedLeases(KvClient* from, KvClient* to) : from_(from), to_(to) {}

  // Creates the lease on the target cluster with the same ID and TTL. Returns
  // false if the source lease no longer exists.
  absl::StatusOr<bool> Copy(int64_t id);
  // Renews the leases for which a third of the TTL has elapsed. Returns
  // conflict if a lease has expired, which deletes its keys.
  absl::Status Renew();

  // Returns the number of live leases.
  size_t size() const { return leases_.size(); }

 private:
  struct Lease {
    absl::Duration life;
    absl::Time due;  // when the next renewal is due
  };

  absl::StatusOr<bool> IsThere(int64_t id);
  absl::Status RenewOne(int64_t id, Lease* lease);

  KvClient* const from_;
  KvClient* const to_;
  std::map<int64_t, Lease> leases_;
};

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_COMMAND_COPY_LEASES_H_
