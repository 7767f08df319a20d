#include "jaco/auth/cli/acl_commands.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "jaco/auth/acl/acl_state.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"
#include "jaco/cli/call_status.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/hcl/tree.h"
#include "jaco/net/api/query.h"
#include "jaco/server/permissions.h"

namespace jaco::cmd {
namespace {

struct AclOptions {
  std::string name;
  std::string description;
  std::string file;
  std::string name_space = "default";
  std::string attach;
  std::string job;
  std::vector<std::string> jobs;
  std::vector<std::string> allowed;
  std::vector<std::string> policies;
};

absl::StatusOr<Json> AskAcl(CliSession& session,
                            const CliSession::Request& request) {
  const auto outcome = session.CallLeader(request);
  if (outcome.error) return StatusOf(outcome);
  return Json::Parse(outcome.body).value_or(Json());
}

int ShowAcl(CliSession& session, const std::string& target,
            std::string (*format)(const Json&)) {
  const auto answer = AskAcl(session, {"GET", target});
  if (!answer.ok()) return Fail(session, answer.status());
  return session.output() == "table" ? session.Say(format(*answer))
                                     : session.PrintBody(answer->Serialize());
}

int ChangeAcl(CliSession& session, const CliSession::Request& request,
              const std::string& done) {
  const auto outcome = session.CallLeader(request);
  return outcome.error ? session.Fail(*outcome.error) : session.Say(done);
}

std::vector<std::string> NamesIn(const Json& list) {
  std::vector<std::string> names;
  for (const Json& item : list.Items()) names.push_back(item["Name"].Text());
  return names;
}

absl::Status CheckKnown(absl::string_view kind, absl::string_view name,
                        const std::vector<std::string>& known,
                        absl::string_view list_command) {
  if (std::ranges::count(known, name) > 0) return absl::OkStatus();
  const std::string hint = hcl::DidYouMean(name, known);
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat("unknown ", kind, " \"", ShowBytes(name), "\"",
                                hint.empty() ? absl::StrCat("; see `jaco ",
                                                            list_command, "`")
                                             : hint));
}

absl::Status CheckPolicies(CliSession& session,
                           const std::vector<std::string>& names) {
  if (names.empty()) return absl::OkStatus();
  const auto list = AskAcl(session, {"GET", "/v1/acl/policies"});
  if (!list.ok()) return list.status();
  const std::vector<std::string> known = NamesIn(*list);
  absl::Status status;
  for (const std::string& name : names) {
    status.Update(CheckKnown("policy", name, known, "acl policy list"));
  }
  return status;
}

absl::Status CheckKeyRole(CliSession& session, absl::string_view name) {
  const auto list = AskAcl(session, {"POST", "/v1/etcd/auth/role/list", "{}"});
  if (!list.ok()) return list.status();
  std::vector<std::string> known = {"root"};
  for (const Json& role : (*list)["roles"].Items()) {
    known.push_back(role.Text());
  }
  return CheckKnown("key role", name, known, "role list");
}

// ---- Policies.

std::string PolicyTarget(const AclOptions& options) {
  return "/v1/acl/policy/" + net::PercentEncode(options.name);
}

// Returns the attributes of a block that grants the values of --allow.
std::string GrantLines(std::vector<std::string> allowed,
                       absl::string_view indent) {
  const bool writes = std::erase(allowed, "write") > 0;
  const bool reads = std::erase(allowed, "read") > 0;
  std::string lines;
  if (writes || reads) {
    lines =
        absl::StrCat(indent, "policy = \"", writes ? "write" : "read", "\"\n");
  }
  if (allowed.empty()) return lines;
  return absl::StrCat(lines, indent, "capabilities = ", JsonStrings(allowed),
                      "\n");
}

absl::StatusOr<std::string> PolicyRulesOf(const AclOptions& options,
                                          const CliWorld& world) {
  const bool has_scope =
      !options.jobs.empty() ||
      (options.name_space != "default" && options.attach.empty());
  if (options.file.empty() == options.allowed.empty() ||
      (!options.file.empty() && has_scope)) {
    return MakeError(ErrorCode::kValidationFailed,
                     "specify either a file with rules, or --allow with "
                     "optional --namespace and --job");
  }
  if (!options.file.empty()) {
    const auto text =
        ReadInput(options.file, fsm::AclState::kPolicyBytesMax, world.in);
    return text.ok() ? DecodeText(*text) : text;
  }
  std::string rules =
      absl::StrCat("namespace ", JsonString(options.name_space), " {\n");
  if (options.jobs.empty()) rules += GrantLines(options.allowed, "  ");
  for (const std::string& job : options.jobs) {
    absl::StrAppend(&rules, "  job ", JsonString(job), " {\n",
                    GrantLines(options.allowed, "    "), "  }\n");
  }
  return rules + "}\n";
}

int ApplyPolicy(CliSession& session, const AclOptions& options) {
  const auto rules = PolicyRulesOf(options, session.world());
  if (!rules.ok()) return session.Fail(rules.status());
  std::string body = absl::StrCat(
      R"({"Name":)", JsonString(options.name), R"(,"Description":)",
      JsonString(options.description), R"(,"Rules":)", JsonString(*rules));
  if (!options.attach.empty()) {
    absl::StrAppend(&body, R"(,"JobACL":{"Namespace":)",
                    JsonString(options.name_space), R"(,"JobID":)",
                    JsonString(options.attach), "}");
  }
  return ChangeAcl(session, {"PUT", PolicyTarget(options), body + "}"},
                   Line("Applied policy ", options.name));
}

int ListAclPolicies(CliSession& session, const AclOptions& /*options*/) {
  return ShowAcl(session, "/v1/acl/policies", [](const Json& list) {
    Rows rows = {{"NAME", "ATTACHED TO", "DESCRIPTION"}};
    for (const Json& policy : list.Items()) {
      std::string attached = policy["JobACL"]["Namespace"].Text();
      for (const char* part : {"JobID", "Group", "Task"}) {
        const std::string name = policy["JobACL"][part].Text();
        if (!name.empty()) absl::StrAppend(&attached, "/", name);
      }
      rows.push_back(
          {policy["Name"].Text(), attached, policy["Description"].Text()});
    }
    return Columns(rows);
  });
}

int ShowAclPolicy(CliSession& session, const AclOptions& options) {
  return ShowAcl(session, PolicyTarget(options), [](const Json& policy) {
    const std::string rules = ShowText(policy["Rules"].Text());
    return rules + (rules.ends_with('\n') ? "" : "\n");
  });
}

int DeleteAclPolicy(CliSession& session, const AclOptions& options) {
  const absl::Status known = CheckPolicies(session, {options.name});
  if (!known.ok()) return Fail(session, known);
  return ChangeAcl(session, {"DELETE", PolicyTarget(options)},
                   Line("Deleted policy ", options.name));
}

// ---- Roles.

// Returns an empty string if there is no such role.
std::string RoleIdIn(const Json& roles, const std::string& name) {
  for (const Json& role : roles.Items()) {
    if (role["Name"].Text() == name) return role["ID"].Text();
  }
  return "";
}

int ApplyAclRole(CliSession& session, const AclOptions& options) {
  const auto roles = AskAcl(session, {"GET", "/v1/acl/roles"});
  const absl::Status status =
      roles.ok() ? CheckPolicies(session, options.policies) : roles.status();
  if (!status.ok()) return Fail(session, status);
  const auto link = [](std::string* out, const std::string& name) {
    absl::StrAppend(out, R"({"Name":)", JsonString(name), "}");
  };
  std::string body = absl::StrCat(
      R"({"ID":)", JsonString(RoleIdIn(*roles, options.name)), R"(,"Name":)",
      JsonString(options.name), R"(,"Description":)",
      JsonString(options.description), R"(,"Policies":[)",
      absl::StrJoin(options.policies, ",", link), "]}");
  return ChangeAcl(session, {"PUT", "/v1/acl/role", std::move(body)},
                   Line("Applied role ", options.name,
                        "; give it to a token with --role acl:", options.name));
}

int ListAclRoles(CliSession& session, const AclOptions& /*options*/) {
  return ShowAcl(session, "/v1/acl/roles", [](const Json& list) {
    Rows rows = {{"NAME", "POLICIES", "DESCRIPTION"}};
    for (const Json& role : list.Items()) {
      rows.push_back({role["Name"].Text(),
                      absl::StrJoin(NamesIn(role["Policies"]), ","),
                      role["Description"].Text()});
    }
    return Columns(rows);
  });
}

int DeleteAclRole(CliSession& session, const AclOptions& options) {
  const auto roles = AskAcl(session, {"GET", "/v1/acl/roles"});
  const absl::Status status = roles.ok()
                                  ? CheckKnown("ACL role", options.name,
                                               NamesIn(*roles), "acl role list")
                                  : roles.status();
  if (!status.ok()) return Fail(session, status);
  return ChangeAcl(session,
                   {"DELETE", "/v1/acl/role/" + RoleIdIn(*roles, options.name)},
                   Line("Deleted role ", options.name));
}

int ShowOwnPermissions(CliSession& session, const AclOptions& options) {
  return ShowAcl(
      session,
      absl::StrCat("/v1/acl/permissions?namespace=",
                   net::PercentEncode(options.name_space),
                   "&job=", net::PercentEncode(options.job)),
      [](const Json& own) {
        const auto flag = [&own](const char* name) {
          return own[name].IsTrue() ? "yes" : "no";
        };
        return Columns({{"Identity:", own["Identity"].Text()},
                        {"Operator:", flag("Operator")},
                        {"Privileged:", flag("Privileged")},
                        {"Read-only:", flag("ReadOnly")},
                        {"Capabilities:", Joined(own["Capabilities"])}});
      });
}

}  // namespace

