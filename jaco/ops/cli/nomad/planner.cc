#include "jaco/ops/cli/nomad/planner.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/error.h"
#include "jaco/cli/command_words.h"
#include "jaco/fsm/feature.h"
#include "jaco/net/api/query.h"

namespace jaco::cmd::nomad {

std::map<std::string, std::string> StringsOf(const Json& object) {
  std::map<std::string, std::string> strings;
  for (const auto& [name, value] : object.Members()) {
    strings[name] = value.Text();
  }
  return strings;
}

std::string WithOnly(const Json& object,
                     const std::vector<absl::string_view>& names) {
  std::vector<std::string> members;
  members.reserve(names.size());
  for (const absl::string_view name : names) {
    members.push_back(
        absl::StrCat(JsonString(name), ":", object[name].Serialize()));
  }
  return absl::StrCat("{", absl::StrJoin(members, ","), "}");
}

std::string InNamespace(absl::string_view path, absl::string_view name_space) {
  return absl::StrCat(path, "?namespace=", net::PercentEncode(name_space));
}

void Leave(Item& item, Action action, absl::string_view reason) {
  item.action = action;
  item.reason = std::string(reason);
  item.starts = false;
  item.body.clear();
}

Json Planner::Known::Find(const std::string& name) const {
  const auto found = existing.find(name);
  return found == existing.end() ? Json() : found->second;
}

absl::StatusOr<Plan> Planner::Run() {
  CheckClusters();
  CheckNomadToken();
  CheckRegions();
  namespaces_ = ListCluster("/v1/namespaces");
  pools_ = ListCluster("/v1/node/pools");
  policies_ = ListCluster("/v1/acl/policies");
  const std::vector<std::string> chosen = PlanNamespaces();
  if (Wants(Kind::kPool)) PlanPools();
  if (Wants(Kind::kPolicy) && nomad_has_acls_) PlanPolicies();
  if (Wants(Kind::kRole) && nomad_has_acls_) PlanRoles();
  for (const std::string& name : chosen) {
    if (Wants(Kind::kVariable)) PlanVariables(name);
  }
  for (const std::string& name : chosen) {
    if (Wants(Kind::kJob)) PlanJobs(name);
  }
  if (children_ > 0) {
    plan_.notes.push_back(
        absl::StrCat("Left out: ", Counted(children_, "child job"),
                     " of periodic and parameterized jobs."));
  }
  if (!fatal_.ok()) return fatal_;
  return std::move(plan_);
}

Reply Planner::FromNomad(const std::string& target) {
  if (!fatal_.ok()) return {};
  auto reply = nomad_(target);
  fatal_ = reply.status();
  return std::move(reply).value_or(Reply());
}

Reply Planner::FromCluster(const std::string& target, const std::string& body) {
  if (!fatal_.ok()) return {};
  auto reply = cluster_(body.empty() ? "GET" : "PUT", target, body);
  fatal_ = reply.status();
  return std::move(reply).value_or(Reply());
}

void Planner::CheckClusters() {
  const Reply token = FromCluster("/v1/acl/token/self");
  if (token.body["Type"].Text() != "management") {
    return fatal_.Update(MakeError(
        ErrorCode::kPermissionDenied,
        absl::StrCat("an import needs an operator token of this cluster, or "
                     "its unix socket",
                     token.error.empty() ? "" : ": ", token.error)));
  }
  const Json ours = FromCluster("/v1/cluster/status").body;
  const auto level = static_cast<int64_t>(fsm::Feature::kRegions);
  if (ours["feature_level"].Number() < level) {
    return fatal_.Update(
        MakeError(ErrorCode::kConfigMismatch,
                  absl::StrCat("an import needs feature level ", level,
                               "; upgrade all servers")));
  }
  // Nomad does not have this route.
  const std::string id =
      FromNomad("/v1/cluster/status").body["cluster_id"].Text();
  if (!id.empty() && id == ours["cluster_id"].Text()) {
    fatal_.Update(MakeError(
        ErrorCode::kValidationFailed,
        "the source is this jaco cluster itself; give the address of Nomad, "
        "and check whether $NOMAD_ADDR points to jaco"));
  }
}

// Nomad omits what a token may not see from its lists, without an error.
void Planner::CheckNomadToken() {
  const Reply token = FromNomad("/v1/acl/token/self");
  const std::string accessor = token.body["AccessorID"].Text();
  if (accessor == "acls-disabled" ||
      absl::StrContains(token.error, "ACL support disabled")) {
    nomad_has_acls_ = false;
    plan_.notes.emplace_back(
        "Nomad has ACLs disabled, so there are no policies or roles. jaco "
        "requires a token from every remote client.");
  } else if (token.status == 403 || accessor == "anonymous") {
    fatal_.Update(
        MakeError(ErrorCode::kPermissionDenied,
                  "Nomad has ACLs enabled, and the token is missing or "
                  "invalid; set $NOMAD_TOKEN to a management token, or pass "
                  "--nomad-token-file"));
  } else if (token.body["Type"].Text().empty()) {
    fatal_.Update(MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat(
            "cannot use Nomad's API at this address and region: ",
            token.ok() ? "the response is not Nomad's" : token.error)));
  } else if (token.body["Type"].Text() != "management") {
    plan_.gaps.emplace_back(
        "Nomad's token is not a management token, so Nomad may hide "
        "namespaces, node pools, policies, roles, variables and jobs from it");
  }
}

