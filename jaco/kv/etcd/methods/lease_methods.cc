#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "google/protobuf/message.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/etcd/methods/lease_id.h"
#include "jaco/kv/etcd/methods/methods.h"
#include "jaco/kv/etcd/methods/write_quota.h"
#include "jaco/kv/etcd/methods/write_reply.h"
#include "jaco/kv/mvcc/check.h"
#include "jaco/kv/mvcc/growth.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/kv_service.h"
#include "jaco/server/api.h"

namespace jaco::server {
namespace {

using etcdserverpb::LeaseGrantRequest;
using etcdserverpb::LeaseGrantResponse;
using etcdserverpb::LeaseKeepAliveRequest;
using etcdserverpb::LeaseKeepAliveResponse;
using etcdserverpb::LeaseLeasesRequest;
using etcdserverpb::LeaseLeasesResponse;
using etcdserverpb::LeaseRevokeRequest;
using etcdserverpb::LeaseRevokeResponse;
using etcdserverpb::LeaseTimeToLiveRequest;
using etcdserverpb::LeaseTimeToLiveResponse;

// Renews leases and responds in request order.
class KeepAliveCall final : public Call {
 public:
  explicit KeepAliveCall(KvService* keys) : keys_(keys) {}

 private:
  // The call fails if more requests than this are awaiting a response.
  static constexpr size_t kPendingMax = 100'000;

  void OnMessage(google::protobuf::Message&& message) override {
    if (answers_.size() >= kPendingMax) {
      return End(etcd::MakeError(etcd::Error::kTooManyRequests));
    }
    answers_.emplace_back();
    const uint64_t number = first_ + answers_.size() - 1;
    const int64_t lease = static_cast<LeaseKeepAliveRequest&>(message).id();
    keys_->KeepAlive(lease,
                     [this, self = shared_from_this(),
                      number](absl::StatusOr<LeaseKeepAliveResponse> response) {
                       if (!IsOpen()) return;
                       if (!response.ok()) return End(response.status());
                       answers_[number - first_] = *std::move(response);
                       SendAnswers();
                     });
  }

  void SendAnswers() {
    while (!answers_.empty() && answers_.front().has_value()) {
      Send(*answers_.front());
      answers_.pop_front();
      ++first_;
    }
    if (answers_.empty() && is_half_closed_) End(absl::OkStatus());
  }

  void OnHalfClose() override {
    is_half_closed_ = true;
    SendAnswers();
  }

  KvService* const keys_;
  std::deque<std::optional<LeaseKeepAliveResponse>> answers_;
  uint64_t first_ = 0;  // sequence number of the first entry of answers_
  bool is_half_closed_ = false;
};

void AddGrant(const EtcdContext& context, MethodTable* table) {
  table->Add<LeaseGrantRequest, LeaseGrantResponse>(
      "/etcdserverpb.Lease/LeaseGrant",
      {.check =
           [context](const LeaseGrantRequest& request) {
             const absl::Status room =
                 CheckSpace(context, kv::BytesToAdd(request));
             return room.ok() ? kv::Check(request) : room;
           },
       .serve =
           [context](LeaseGrantRequest request,
                     Reply<LeaseGrantResponse> reply) {
             if (request.id() == 0)
               request.set_id(NewLeaseId(*context.entropy));
             kv::Command command;
             *command.mutable_lease_grant() = std::move(request);
             WriteAuthorized(context, std::move(command), std::move(reply));
           }});
}

void AddRevoke(const EtcdContext& context, MethodTable* table) {
  table->Add<LeaseRevokeRequest, LeaseRevokeResponse>(
      "/etcdserverpb.Lease/LeaseRevoke",
      {.check =
           [context](const LeaseRevokeRequest&) {
             return CheckNotCorrupt(context);
           },
       .serve =
           [context](LeaseRevokeRequest request,
                     Reply<LeaseRevokeResponse> reply) {
             kv::Command command;
             *command.mutable_lease_revoke() = std::move(request);
             WriteAuthorized(context, std::move(command), std::move(reply));
           }});
}

void AddLeaseQueries(const EtcdContext& context, MethodTable* table) {
  table->Add<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>(
      "/etcdserverpb.Lease/LeaseTimeToLive",
      {.serve = [keys = context.keys](LeaseTimeToLiveRequest request,
                                      Reply<LeaseTimeToLiveResponse> reply) {
        keys->TimeToLive(std::move(request), std::move(reply));
      }});
  table->Add<LeaseLeasesRequest, LeaseLeasesResponse>(
      "/etcdserverpb.Lease/LeaseLeases",
      {.serve = [keys = context.keys](const LeaseLeasesRequest&,
                                      Reply<LeaseLeasesResponse> reply) {
        keys->Leases(std::move(reply));
      }});
}

}  // namespace

void AddLeaseMethods(MethodTable* table) {
  const EtcdContext& context = table->context();
  AddGrant(context, table);
  AddRevoke(context, table);
  AddLeaseQueries(context, table);
  table->Add("/etcdserverpb.Lease/LeaseKeepAlive", [keys = context.keys] {
    return std::make_shared<KeepAliveCall>(keys);
  });
}

}  // namespace jaco::server
