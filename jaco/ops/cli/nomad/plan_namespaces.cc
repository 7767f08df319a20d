// Plans the import of namespaces, node pools and variables. They are validated
// by the functions that the servers use.

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/jobs/http/namespace_json.h"
#include "jaco/jobs/model/grants.h"
#include "jaco/ops/cli/nomad/planner.h"
#include "jaco/variables/variable_json.h"

namespace jaco::cmd::nomad {
namespace {

// The default namespace has this index until it is changed.
constexpr int64_t kBuiltInIndex = 1;

absl::Status CheckNamed(Kind kind, const std::string& name,
                        const std::string& body) {
  if (!jobs::IsPoolOrNamespaceName(name)) {
    return absl::InvalidArgumentError("jaco does not allow this name");
  }
  return (kind == Kind::kPool ? jobs::http::DecodePoolPut(name, body)
                              : jobs::http::DecodeNamespacePut(name, body))
      .status();
}

absl::string_view DifferenceOfNamed(const Json& theirs, const Json& ours) {
  if (theirs["Description"].Text() != ours["Description"].Text()) {
    return "its description";
  }
  return StringsOf(theirs["Meta"]) == StringsOf(ours["Meta"]) ? "" : "its meta";
}

absl::Status CheckVariable(const Item& item) {
  server::VariableRequest request{.path = item.name,
                                  .name_space = item.name_space};
  absl::Status status = fsm::CheckVariablePath(item.name);
  status.Update(net::DecodeVariableRequest(item.body, &request));
  size_t bytes = 0;
  for (const auto& [name, value] : request.items.value_or(server::Items())) {
    bytes += name.size() + value.size();
  }
  if (bytes > server::Variables::kItemsBytesMax) {
    status.Update(absl::InvalidArgumentError(
        absl::StrCat("its items have ", bytes, " bytes, and the limit is ",
                     server::Variables::kItemsBytesMax)));
  }
  return status;
}

}  // namespace

std::vector<std::string> Planner::PlanNamespaces() {
  std::vector<std::string> chosen;
  std::set<std::string> missing = choices_.namespaces;
  for (const Json& theirs : ListNomad("/v1/namespaces", "the namespaces")) {
    const std::string name = theirs["Name"].Text();
    if (!choices_.namespaces.empty() && missing.erase(name) == 0) continue;
    chosen.push_back(name);
    const bool is_built_in =
        name == "default" && theirs["ModifyIndex"].Number() <= kBuiltInIndex;
    if (Wants(Kind::kNamespace) && !is_built_in) {
      PlanNamed(Kind::kNamespace, theirs, namespaces_);
    }
  }
  for (const std::string& name : missing) {
    plan_.gaps.push_back(
        absl::StrCat("Nomad does not list the namespace \"", name, "\""));
  }
  return chosen;
}

void Planner::PlanPools() {
  for (const Json& theirs : ListNomad("/v1/node/pools", "the node pools")) {
    const std::string name = theirs["Name"].Text();
    if (name != "all" && name != "default") {
      PlanNamed(Kind::kPool, theirs, pools_);
    }
  }
}

// The settings that jaco lacks are restrictions, so an object that has them is
// refused. The operator agrees to drop them by creating the object first.
void Planner::PlanNamed(Kind kind, const Json& theirs, Known& known) {
  Item& item = Add(kind, theirs["Name"].Text());
  const absl::string_view path =
      kind == Kind::kPool ? "node/pool" : "namespace";
  item.target = item.read_target = jobs::cli::PathOf(path, item.name);
  item.body =
      WithOnly(theirs, {"Name", "Description", "Meta", "NodeIdentityTTL"});
  const Json ours = known.Find(item.name);
  absl::Status valid = CheckNamed(kind, item.name, item.body);
  const absl::Status whole = CheckNamed(kind, item.name, theirs.Serialize());
  if (valid.ok() && !whole.ok() && ours.IsNull()) {
    valid = absl::InvalidArgumentError(
        absl::StrCat(whole.message(), "; to do without, create it with `jaco ",
                     kind == Kind::kPool ? "node pool" : "namespace",
                     " apply` and repeat the import"));
  } else if (valid.ok() && !whole.ok()) {
    item.notes.push_back(absl::StrCat(whole.message(), ", and is not copied"));
  }
  const bool is_built_in =
      item.name == "default" && ours["ModifyIndex"].Number() == kBuiltInIndex;
  Decide(item, is_built_in ? Json() : ours, DifferenceOfNamed(theirs, ours),
         valid);
  if (is_built_in) {
    item.seen = ours;
  } else if (item.action == Action::kCreate) {
    known.created.insert(item.name);
  }
}

void Planner::PlanVariables(const std::string& name_space) {
  const std::string what =
      absl::StrCat("the variables of the namespace \"", name_space, "\"");
  for (const Json& stub :
       ListNomad(InNamespace("/v1/vars", name_space), what)) {
    PlanVariable(Add(Kind::kVariable, stub["Path"].Text(), name_space));
  }
}

void Planner::PlanVariable(Item& item) {
  const std::string target =
      InNamespace(jobs::cli::PathOf("var", item.name), item.name_space);
  const auto theirs = ReadNomad(item, target, "Path");
  if (!theirs) return;
  const auto items = StringsOf((*theirs)["Items"]);
  if (items.empty()) {
    return Leave(item, Action::kSkipped,
                 "it has no items, and locks are not copied");
  }
  if (!(*theirs)["Lock"].IsNull()) {
    item.notes.emplace_back(
        "its lock is not copied, so a client of jaco can acquire it while the "
        "holder in Nomad still has it");
  }
  if (!namespaces_.Has(item.name_space)) {
    return Leave(item, Action::kRefused,
                 "its namespace does not exist in jaco");
  }
  const auto ours = ReadCluster(item, target, "Path");
  if (!ours) return;
  item.target = absl::StrCat(target, "&cas=", (*ours)["ModifyIndex"].Number());
  item.body = WithOnly(*theirs, {"Items"});
  Decide(item, *ours, items == StringsOf((*ours)["Items"]) ? "" : "its items",
         CheckVariable(item));
  if (item.writes() && !(*ours)["Lock"].IsNull()) {
    Leave(item, Action::kRefused, "a client holds its lock in jaco");
  }
}

}  // namespace jaco::cmd::nomad
