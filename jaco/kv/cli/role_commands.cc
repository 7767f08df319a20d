#include "jaco/kv/cli/role_commands.h"

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/error.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cli/command_words.h"
#include "jaco/kv/cli/command_range.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/auth.pb.h"

namespace jaco::cmd {
namespace {

namespace pb = etcdserverpb;

struct RoleOptions {
  std::string role;
  std::string access;
  KeyRange range;
};

int GrantPermission(CliSession& session, const RoleOptions& options) {
  pb::AuthRoleGrantPermissionRequest grant;
  grant.set_name(options.role);
  authpb::Permission::Type type = authpb::Permission::READ;
  authpb::Permission::Type_Parse(absl::AsciiStrToUpper(options.access), &type);
  grant.mutable_perm()->set_permtype(type);
  const absl::Status range = SetRange(options.range, grant.mutable_perm());
  if (!range.ok()) return session.Fail(range);
  SessionKvClient keys(&session);
  pb::AuthRoleAddRequest add;
  add.set_name(options.role);
  absl::Status status =
      keys.Ask<pb::AuthRoleAddResponse>("/auth/role/add", add).status();
  if (status.ok() || CodeOf(status) == ErrorCode::kConflict) {
    status =
        keys.Ask<pb::AuthRoleGrantPermissionResponse>("/auth/role/grant", grant)
            .status();
  }
  if (!status.ok()) return Fail(session, status);
  return session.Say(
      Line("Granted to role ", options.role,
           "; give it to a token with --role keys:", options.role));
}

int RevokePermission(CliSession& session, const RoleOptions& options) {
  pb::AuthRoleRevokePermissionRequest request;
  request.set_role(options.role);
  const absl::Status range = SetRange(options.range, &request);
  if (!range.ok()) return session.Fail(range);
  const auto done =
      SessionKvClient(&session).Ask<pb::AuthRoleRevokePermissionResponse>(
          "/auth/role/revoke", request);
  if (!done.ok()) return Fail(session, done.status());
  return session.Say(Line("Revoked from role ", options.role));
}

int DeleteRole(CliSession& session, const RoleOptions& options) {
  pb::AuthRoleDeleteRequest request;
  request.set_role(options.role);
  const auto done = SessionKvClient(&session).Ask<pb::AuthRoleDeleteResponse>(
      "/auth/role/delete", request);
  if (!done.ok()) return Fail(session, done.status());
  return session.Say(Line("Deleted role ", options.role));
}

int ListRoles(CliSession& session) {
  SessionKvClient keys(&session);
  const auto list = keys.Ask<pb::AuthRoleListResponse>(
      "/auth/role/list", pb::AuthRoleListRequest());
  if (!list.ok()) return Fail(session, list.status());
  Rows rows = {{"ROLE", "ACCESS", "KEY", "END"}};
  std::vector<std::string> objects;
  for (const std::string& name : list->roles()) {
    pb::AuthRoleGetRequest request;
    request.set_role(name);
    const auto role =
        keys.Ask<pb::AuthRoleGetResponse>("/auth/role/get", request);
    if (!role.ok()) return Fail(session, role.status());
    if (role->perm().empty()) rows.push_back({name, "", "", ""});
    std::vector<std::string> permissions;
    for (const authpb::Permission& one : role->perm()) {
      rows.push_back(
          {name,
           absl::AsciiStrToLower(authpb::Permission::Type_Name(one.permtype())),
           one.key(), one.range_end()});
      etcd::AppendGatewayJson(one, &permissions.emplace_back());
    }
    objects.push_back(absl::StrCat(R"({"name":)", JsonString(name),
                                   R"(,"perm":[)",
                                   absl::StrJoin(permissions, ","), "]}"));
  }
  if (session.output() == "table") return session.Say(Columns(rows));
  return session.PrintBody(
      absl::StrCat(R"({"roles":[)", absl::StrJoin(objects, ","), "]}"));
}

}  // namespace

void AddRoleCommands(CommandLine& line) {
  const auto options = std::make_shared<RoleOptions>();
  const auto add = [&](const std::string& verb, const std::string& help,
                       const std::string& example, auto run) {
    Command command = line.Add(
        "role " + verb, help, absl::StrCat("role ", verb, " ", example),
        [options, run](CliSession& session) { return run(session, *options); });
    command.Required("role", &options->role, "Name of the role");
    return command;
  };
  line.Group(
      "role",
      "Manage key roles (RBAC), which give tokens and users access to keys");
  Command grant =
      add("grant",
          "Grant a key role access to keys; creates it if it does not exist",
          "shop readwrite shop/ --prefix", GrantPermission);
  grant.RequiredChoice("access", &options->access,
                       {"read", "write", "readwrite"}, "Permission to grant");
  AddRangeOptions(grant, &options->range);
  Command revoke =
      add("revoke", "Revoke a key role's permission for exactly these keys",
          "shop shop/ --prefix", RevokePermission);
  AddRangeOptions(revoke, &options->range);
  add("delete", "Delete a key role", "shop", DeleteRole);
  line.Add("role list", "List the key roles and their permissions", "role list",
           ListRoles)
      .Output();
}

}  // namespace jaco::cmd
