#include "jaco/kv/proto/methods.h"

#include <cstddef>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/check.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/election.pb.h"
#include "jaco/kv/proto/health.pb.h"
#include "jaco/kv/proto/lock.pb.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::etcd {
namespace {

struct GatewayPath {
  absl::string_view method;
  absl::string_view path;
};

// The gateway's paths, which cannot be derived from the method names.
constexpr GatewayPath kGatewayPaths[] = {
    {"etcdserverpb.KV.Range", "/kv/range"},
    {"etcdserverpb.KV.Put", "/kv/put"},
    {"etcdserverpb.KV.DeleteRange", "/kv/deleterange"},
    {"etcdserverpb.KV.Txn", "/kv/txn"},
    {"etcdserverpb.KV.Compact", "/kv/compaction"},
    {"etcdserverpb.Watch.Watch", "/watch"},
    {"etcdserverpb.Lease.LeaseGrant", "/lease/grant"},
    {"etcdserverpb.Lease.LeaseRevoke", "/lease/revoke"},
    {"etcdserverpb.Lease.LeaseRevoke", "/kv/lease/revoke"},
    {"etcdserverpb.Lease.LeaseKeepAlive", "/lease/keepalive"},
    {"etcdserverpb.Lease.LeaseTimeToLive", "/lease/timetolive"},
    {"etcdserverpb.Lease.LeaseTimeToLive", "/kv/lease/timetolive"},
    {"etcdserverpb.Lease.LeaseLeases", "/lease/leases"},
    {"etcdserverpb.Lease.LeaseLeases", "/kv/lease/leases"},
    {"etcdserverpb.Cluster.MemberAdd", "/cluster/member/add"},
    {"etcdserverpb.Cluster.MemberRemove", "/cluster/member/remove"},
    {"etcdserverpb.Cluster.MemberUpdate", "/cluster/member/update"},
    {"etcdserverpb.Cluster.MemberList", "/cluster/member/list"},
    {"etcdserverpb.Cluster.MemberPromote", "/cluster/member/promote"},
    {"etcdserverpb.Maintenance.Alarm", "/maintenance/alarm"},
    {"etcdserverpb.Maintenance.Status", "/maintenance/status"},
    {"etcdserverpb.Maintenance.Defragment", "/maintenance/defragment"},
    {"etcdserverpb.Maintenance.Hash", "/maintenance/hash"},
    {"etcdserverpb.Maintenance.HashKV", "/maintenance/hashkv"},
    {"etcdserverpb.Maintenance.Snapshot", "/maintenance/snapshot"},
    {"etcdserverpb.Maintenance.MoveLeader", "/maintenance/transfer-leadership"},
    {"etcdserverpb.Maintenance.Downgrade", "/maintenance/downgrade"},
    {"etcdserverpb.Auth.AuthEnable", "/auth/enable"},
    {"etcdserverpb.Auth.AuthDisable", "/auth/disable"},
    {"etcdserverpb.Auth.AuthStatus", "/auth/status"},
    {"etcdserverpb.Auth.Authenticate", "/auth/authenticate"},
    {"etcdserverpb.Auth.UserAdd", "/auth/user/add"},
    {"etcdserverpb.Auth.UserGet", "/auth/user/get"},
    {"etcdserverpb.Auth.UserList", "/auth/user/list"},
    {"etcdserverpb.Auth.UserDelete", "/auth/user/delete"},
    {"etcdserverpb.Auth.UserChangePassword", "/auth/user/changepw"},
    {"etcdserverpb.Auth.UserGrantRole", "/auth/user/grant"},
    {"etcdserverpb.Auth.UserRevokeRole", "/auth/user/revoke"},
    {"etcdserverpb.Auth.RoleAdd", "/auth/role/add"},
    {"etcdserverpb.Auth.RoleGet", "/auth/role/get"},
    {"etcdserverpb.Auth.RoleList", "/auth/role/list"},
    {"etcdserverpb.Auth.RoleDelete", "/auth/role/delete"},
    {"etcdserverpb.Auth.RoleGrantPermission", "/auth/role/grant"},
    {"etcdserverpb.Auth.RoleRevokePermission", "/auth/role/revoke"},
    {"v3lockpb.Lock.Lock", "/lock/lock"},
    {"v3lockpb.Lock.Unlock", "/lock/unlock"},
    {"v3electionpb.Election.Campaign", "/election/campaign"},
    {"v3electionpb.Election.Proclaim", "/election/proclaim"},
    {"v3electionpb.Election.Leader", "/election/leader"},
    {"v3electionpb.Election.Observe", "/election/observe"},
    {"v3electionpb.Election.Resign", "/election/resign"},
};

struct Table {
  Table();