// An imported job loses its region, so nothing else would notice a mix-up.
void Planner::CheckRegions() {
  std::string theirs = choices_.nomad_region;
  if (theirs.empty()) {
    theirs = FromNomad("/v1/agent/self").body["config"]["Region"].Text();
  }
  if (theirs.empty()) return;
  const Json federation = FromCluster("/v1/federation").body;
  const std::string ours = federation["region"].Text();
  bool has_namesake = false;
  for (const Json& region : federation["regions"].Items()) {
    if (region["name"].Text() == theirs) has_namesake = true;
  }
  std::vector<std::string> others;
  for (const Json& region : FromNomad("/v1/regions").body.Items()) {
    if (region.Text() == ours) has_namesake = true;
    if (region.Text() != theirs) others.push_back(region.Text());
  }
  if (has_namesake && !ours.empty() && ours != theirs &&
      !choices_.across_regions) {
    fatal_.Update(
        MakeError(ErrorCode::kValidationFailed,
                  absl::StrCat("this would import Nomad's region \"", theirs,
                               "\" into jaco's region \"", ours,
                               "\"; pass both --nomad-region and --region, "
                               "usually with the same name")));
  }
  if (others.empty()) return;
  plan_.notes.push_back(absl::StrCat(
      "This is only Nomad's region ", theirs,
      ". Import the others separately: ", absl::StrJoin(others, ", "), "."));
}

bool Planner::Wants(Kind kind) const {
  return choices_.kinds.empty() || choices_.kinds.contains(kind);
}

// Without ?per_page, Nomad returns a whole list as of one moment.
std::vector<Json> Planner::ListNomad(const std::string& target,
                                     absl::string_view what) {
  const Reply list = FromNomad(target);
  if (list.ok() && list.body.IsList()) return list.body.Items();
  plan_.gaps.push_back(absl::StrCat(
      "cannot list ", what, " in Nomad: ",
      list.ok()          ? "the response is not a list"
      : list.not_found() ? "this version may not have them; --only can leave "
                           "them out"
                         : list.error));
  return {};
}

Planner::Known Planner::ListCluster(const std::string& target) {
  const Reply list = FromCluster(target);
  if (!list.ok()) {
    fatal_.Update(absl::UnavailableError(absl::StrCat(
        "cannot read ", target, " of this cluster: ", list.error)));
  }
  Known known;
  for (const Json& one : list.body.Items()) {
    known.existing.emplace(one["Name"].Text(), one);
  }
  return known;
}

std::optional<Json> Planner::ReadNomad(Item& item, const std::string& target,
                                       absl::string_view key) {
  const Reply reply = FromNomad(target);
  if (reply.ok() && reply.body[key].Text() == item.name) return reply.body;
  // Nomad takes the end of a job ID such as "a/versions" for another route.
  const bool is_ambiguous =
      item.kind == Kind::kJob && absl::StrContains(item.name, '/');
  if (reply.not_found() && !is_ambiguous) {
    Leave(item, Action::kSkipped, "it was deleted in Nomad during the import");
  } else {
    Leave(item, Action::kFailed,
          absl::StrCat(
              "cannot read it in Nomad: ",
              reply.ok() ? "the response is not that object" : reply.error));
  }
  return std::nullopt;
}

std::optional<Json> Planner::ReadCluster(Item& item, const std::string& target,
                                         absl::string_view key) {
  const Reply reply = FromCluster(target);
  if (reply.not_found()) return Json();
  if (reply.ok() && reply.body[key].Text() == item.name) return reply.body;
  // Reading fails if the name is invalid here.
  Leave(item, reply.status == 400 ? Action::kRefused : Action::kFailed,
        absl::StrCat(
            "cannot read it in jaco: ",
            reply.ok() ? "the response is not that object" : reply.error));
  return std::nullopt;
}

void Planner::Decide(Item& item, const Json& ours, absl::string_view difference,
                     const absl::Status& valid) const {
  if (!ours.IsNull() && difference.empty()) {
    return Leave(item, Action::kUnchanged, "");
  }
  if (!valid.ok()) return Leave(item, Action::kRefused, valid.message());
  if (ours.IsNull()) return;
  const std::string reason = absl::StrCat("it differs in ", difference);
  if (!choices_.overwrite) return Leave(item, Action::kDiffers, reason);
  item.action = Action::kUpdate;
  item.reason = reason;
  item.seen = ours;
}

Item& Planner::Add(Kind kind, std::string name, std::string name_space) {
  return plan_.items.emplace_back(Item{.kind = kind,
                                       .name_space = std::move(name_space),
                                       .name = std::move(name)});
}

absl::StatusOr<Plan> MakePlan(const GetFromNomad& nomad,
                              const CallCluster& cluster,
                              const Choices& choices) {
  return Planner(&nomad, &cluster, &choices).Run();
}

}  // namespace jaco::cmd::nomad
