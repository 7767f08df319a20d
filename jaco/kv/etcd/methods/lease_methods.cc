#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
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
  explicit KeepAliveCall(const EtcdContext& context)
      : keys_(context.keys), access_(context.access) {}

 private:
  // The call fails if more requests than this are awaiting a response.
  static constexpr size_t kPendingMax = 100'000;
  // A client renews all its leases when it reconnects. Only this many renewals
  // run at a time, so that they fit in the queues that lead to the leader.
  static constexpr size_t kRunningMax = 1024;

  struct Renewal {
    int64_t lease = 0;
    std::optional<LeaseKeepAliveResponse> response;
  };

  void OnMessage(google::protobuf::Message&& message) override {
    if (renewals_.size() >= kPendingMax) {
      return End(etcd::MakeError(etcd::Error::kTooManyRequests));
    }
    renewals_.push_back({static_cast<LeaseKeepAliveRequest&>(message).id()});
    StartRenewals();
  }

  void StartRenewals() {
    for (; running_ < std::min(renewals_.size(), kRunningMax); ++running_) {
      Authorize(renewals_[running_].lease, first_ + running_);
    }
  }

  // A stream is authorized once for each lease until a permission changes, so
  // that its renewals do not wait for reads of the store.
  void Authorize(int64_t lease, uint64_t number) {
    if (!access_->ChecksRenewals()) return Renew(lease, number);
    if (revision_ != access_->revision() || authorized_.size() >= kPendingMax)
      authorized_.clear();
    revision_ = access_->revision();
    if (authorized_.contains(lease)) {
      // As with a watch, the expiry of the token does not end the stream.
      access_->UseToken(metadata());
      return Renew(lease, number);
    }
    LeaseKeepAliveRequest request;
    request.set_id(lease);
    access_->Check(metadata(), request,
                   [this, self = shared_from_this(), lease,
                    number](const absl::Status& may) {
                     if (!IsOpen() || number < first_) return;
                     if (!may.ok()) return OnError(may);
                     authorized_.insert(lease);
                     Renew(lease, number);
                   });
  }

  void Renew(int64_t lease, uint64_t number) {
    keys_->KeepAlive(
        lease, [this, self = shared_from_this(),
                number](absl::StatusOr<LeaseKeepAliveResponse> response) {
          if (!IsOpen() || number < first_) return;
          if (!response.ok()) return OnError(response.status());
          // Another user may take the ID of a lease that does not exist.
          if (response->ttl() <= 0) authorized_.erase(response->id());
          renewals_[number - first_].response = *std::move(response);
          SendResponses();
        });
  }

  // Renumbers the renewals, so that responses to this attempt are ignored.
  void OnError(const absl::Status& error) {
    for (size_t i = 0; i < running_; ++i) renewals_[i].response.reset();
    first_ += std::exchange(running_, 0);
    if (!HoldForRetry(error, 0)) End(error);
  }
  void OnRetry() override { StartRenewals(); }

  void SendResponses() {
    while (!renewals_.empty() && renewals_.front().response.has_value()) {
      Send(*renewals_.front().response);
      renewals_.pop_front();
      ++first_;
      --running_;
      ResetRetryTimeout();
    }
    if (renewals_.empty() && is_half_closed_) End(absl::OkStatus());
    if (IsOpen()) StartRenewals();
  }

  void OnHalfClose() override {
    is_half_closed_ = true;
    SendResponses();
  }

  KvService* const keys_;
  Access* const access_;
  std::set<int64_t> authorized_;  // leases, as of `revision_`
  uint64_t revision_ = 0;
  std::deque<Renewal> renewals_;
  size_t running_ = 0;  // how many of renewals_ have started
  uint64_t first_ = 0;  // sequence number of the first entry of renewals_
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
  table->Add("/etcdserverpb.Lease/LeaseKeepAlive",
             [context] { return std::make_shared<KeepAliveCall>(context); });
}

}  // namespace jaco::server
