// The interface for authorizing requests of the etcd API.

#ifndef JACO_KV_ETCD_ACCESS_H_
#define JACO_KV_ETCD_ACCESS_H_

#include <cstdint>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "google/protobuf/message.h"
#include "jaco/kv/etcd/call.h"

namespace jaco::server {

// Must be used on the event loop thread.
class Access {
 public:
  using Done = absl::AnyInvocable<void(absl::Status)>;

  virtual ~Access() = default;

  // Returns true if every client may do everything, as is the case before auth
  // is enabled.
  virtual bool IsOpenToAll() const = 0;

  // Refuses a request that no client may make, whoever it is.
  virtual absl::Status CheckReserved(
      const google::protobuf::Message& /*request*/) const {
    return absl::OkStatus();
  }

  // Returns true if the renewal of a lease must pass `Check`.
  virtual bool ChecksRenewals() const { return false; }
  // Notes a use of a token that has passed `Check` at the current `revision`.
  // Returns false if it has expired.
  virtual bool UseToken(const CallMetadata& /*caller*/) { return true; }
  // Returns a number that changes with any user, role or permission.
  virtual uint64_t revision() const { return 0; }

  // Authorizes `request`, whose type identifies the method. Calls `done` with
  // OK or an etcd error, possibly before returning.
  virtual void Check(const CallMetadata& caller,
                     const google::protobuf::Message& request, Done done) = 0;

  // Returns the log index of the state against which `Check` just authorized a
  // request, for kv::Command::authorized_at. Call this in the event loop
  // iteration in which `Check` calls `done`. Returns kAuthWasDisabled while
  // auth is disabled, and 0 if callers never need permissions.
  virtual uint64_t authorized_at() const = 0;
};

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_ACCESS_H_
