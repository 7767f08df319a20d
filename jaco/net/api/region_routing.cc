#include "jaco/net/api/region_routing.h"

#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/net/api/nomad_members.h"
#include "jaco/net/api/query.h"
#include "jaco/net/api/route_table.h"

namespace jaco::net {
namespace {

bool SubmitsJob(const Route* route) {
  return route != nullptr && route->method != "GET" &&
         (route->path == "/v1/jobs" || route->path == "/v1/validate/job" ||
          route->access == Access::kPlanJobs ||
          (route->path == "/v1/job/{id...}" && route->method != "DELETE"));
}

// Returns true if `route` changes an existing job, deployment, allocation or
// node. The handlers that take a whole job find its region themselves.
bool TakesRegionFromBody(const Route& route) {
  if (route.method != "PUT" && route.method != "POST") return false;
  if (route.access == Access::kPlanJobs) return false;
  return absl::StartsWith(route.path, "/v1/job/{id...}/") ||
         absl::StartsWith(route.path, "/v1/deployment/") ||
         absl::StartsWith(route.path, "/v1/allocation/") ||
         absl::StartsWith(route.path, "/v1/client/allocation/") ||
         absl::StartsWith(route.path, "/v1/node/{id}/");
}

// Returns the strings that the JSON body has under `key`, in any case. Returns
// none for an invalid body, which the handler refuses.
std::vector<std::string> BodyStringsNamed(const HttpRequest& request,
                                          absl::string_view key) {
  std::vector<std::string> found;
  const auto object = ParseObject(request.body);
  if (!object.ok()) return found;
  for (const auto& member : *object) {
    if (absl::EqualsIgnoreCase(View(member.key()), key) &&
        member.value().is_string())
      found.emplace_back(View(member.value().get_string()));
  }
  return found;
}

// The handler forwards what this does not recognize.
bool AsksForGlobalToken(const HttpRequest& request) {
  const auto object = ParseObject(request.body);
  if (!object.ok()) return false;
  bool is_global = false;
  for (const auto& member : *object) {
    const absl::string_view key = View(member.key());
    if (absl::EqualsIgnoreCase(key, "AccessorID") && member.value() != "")
      return false;
    if (!absl::EqualsIgnoreCase(key, "global")) continue;
    if (member.value() != true) return false;
    is_global = true;
  }
  return is_global;
}

bool IsForAuthority(const Route& route, const Query& query,
                    const HttpRequest& request) {
  if (route.method == "GET") return query.Flag("authoritative").value_or(false);
  return route.traits.authoritative ||
         (route.traits.issues_tokens && AsksForGlobalToken(request));
}

}  // namespace

std::string RegionOfRequest(const server::RequestGate& gate, const Route* route,
                            const HttpRequest& request) {
  const absl::string_view own = gate.region();
  if (own.empty() || !absl::StartsWith(request.target, "/v1/")) return "";
  if (route != nullptr && route->traits.ignores_region) return "";
  const auto query = Query::Of(request.target);
  if (!query.ok()) return "";  // The router refuses it.
  std::string asked = query->First("region").value_or("");
  const bool is_local = SubmitsJob(route) ? IsRegionOfLocalJob(gate, asked)
                                          : asked.empty() || asked == own;
  if (!is_local) return asked;
  if (route == nullptr) return "";
  if (asked.empty() && TakesRegionFromBody(*route)) {
    for (const std::string& name : BodyStringsNamed(request, "Region")) {
      if (!IsRegionOfLocalJob(gate, name)) return name;
    }
  }
  return IsForAuthority(*route, *query, request)
             ? std::string(gate.remote_authority())
             : "";
}

bool IsRegionOfLocalJob(const server::RequestGate& gate,
                        absl::string_view name) {
  return gate.region().empty() || name.empty() || name == gate.region() ||
         (name == kRegion && !gate.KnowsRegion(name));
}

absl::Status CheckNamesItsNode(const HttpRequest& request) {
  if (PathOf(request.target) != "/v1/client/metadata") return absl::OkStatus();
  const auto query = Query::Of(request.target);
  if (!query.ok() || !query->First("node_id").value_or("").empty())
    return absl::OkStatus();
  for (const std::string& id : BodyStringsNamed(request, "NodeID")) {
    if (!id.empty()) return absl::OkStatus();
  }
  return MakeError(ErrorCode::kValidationFailed,
                   "a request to another region needs a node ID");
}

std::string WithRegion(absl::string_view target, absl::string_view region) {
  const absl::string_view path = PathOf(target);
  std::string result = absl::StrCat(path, "?region=", PercentEncode(region));
  if (path.size() == target.size()) return result;
  for (const absl::string_view part :
       absl::StrSplit(target.substr(path.size() + 1), '&', absl::SkipEmpty())) {
    const auto key = PercentDecode(part.substr(0, part.find('=')));
    if (!key.ok() || *key != "region") absl::StrAppend(&result, "&", part);
  }
  return result;
}

absl::Status NoPathToRegion(absl::string_view region, absl::string_view why) {
  return MakeError(ErrorCode::kPeerUnreachable,
                   absl::StrCat(kNoPathToRegion, " ", QuotedForMessage(region),
                                why.empty() ? "" : ": ", why));
}

void ForwardTo(absl::string_view region, Answer answer) {
  answer.WrapReply([region](HttpReply reply) -> HttpReply {
    return [region = std::string(region),
            reply = std::move(reply)](HttpResponse response) mutable {
      response.forward_to = region;
      reply(std::move(response));
    };
  });
  answer.Fail(NoPathToRegion(region, ""));
}

}  // namespace jaco::net
