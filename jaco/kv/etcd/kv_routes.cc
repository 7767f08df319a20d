#include "jaco/kv/etcd/kv_routes.h"

#include <string>
#include <utility>

#include "jaco/base/error.h"
#include "jaco/kv/etcd/operator_calls.h"
#include "jaco/server/permissions.h"

namespace jaco::net {
namespace {

// The paths of etcd's gateway.
constexpr char kRange[] = "/v3/kv/range";
constexpr char kPut[] = "/v3/kv/put";
constexpr char kDeleteRange[] = "/v3/kv/deleterange";
constexpr char kTxn[] = "/v3/kv/txn";
constexpr char kCompaction[] = "/v3/kv/compaction";
constexpr char kWatch[] = "/v3/watch";
constexpr char kGrant[] = "/v3/lease/grant";
constexpr char kRevoke[] = "/v3/lease/revoke";
constexpr char kKeepAlive[] = "/v3/lease/keepalive";
constexpr char kTimeToLive[] = "/v3/lease/timetolive";
constexpr char kLeases[] = "/v3/lease/leases";
constexpr char kAlarm[] = "/v3/maintenance/alarm";
constexpr char kDefragment[] = "/v3/maintenance/defragment";
constexpr char kRoleList[] = "/v3/auth/role/list";
constexpr char kRoleGet[] = "/v3/auth/role/get";
constexpr char kRoleAdd[] = "/v3/auth/role/add";
constexpr char kRoleDelete[] = "/v3/auth/role/delete";
constexpr char kRoleGrant[] = "/v3/auth/role/grant";
constexpr char kRoleRevoke[] = "/v3/auth/role/revoke";

absl::Status CheckKeys(const RouteCall& call) {
  if (call.context.keys == nullptr) {
    return MakeError(ErrorCode::kNotFound, "this server has no key store");
  }
  const auto& rights = call.caller.rights;
  if (rights == nullptr || !rights->key_roles.empty()) return absl::OkStatus();
  return MakeError(ErrorCode::kPermissionDenied,
                   "this token has no key store role (keys:ROLE)");
}

template <const char* kPath>
void Ask(RouteCall call) {
  if (const absl::Status may = CheckKeys(call); !may.ok()) {
    return call.answer.Fail(may);
  }
  auto reply = std::move(call.answer).Then<std::string>([](std::string body) {
    return HttpResponse{.body = std::move(body)};
  });
  call.context.keys->Ask(call.caller, kPath, call.body, std::move(reply));
}

void Watch(RouteCall call) {
  if (const absl::Status may = CheckKeys(call); !may.ok()) {
    return call.answer.Fail(may);
  }
  HttpResponse response;
  response.stream = call.context.keys->Open(call.caller, kWatch, call.body);
  call.answer.Send(std::move(response));
}

constexpr RouteTraits kValues = {.has_value = true};
constexpr RouteTraits kTransaction = {.has_value = true,
                                      .handler_checks_read_only = true};

constexpr Route kRoutes[] = {
    {"POST", "/v1/etcd/kv/range", Access::kByPermissions, ReadFrom::kLeader,
     Ask<kRange>},
    {"POST", "/v1/etcd/kv/put", Access::kByPermissions, ReadFrom::kNothing,
     Ask<kPut>, kValues},
    {"POST", "/v1/etcd/kv/deleterange", Access::kByPermissions,
     ReadFrom::kNothing, Ask<kDeleteRange>},
    {"POST", "/v1/etcd/kv/txn", Access::kByPermissions, ReadFrom::kNothing,
     Ask<kTxn>, kTransaction},
    {"POST", "/v1/etcd/kv/compaction", Access::kOperator, ReadFrom::kNothing,
     Ask<kCompaction>},
    {"POST", "/v1/etcd/watch", Access::kByPermissions, ReadFrom::kLeader,
     Watch},
    {"POST", "/v1/etcd/lease/grant", Access::kByPermissions, ReadFrom::kNothing,
     Ask<kGrant>},
    {"POST", "/v1/etcd/lease/revoke", Access::kByPermissions,
     ReadFrom::kNothing, Ask<kRevoke>},
    {"POST", "/v1/etcd/lease/keepalive", Access::kByPermissions,
     ReadFrom::kNothing, Ask<kKeepAlive>},
    {"POST", "/v1/etcd/lease/timetolive", Access::kByPermissions,
     ReadFrom::kLeader, Ask<kTimeToLive>},
    {"POST", "/v1/etcd/lease/leases", Access::kByPermissions, ReadFrom::kLeader,
     Ask<kLeases>},
    {"POST", "/v1/etcd/maintenance/alarm", Access::kOperator,
     ReadFrom::kNothing, Ask<kAlarm>},
    {"POST",
     "/v1/etcd/maintenance/defragment",
     Access::kOperator,
     ReadFrom::kNothing,
     Ask<kDefragment>,
     {.waits = true}},
    {"POST", "/v1/etcd/auth/role/list", Access::kOperator, ReadFrom::kLeader,
     Ask<kRoleList>},
    {"POST", "/v1/etcd/auth/role/get", Access::kOperator, ReadFrom::kLeader,
     Ask<kRoleGet>},
    {"POST", "/v1/etcd/auth/role/add", Access::kOperator, ReadFrom::kNothing,
     Ask<kRoleAdd>},
    {"POST", "/v1/etcd/auth/role/delete", Access::kOperator, ReadFrom::kNothing,
     Ask<kRoleDelete>},
    {"POST", "/v1/etcd/auth/role/grant", Access::kOperator, ReadFrom::kNothing,
     Ask<kRoleGrant>},
    {"POST", "/v1/etcd/auth/role/revoke", Access::kOperator, ReadFrom::kNothing,
     Ask<kRoleRevoke>},
};

}  // namespace

RouteList KvRoutes() { return {&kJacoPaths, kRoutes}; }

}  // namespace jaco::net
