#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "jaco/jobs/facts.h"
#include "jaco/net/sansio/bootstrap_json.h"
#include "jaco/net/sansio/redis_paths.h"
#include "jaco/resources/job/allocation_json.h"
#include "jaco/resources/job/host_json.h"
#include "jaco/resources/job/job_routes.h"
#include "jaco/resources/job/requests_json.h"
#include "jaco/resources/job/route_calls.h"
#include "jaco/resources/job/route_lists.h"
#include "jaco/resources/job/route_parts.h"
#include "jaco/server/rights.h"

namespace jaco::net {
namespace {

constexpr absl::string_view kNoHost = "node not found";

// ---- Reads.

void ListHosts(RouteCall call) {
  absl::Status status;
  const HostParts parts{.resources = FlagOf(call, "resources", &status),
                        .os = FlagOf(call, "os", &status)};
  if (!status.ok()) return call.answer.Fail(status);
  AnswerList(std::move(call), {Topic::kHost},
             WholeTable(&jobs::JobTables::hosts),
             [parts](const jobs::JobTables& tables,
                     const std::string& id) -> std::optional<std::string> {
               const jobs::Host* const host = tables.FindHost(id);
               if (host == nullptr) return std::nullopt;
               return EncodeHostStub(*host, parts);
             });
}

void ShowHost(RouteCall call) {
  const std::string id = call.argument;
  AnswerRead(std::move(call), {Topic::kHost, id},
             [id](server::Jobs& jobs) -> absl::StatusOr<HttpResponse> {
               const jobs::Host* const host = jobs.tables().FindHost(id);
               if (host == nullptr) return NotFound(kNoHost);
               return HttpResponse{.body = EncodeHost(*host)};
             });
}

void ListAllocationsOfHost(RouteCall call) {
  const std::string host_id = call.argument;
  // Allocations show their jobs.
  if (!May(call.caller, server::kReadJobs)) {
    return AnswerConstant(std::move(call), {Topic::kHost, host_id}, "[]");
  }
  AnswerList(
      std::move(call), {Topic::kHost, host_id},
      [host_id](const jobs::JobTables& tables, const ListRange& range) {
        std::vector<std::string> ids;
        for (const auto& [serial, row] : tables.IndexOfHost(host_id).all) {
          ids.push_back(row->id());
        }
        return CursorOver(std::move(ids), range);
      },
      [](const jobs::JobTables& tables,
         const std::string& id) -> std::optional<std::string> {
        const jobs::Allocation* const row = tables.FindAllocation(id);
        if (row == nullptr) return std::nullopt;
        return EncodeAllocation(tables, *row);
      });
}

// ---- Changes.

// `field` is that of the Command which takes `change`.
template <typename Change>
void ChangeHost(RouteCall call, absl::StatusOr<Change> change,
                Change* (jobs::Command::*field)()) {
  if (!change.ok()) return call.answer.Fail(change.status());
  if (!jobs::IsUuid(call.argument)) return call.answer.Fail(NotFound(kNoHost));
  change->set_host_id(call.argument);
  jobs::Command command;
  *(command.*field)() = *std::move(change);
  AnswerChange(std::move(call), std::move(command), EncodeHostOutcome);
}

// The old form ?enable= drains at once, or makes the node eligible again.
absl::StatusOr<jobs::HostDrain> DrainOf(const RouteCall& call) {
  if (!call.query.First("enable")) return DecodeDrainRequest(call.body);
  const auto enable = call.query.Flag("enable");
  if (!enable.ok()) return enable.status();
  jobs::HostDrain drain;
  drain.set_enable(*enable);
  drain.set_deadline_ns(*enable ? -1 : 0);
  drain.set_mark_eligible(!*enable);
  return drain;
}

void DrainHost(RouteCall call) {
  auto drain = DrainOf(call);
  ChangeHost(std::move(call), std::move(drain),
             &jobs::Command::mutable_host_drain);
}

void SetEligibility(RouteCall call) {
  auto eligibility = DecodeEligibilityRequest(call.body);
  ChangeHost(std::move(call), std::move(eligibility),
             &jobs::Command::mutable_host_eligibility);
}

void EvaluateHost(RouteCall call) {
  ChangeHost<jobs::HostEvaluate>(std::move(call), jobs::HostEvaluate(),
                                 &jobs::Command::mutable_host_evaluate);
}

void PurgeHost(RouteCall call) {
  ChangeHost<jobs::HostPurge>(std::move(call), jobs::HostPurge(),
                              &jobs::Command::mutable_host_purge);
}

constexpr Route kHostRoutes[] = {
    ReadRoute("/v1/node/{id}", ShowHost, Access::kReadHosts),
    ReadRoute("/v1/node/{id}/allocations", ListAllocationsOfHost,
              Access::kReadHosts),
    PutRoute("/v1/node/{id}/drain", DrainHost, Access::kWriteHosts),
    PutRoute("/v1/node/{id}/eligibility", SetEligibility, Access::kWriteHosts),
    PutRoute("/v1/node/{id}/evaluate", EvaluateHost, Access::kWriteHosts),
    PutRoute("/v1/node/{id}/purge", PurgeHost, Access::kWriteHosts),
    ReadRoute("/v1/node/pool/default/nodes", ListHosts, Access::kReadHosts),
    ReadRoute("/v1/node/pool/all/nodes", ListHosts, Access::kReadHosts),
};

// ---- GET /v1/nodes.

bool IsNomads(const RouteCall& call) {
  constexpr const char* kParameters[] = {
      "filter", "index",  "namespace", "next_token", "os",    "per_page",
      "prefix", "region", "resources", "reverse",    "stale", "wait"};
  return call.answer.asker().of_nomad ||
         std::any_of(std::begin(kParameters), std::end(kParameters),
                     [&call](const char* name) {
                       return call.query.First(name).has_value();
                     });
}

void ListMembers(RouteCall call) {
  const server::StatusResponse status = call.api().Status();
  const auto* const jobs = call.api().Find<server::Jobs>();
  call.answer.Send(
      {.body = jobs == nullptr || status.nodes.empty()
                   ? EncodeNodes(status)
                   : EncodeMembersWithHosts(status, jobs->tables())});
}

void ListMembersOrHosts(RouteCall call) {
  if (!IsNomads(call)) return ListMembers(std::move(call));
  call.answer.WordAs(&kJobPaths);
  absl::Status status = kJobPaths.check(call.query);
  call.stale = FlagOf(call, "stale", &status);
  if (!status.ok()) return call.answer.Fail(status);
  ListHosts(std::move(call));
}

// A bad token is refused in the words of the released path, whoever asks.
constexpr Route kNodeListRoutes[] = {
    {"GET",
     "/v1/nodes",
     Access::kReadHosts,
     ReadFrom::kThisServer,
     ListMembersOrHosts,
     {.waits = true}},
};

}  // namespace

absl::Span<const Route> RoutesOfHosts() { return kHostRoutes; }

RouteList NodeListRoutes() { return {&kRedisPaths, kNodeListRoutes}; }

}  // namespace jaco::net
