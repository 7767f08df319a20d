// The lease requests that only the leader can serve, because only the leader
// tracks the remaining time: both the forwarding side and the leader's side.

#ifndef JACO_KV_SERVICE_LEASE_ENDPOINT_H_
#define JACO_KV_SERVICE_LEASE_ENDPOINT_H_

#include <cstdint>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/apply/local_store.h"
#include "jaco/kv/service/key_leases.h"
#include "jaco/kv/service/keys_call.pb.h"
#include "jaco/kv/service/kv_service.h"
#include "jaco/server/node/node.h"
#include "jaco/server/replica/forwarder.h"

namespace jaco::server {

class LeaseEndpoint {
 public:
  // All arguments must outlive this object.
  LeaseEndpoint(Node* node, LocalStore* store, KeyLeases* leases)
      : node_(node), store_(store), leases_(leases) {}

  // These methods forward a request to the leader, which may be this server.
  void KeepAlive(int64_t lease,
                 KvService::Done<etcdserverpb::LeaseKeepAliveResponse> done);
  void TimeToLive(etcdserverpb::LeaseTimeToLiveRequest request,
                  KvService::Done<etcdserverpb::LeaseTimeToLiveResponse> done);

  // These methods respond to a forwarded request with a serialized KeysReply.
  void ServeKeepAlive(kv::LeaseId id, ProposeDone done);
  void ServeTimeToLive(const etcdserverpb::LeaseTimeToLiveRequest& request,
                       ProposeDone done);

 private:
  void AskLeader(const KeysCall& call,
                 absl::AnyInvocable<void(absl::StatusOr<KeysReply>)> done);

  Node* const node_;
  LocalStore* const store_;
  KeyLeases* const leases_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_LEASE_ENDPOINT_H_
