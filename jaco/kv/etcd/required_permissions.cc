#include "jaco/kv/etcd/required_permissions.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "google/protobuf/repeated_ptr_field.h"
#include "jaco/kv/etcd/methods/contender.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/mvcc/txn.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/election.pb.h"
#include "jaco/kv/proto/health.pb.h"
#include "jaco/kv/proto/lock.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::server {
namespace {

using google::protobuf::Message;
using Who = RequiredPermissions::Who;

void Read(absl::string_view key, absl::string_view range_end,
          RequiredPermissions* needs) {
  needs->reads.push_back(kv::RangeOf(key, range_end));
}
void RequireWrite(absl::string_view key, absl::string_view range_end,
                  RequiredPermissions* needs) {
  needs->writes.push_back(kv::RangeOf(key, range_end));
}

// ---- KV.

void Add(const etcdserverpb::RangeRequest& request,
         RequiredPermissions* needs) {
  Read(request.key(), request.range_end(), needs);
}

void Add(const etcdserverpb::PutRequest& request, RequiredPermissions* needs) {
  RequireWrite(request.key(), "", needs);
  if (request.prev_kv()) Read(request.key(), "", needs);
  if (request.lease() != 0) needs->written_leases.push_back(request.lease());
}

void Add(const etcdserverpb::DeleteRangeRequest& request,
         RequiredPermissions* needs) {
  RequireWrite(request.key(), request.range_end(), needs);
  if (request.prev_kv()) Read(request.key(), request.range_end(), needs);
}

void Add(const etcdserverpb::TxnRequest& request, RequiredPermissions* needs);

void Add(const google::protobuf::RepeatedPtrField<etcdserverpb::RequestOp>&
             operations,
         RequiredPermissions* needs) {
  for (const etcdserverpb::RequestOp& operation : operations) {
    if (operation.has_request_range()) Add(operation.request_range(), needs);
    if (operation.has_request_put()) Add(operation.request_put(), needs);
    if (operation.has_request_delete_range()) {
      Add(operation.request_delete_range(), needs);
    }
    if (operation.has_request_txn()) Add(operation.request_txn(), needs);
  }
}

// A transaction requires the permissions of both branches, whichever runs.
void Add(const etcdserverpb::TxnRequest& request, RequiredPermissions* needs) {
  for (const etcdserverpb::Compare& compare : request.compare()) {
    Read(compare.key(), compare.range_end(), needs);
  }
  Add(request.success(), needs);
  Add(request.failure(), needs);
}

// ---- Watches and leases.

void Add(const etcdserverpb::WatchCreateRequest& request,
         RequiredPermissions* needs) {
  const std::string first_key(1, '\0');
  Read(request.key().empty() ? first_key : request.key(), request.range_end(),
       needs);
}

void Add(const etcdserverpb::LeaseGrantRequest& /*request*/,
         RequiredPermissions* /*needs*/) {}
void Add(const etcdserverpb::LeaseRevokeRequest& request,
         RequiredPermissions* needs) {
  needs->written_leases.push_back(request.id());
}
void Add(const etcdserverpb::LeaseKeepAliveRequest& request,
         RequiredPermissions* needs) {
  needs->written_leases.push_back(request.id());
}
void Add(const etcdserverpb::LeaseTimeToLiveRequest& request,
         RequiredPermissions* needs) {
  needs->read_leases.push_back(request.id());
}
void Add(const etcdserverpb::LeaseLeasesRequest& /*request*/,
         RequiredPermissions* needs) {
  needs->reads_all_leases = true;
}

// ---- Locks and elections.

void Contend(absl::string_view name, int64_t lease,
             RequiredPermissions* needs) {
  const etcdserverpb::RangeRequest contenders = ContendersOf(name);
  Read(contenders.key(), contenders.range_end(), needs);
  RequireWrite(contenders.key(), contenders.range_end(), needs);
  if (lease != 0) needs->written_leases.push_back(lease);
}

void Add(const v3lockpb::LockRequest& request, RequiredPermissions* needs) {
  Contend(request.name(), request.lease(), needs);
}
void Add(const v3lockpb::UnlockRequest& request, RequiredPermissions* needs) {
  RequireWrite(request.key(), "", needs);
}
void Add(const v3electionpb::CampaignRequest& request,
         RequiredPermissions* needs) {
  Contend(request.name(), request.lease(), needs);
}
void Add(const v3electionpb::LeaderRequest& request,
         RequiredPermissions* needs) {
  Add(ContendersOf(request.name()), needs);
}
void Add(const v3electionpb::ProclaimRequest& request,
         RequiredPermissions* needs) {
  Read(request.leader().key(), "", needs);
  RequireWrite(request.leader().key(), "", needs);
  if (request.leader().lease() != 0) {
    needs->written_leases.push_back(request.leader().lease());
  }
}
void Add(const v3electionpb::ResignRequest& request,
         RequiredPermissions* needs) {
  Read(request.leader().key(), "", needs);
  RequireWrite(request.leader().key(), "", needs);
}

// Fills `needs` and returns true if `message` has type `Request`.
template <typename Request>
bool AddIf(const Message& message, RequiredPermissions* needs) {
  if (message.GetDescriptor() != Request::descriptor()) return false;
  needs->who = Who::kAnyUser;
  Add(static_cast<const Request&>(message), needs);
  return true;
}

template <typename... Requests>
bool AddIfAny(const Message& message, RequiredPermissions* needs) {
  return (AddIf<Requests>(message, needs) || ...);
}

template <typename Request>
const Request* As(const Message& message) {
  return message.GetDescriptor() == Request::descriptor()
             ? &static_cast<const Request&>(message)
             : nullptr;
}

// Returns true if the request may be authorized against stale local state. This
// includes watches, which must start even without a leader because clients do
// not retry a refused watch.
bool MayBeStale(const Message& message) {
  const auto* range = As<etcdserverpb::RangeRequest>(message);
  const auto* txn = As<etcdserverpb::TxnRequest>(message);
  return (range != nullptr && range->serializable()) ||
         (txn != nullptr && kv::IsSerializable(*txn)) ||
         As<etcdserverpb::WatchCreateRequest>(message) != nullptr;
}

// ---- Everything else.

RequiredPermissions NeedsOfAdministration(const Message& message) {
  if (As<etcdserverpb::StatusRequest>(message) != nullptr ||
      As<etcdserverpb::MemberListRequest>(message) != nullptr) {
    return {.who = Who::kAnyUser, .may_be_stale = true};
  }
  if (const auto* alarm = As<etcdserverpb::AlarmRequest>(message);
      alarm != nullptr && alarm->action() == etcdserverpb::AlarmRequest::GET) {
    return {.who = Who::kAnyUser, .may_be_stale = true};
  }
  if (As<etcdserverpb::AuthenticateRequest>(message) != nullptr ||
      As<grpc::health::v1::HealthCheckRequest>(message) != nullptr) {
    return {.who = Who::kAnybody};
  }
  if (const auto* get = As<etcdserverpb::AuthUserGetRequest>(message)) {
    return {.or_user = get->name()};
  }
  if (const auto* get = As<etcdserverpb::AuthRoleGetRequest>(message)) {
    return {.or_holder = get->role()};
  }
  return {};
}

}  // namespace

