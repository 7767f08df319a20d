// A contender for a lock or an election. It owns a key under `name/` that is
// attached to a lease. The contender with the oldest key holds the lock; the
// others wait until all older keys are deleted. etcd's client libraries
// implement the same protocol with the same keys.

#ifndef JACO_KV_ETCD_METHODS_CONTENDER_H_
#define JACO_KV_ETCD_METHODS_CONTENDER_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/event_loop.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/etcd/methods/key_watch.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::server {

// Returns a request for the keys of all contenders for `name`.
etcdserverpb::RangeRequest ContendersOf(absl::string_view name);

// Returns `status` with its code changed to kUnknown, which the Lock and
// Election services use for all errors that they pass on. The message is
// unchanged.
absl::Status WrappedError(const absl::Status& status);

class Contender : public std::enable_shared_from_this<Contender> {
 public:
  struct Place {
    etcdserverpb::ResponseHeader header;
    std::string key;
    int64_t revision = 0;  // create revision of the key
    int64_t lease = 0;
  };
  using Done = absl::AnyInvocable<void(absl::StatusOr<Place>)>;

  // The TTL of the lease that the server grants if the client supplies no
  // lease.
  static constexpr int64_t kLeaseSeconds = 60;

  explicit Contender(const EtcdContext& context) : context_(context) {}

  // Puts the contender's key with `value` and keeps the lease alive until this
  // contender is first in line, then calls `done`. Errors are passed through
  // WrappedError. The request must have been authorized in this event loop
  // iteration.
  void Start(absl::string_view name, int64_t lease, std::string value,
             Done done);
  // Withdraws the contender and deletes its key, if any. `done` is not called.
  void Stop();
  // Returns a contender that continues after this one has failed. It keeps the
  // lease and the key, and so the place in line.
  std::shared_ptr<Contender> Successor() const;
  // Returns true if this contender's own put has succeeded.
  bool has_put() const { return has_put_; }

 private:
  void GrantLease();
  void PutKey();
  void OnPut(const etcdserverpb::TxnResponse& response);
  void ChangeValue();
  void RenewLease();
  void LookAhead();
  void WaitForDeletion(const std::string& key, int64_t revision);
  void CheckOwnKey();
  void Finish(absl::StatusOr<Place> place);
  bool IsOver() const { return done_ == nullptr; }
  void Write(kv::Command command, absl::AnyInvocable<void(kv::Response)> next);

  const EtcdContext context_;
  std::string name_;
  std::string value_;
  Place place_;
  uint64_t authorized_at_ = 0;
  bool has_put_ = false;
  bool has_failed_ = false;
  Done done_;
  std::unique_ptr<KeyWatch> watch_;
  env::TimerId timer_ = 0;
};

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_METHODS_CONTENDER_H_
