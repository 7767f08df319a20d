// Plans the import of ACL policies and roles. They are validated by the
// functions and against the limits that the servers use.

#include <cstddef>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/auth/acl/acl_json.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/ops/cli/nomad/planner.h"

namespace jaco::cmd::nomad {
namespace {

absl::Status CheckAclLimit(size_t count, size_t limit, absl::string_view what) {
  if (count <= limit) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("jaco allows at most ", limit, " ", what));
}

absl::string_view DifferenceOfPolicies(const Json& theirs, const Json& ours) {
  if (theirs["Rules"].Text() != ours["Rules"].Text()) return "its rules";
  for (const char* key : {"Namespace", "JobID", "Group", "Task"}) {
    if (theirs["JobACL"][key].Text() != ours["JobACL"][key].Text()) {
      return "the workload that it is attached to";
    }
  }
  return theirs["Description"].Text() == ours["Description"].Text()
             ? ""
             : "its description";
}

std::set<std::string> PoliciesOf(const Json& role) {
  std::set<std::string> names;
  for (const Json& link : role["Policies"].Items()) {
    names.insert(link["Name"].Text());
  }
  return names;
}

absl::string_view DifferenceOfRoles(const Json& theirs, const Json& ours) {
  if (PoliciesOf(theirs) != PoliciesOf(ours)) return "its policies";
  return theirs["Description"].Text() == ours["Description"].Text()
             ? ""
             : "its description";
}

absl::Status CheckRole(const std::string& body) {
  const auto role = net::DecodeAclRole(body);
  if (!role.ok()) return role.status();
  if (role->policies().empty()) {
    return absl::InvalidArgumentError("a role needs at least one policy");
  }
  absl::Status status =
      CheckAclLimit(role->policies().size(), fsm::AclState::kRolePoliciesMax,
                    "policies in a role");
  status.Update(CheckAclLimit(role->description().size(),
                              fsm::AclState::kRoleDescriptionBytesMax,
                              "bytes in a role's description"));
  return status;
}

}  // namespace

void Planner::PlanPolicies() {
  for (const Json& stub : ListNomad("/v1/acl/policies", "the policies")) {
    Item& item = Add(Kind::kPolicy, stub["Name"].Text());
    PlanPolicy(item);
    if (item.action == Action::kCreate) policies_.created.insert(item.name);
    if (!item.writes() && item.action != Action::kUnchanged) {
      differing_policies_.insert(item.name);
    }
  }
}

void Planner::PlanPolicy(Item& item) {
  item.target = item.read_target = jobs::cli::PathOf("acl/policy", item.name);
  const auto theirs = ReadNomad(item, item.target, "Name");
  if (!theirs) return;
  const auto ours = ReadCluster(item, item.target, "Name");
  if (!ours) return;
  item.body = WithOnly(*theirs, {"Name", "Description", "Rules", "JobACL"});
  const auto policy = net::DecodePolicy(item.name, item.body);
  absl::Status valid = policy.status();
  if (policy.ok()) {
    valid = CheckAclLimit(policy->ByteSizeLong(),
                          fsm::AclState::kPolicyBytesMax, "bytes in a policy");
  }
  if (ours->IsNull()) {
    valid.Update(
        CheckAclLimit(policies_.existing.size() + policies_.created.size() + 1,
                      fsm::AclState::kPoliciesMax, "policies"));
  }
  if (policy.ok() && policy->has_workload()) {
    item.notes.emplace_back(
        "it is attached to a workload, which gets only its rules for variables "
        "in the workload's namespace");
  }
  Decide(item, *ours, DifferenceOfPolicies(*theirs, *ours), valid);
}

void Planner::PlanRoles() {
  Known roles = ListCluster("/v1/acl/roles");
  for (const Json& theirs : ListNomad("/v1/acl/roles", "the roles")) {
    PlanRole(Add(Kind::kRole, theirs["Name"].Text()), theirs, roles);
  }
}

// A role is never copied without one of its policies, which may deny something.
// Roles are matched by name, because the cluster generates their IDs.
void Planner::PlanRole(Item& item, const Json& theirs, Known& roles) {
  const Json ours = roles.Find(item.name);
  item.read_target = jobs::cli::PathOf("acl/role/name", item.name);
  item.target = "/v1/acl/role";
  item.body = absl::StrCat(
      R"({"ID":)", JsonString(ours["ID"].Text()), ",",
      WithOnly(theirs, {"Name", "Description", "Policies"}).substr(1));
  absl::Status valid = CheckRole(item.body);
  for (const std::string& name : PoliciesOf(theirs)) {
    if (!policies_.Has(name)) {
      valid.Update(absl::InvalidArgumentError(
          absl::StrCat("its policy \"", name, "\" does not exist in jaco")));
    } else if (differing_policies_.contains(name)) {
      item.notes.push_back(absl::StrCat("it gets jaco's policy \"", name,
                                        "\", which is not a copy of Nomad's"));
    }
  }
  if (ours.IsNull()) {
    valid.Update(CheckAclLimit(roles.existing.size() + roles.created.size() + 1,
                               fsm::AclState::kRolesMax, "roles"));
  }
  Decide(item, ours, DifferenceOfRoles(theirs, ours), valid);
  if (item.action == Action::kCreate) roles.created.insert(item.name);
}

}  // namespace jaco::cmd::nomad