RequiredPermissions PermissionsFor(const Message& request) {
  RequiredPermissions needs;
  const bool uses_keys = AddIfAny<
      etcdserverpb::RangeRequest, etcdserverpb::PutRequest,
      etcdserverpb::DeleteRangeRequest, etcdserverpb::TxnRequest,
      etcdserverpb::WatchCreateRequest, etcdserverpb::LeaseGrantRequest,
      etcdserverpb::LeaseRevokeRequest, etcdserverpb::LeaseTimeToLiveRequest,
      etcdserverpb::LeaseKeepAliveRequest, etcdserverpb::LeaseLeasesRequest,
      v3lockpb::LockRequest, v3lockpb::UnlockRequest,
      v3electionpb::CampaignRequest, v3electionpb::LeaderRequest,
      v3electionpb::ProclaimRequest, v3electionpb::ResignRequest>(request,
                                                                  &needs);
  if (!uses_keys) return NeedsOfAdministration(request);
  needs.may_be_stale = MayBeStale(request);
  // Remove duplicates, because transactions often use the same lease
  // repeatedly.
  std::vector<int64_t>& leases = needs.written_leases;
  std::sort(leases.begin(), leases.end());
  leases.erase(std::unique(leases.begin(), leases.end()), leases.end());
  return needs;
}

bool IsAlwaysAuthorized(const google::protobuf::Descriptor& type) {
  return absl::StartsWith(type.name(), "Auth") ||
         absl::StartsWith(type.name(), "Member") ||
         &type == etcdserverpb::AlarmRequest::descriptor() ||
         &type == etcdserverpb::LeaseTimeToLiveRequest::descriptor() ||
         &type == etcdserverpb::LeaseLeasesRequest::descriptor() ||
         &type == v3electionpb::LeaderRequest::descriptor();
}

}  // namespace jaco::server