absl::Status CheckTokenNames(CliSession& session,
                             const std::vector<std::string>& policies,
                             const std::vector<std::string>& roles) {
  absl::Status status = CheckPolicies(session, policies);
  for (absl::string_view role : roles) {
    if (status.ok() && absl::ConsumePrefix(&role, server::kKeyRolePrefix)) {
      status = CheckKeyRole(session, role);
    }
  }
  return status;
}

void AddAclCommands(CommandLine& line) {
  const auto options = std::make_shared<AclOptions>();
  const auto add = [&](const std::string& path, const std::string& help,
                       const std::string& example, auto run) {
    return line.Add(
        path, help, path + example,
        [options, run](CliSession& session) { return run(session, *options); });
  };
  line.Group("acl", "Manage access control (RBAC) for namespaces and jobs");
  line.Group("acl policy", "Manage policies, which grant permissions");
  line.Group("acl role", "Manage ACL roles, which group policies");
  add("acl policy apply", "Create or replace a policy",
      " web-debug --job web --allow read,read-logs,alloc-exec", ApplyPolicy)
      .Required("name", &options->name, "Name of the policy")
      .Option("file", &options->file,
              "File with rules in HCL or JSON, or - for standard input")
      .List("--allow", &options->allowed,
            "Grant read, write, or capabilities such as read-logs, read-fs, "
            "alloc-exec, run-action and scale-job")
      .Option("--namespace", &options->name_space,
              "Use this namespace; with --allow, * matches any text")
      .List("--job", &options->jobs,
            "Limit --allow to these jobs; * matches any text")
      .Option("--attach", &options->attach,
              "Let the templates of this job read the variables that the "
              "policy grants")
      .Option("--description", &options->description, "Describe the policy");
  add("acl policy list", "List policies", "", ListAclPolicies).Output();
  add("acl policy show", "Show the rules of a policy", " web-debug",
      ShowAclPolicy)
      .Required("name", &options->name, "Name of the policy")
      .Output();
  add("acl policy delete", "Delete a policy", " web-debug", DeleteAclPolicy)
      .Required("name", &options->name, "Name of the policy");
  add("acl role apply", "Create or replace an ACL role",
      " on-call --policy web-debug", ApplyAclRole)
      .Required("name", &options->name, "Name of the role")
      .List("--policy", &options->policies, "Include these policies")
      .Option("--description", &options->description, "Describe the role");
  add("acl role list", "List ACL roles and their policies", "", ListAclRoles)
      .Output();
  add("acl role delete", "Delete an ACL role", " on-call", DeleteAclRole)
      .Required("name", &options->name, "Name of the role");
  add("acl whoami", "Show your identity and permissions", " --job web",
      ShowOwnPermissions)
      .Option("--namespace", &options->name_space,
              "Show the permissions in this namespace")
      .Option("--job", &options->job, "Show the permissions for this job")
      .Output();
}

}  // namespace jaco::cmd
