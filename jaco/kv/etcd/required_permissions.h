// The permissions that each request of the etcd API requires, all defined in
// one place.

#ifndef JACO_KV_ETCD_REQUIRED_PERMISSIONS_H_
#define JACO_KV_ETCD_REQUIRED_PERMISSIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "google/protobuf/descriptor.h"
#include "google/protobuf/message.h"
#include "jaco/kv/store/store.h"

namespace jaco::server {

struct RequiredPermissions {
  enum class Who : uint8_t {
    kAnybody,  // including unauthenticated clients
    kAnyUser,
    kRoot,  // users with the root role
  };
  Who who = Who::kRoot;
  // If set, the request is authorized against local state, without a
  // linearizable read.
  bool may_be_stale = false;

  std::vector<kv::KeyRange> reads;
  std::vector<kv::KeyRange> writes;
  // The caller must be allowed to read or write all keys attached to these
  // leases.
  std::vector<int64_t> read_leases;
  std::vector<int64_t> written_leases;
  bool reads_all_leases = false;

  // Besides root, the user named `or_user` and any user with the role
  // `or_holder` may make the request.
  std::string or_user;
  std::string or_holder;
};

// Returns the permissions that `request` requires. Unknown request types
// require root.
RequiredPermissions PermissionsFor(const google::protobuf::Message& request);

// Returns true if requests of this type must be authorized even on a member
// that has auth disabled, because the member may lag. Reads and writes of keys
// detect that case without an additional linearizable read.
bool IsAlwaysAuthorized(const google::protobuf::Descriptor& type);

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_REQUIRED_PERMISSIONS_H_
