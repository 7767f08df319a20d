// A contender for a lock or an election, using the protocol of etcd's clients:
// each contender puts a key with a lease under the name, and the oldest key
// wins.

#ifndef JACO_KV_CLI_COMMAND_CONTENDER_H_
#define JACO_KV_CLI_COMMAND_CONTENDER_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/kv/cli/kv_client.h"

namespace jaco::cmd {

class Contender {
 public:
  // `keys` must outlive this object.
  Contender(SessionKvClient* keys, absl::string_view name, std::string value,
            absl::Duration ttl);

  // Joins the queue by putting this contender's key.
  absl::Status Enter();
  // Returns true if there is no older key. Also does the work of `Hold`.
  absl::StatusOr<bool> IsFirst();
  // If a renewal is due, renews the lease and checks that the key still exists.
  // Returns conflict if the key is gone, or may expire soon because no server
  // has responded for too long.
  absl::Status Hold();
  // Deletes the key. If no server responds, the key expires with its lease.
  void Leave();

  const std::string& key() const { return key_; }
  // Returns the create revision of the key, which is higher than that of all
  // earlier holders.
  int64_t revision() const { return revision_; }

 private:
  absl::Status Renew();
  absl::Status CheckKey();
  // Schedules a retry after the error `status`. Returns OK until
  // kSafeTtlFraction of the TTL has passed since the last renewal, and conflict
  // after that.
  absl::Status TolerateRenewalError(const absl::Status& status);

  SessionKvClient* const keys_;
  const std::string name_;
  const std::string value_;
  const absl::Duration ttl_;
  int64_t lease_ = 0;
  std::string key_;
  int64_t revision_ = 0;
  absl::Time renewed_;  // when the last successful renewal was sent
  absl::Time due_;      // when the next renewal is due
};

}  // namespace jaco::cmd

#endif  // JACO_KV_CLI_COMMAND_CONTENDER_H_
