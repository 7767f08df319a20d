#include "jaco/net/api/region_routing.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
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

}  // namespace

std::string RegionOfRequest(const server::RequestGate& gate, const Route* route,
                            absl::string_view target) {
  const absl::string_view own = gate.region();
  if (own.empty() || !absl::StartsWith(target, "/v1/")) return "";
  if (route != nullptr && route->traits.ignores_region) return "";
  const auto query = Query::Of(target);
  if (!query.ok()) return "";  // The router refuses it.
  std::string asked = query->First("region").value_or("");
  const bool is_local = SubmitsJob(route) ? IsRegionOfLocalJob(gate, asked)
                                          : asked.empty() || asked == own;
  if (!is_local) return asked;
  if (route == nullptr || !route->traits.authoritative) return "";
  return std::string(gate.remote_authority());
}

bool IsRegionOfLocalJob(const server::RequestGate& gate,
                        absl::string_view name) {
  return gate.region().empty() || name.empty() || name == gate.region() ||
         (name == kRegion && !gate.KnowsRegion(name));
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