  void AddService(const google::protobuf::ServiceDescriptor* service);

  std::vector<Method> methods;
  // The keys point into `methods` and kGatewayPaths. The maps are never
  // iterated.
  absl::flat_hash_map<absl::string_view, const Method*> by_grpc_path;
  absl::flat_hash_map<absl::string_view, const Method*> by_gateway_path;
};

void Table::AddService(const google::protobuf::ServiceDescriptor* service) {
  for (int i = 0; i < service->method_count(); ++i) {
    Method& method = methods.emplace_back();
    method.number = static_cast<int>(methods.size()) - 1;
    method.descriptor = service->method(i);
    method.grpc_path =
        absl::StrCat("/", service->full_name(), "/", method.descriptor->name());
    for (const GatewayPath& entry : kGatewayPaths) {
      if (entry.method != method.descriptor->full_name()) continue;
      method.gateway_paths.emplace_back(entry.path);
    }
  }
}

Table::Table() {
  const google::protobuf::FileDescriptor* const files[] = {
      etcdserverpb::RangeRequest::descriptor()->file(),
      etcdserverpb::StatusRequest::descriptor()->file(),
      v3lockpb::LockRequest::descriptor()->file(),
      v3electionpb::LeaderRequest::descriptor()->file(),
      grpc::health::v1::HealthCheckRequest::descriptor()->file(),
  };
  for (const auto* file : files) {
    for (int i = 0; i < file->service_count(); ++i) {
      AddService(file->service(i));
    }
  }
  for (const Method& method : methods) {
    by_grpc_path[method.grpc_path] = &method;
    for (const std::string& path : method.gateway_paths) {
      by_gateway_path[path] = &method;
    }
  }
}

const Table& TheTable() {
  static const auto& table = *new Table;
  return table;
}

}  // namespace

absl::Span<const Method> Methods() { return TheTable().methods; }

absl::StatusOr<const Method*> FindGrpcMethod(absl::string_view path) {
  const auto& methods = TheTable().by_grpc_path;
  const auto found = methods.find(path);
  if (found != methods.end()) return found->second;
  const size_t slash = path.rfind('/');
  if (!absl::StartsWith(path, "/") || slash == 0) {
    return absl::UnimplementedError(
        absl::StrCat("malformed method name: \"", path, "\""));
  }
  const absl::string_view service = path.substr(1, slash - 1);
  for (const Method& method : Methods()) {
    if (method.descriptor->service()->full_name() != service) continue;
    return absl::UnimplementedError(absl::StrCat(
        "unknown method ", path.substr(slash + 1), " for service ", service));
  }
  return absl::UnimplementedError(absl::StrCat("unknown service ", service));
}

const Method* FindGatewayMethod(absl::string_view path) {
  for (const absl::string_view root : {"/v3/", "/v3beta/", "/v3alpha/"}) {
    if (!absl::StartsWith(path, root)) continue;
    const auto& methods = TheTable().by_gateway_path;
    const auto found = methods.find(path.substr(root.size() - 1));
    return found == methods.end() ? nullptr : found->second;
  }
  return nullptr;
}

std::unique_ptr<google::protobuf::Message> NewMessage(
    const google::protobuf::Descriptor* type) {
  auto* factory = google::protobuf::MessageFactory::generated_factory();
  const google::protobuf::Message* prototype = factory->GetPrototype(type);
  JACO_CHECK_MSG(prototype != nullptr, type->full_name());
  return std::unique_ptr<google::protobuf::Message>(prototype->New());
}

absl::Status ParseRequest(absl::string_view bytes,
                          google::protobuf::Message* request) {
  if (bytes.size() <= INT32_MAX &&
      request->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return absl::OkStatus();
  }
  return absl::InternalError(
      "grpc: error unmarshalling request: unexpected EOF");
}

}  // namespace jaco::etcd
