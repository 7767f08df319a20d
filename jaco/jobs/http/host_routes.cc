#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "jaco/base/uuid.h"
#include "jaco/jobs/http/allocation_json.h"
#include "jaco/jobs/http/host_json.h"
#include "jaco/jobs/http/job_routes.h"
#include "jaco/jobs/http/requests_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_lists.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/http/volumes/drain_plan.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/server/permissions.h"

namespace jaco::jobs::http {
namespace {

constexpr absl::string_view kNoHost = "node not found";

// ---- Reads.

std::vector<const Volume*> VolumesOn(const JobTables& tables,
                                     const std::string& host_id,
                                     const NamespaceFilter& filter) {
  std::vector<const Volume*> volumes;
  for (const auto& [directory, copy] : tables.copies().On(host_id)) {
    if (IsCurrent(*copy) && filter.Has(copy->name_space()))
      volumes.push_back(copy);
  }
  return volumes;
}

void ShowHost(net::RouteCall call) {
  const auto readable = NamespaceFilter::All(call, server::kReadVolumes);
  const std::string id = call.argument;
  AnswerRead(
      std::move(call), {Topic::kHost, id},
      [id, readable](Jobs& jobs) -> absl::StatusOr<net::HttpResponse> {
        const Host* const host = jobs.tables().FindHost(id);
        if (host == nullptr) return net::NotFound(kNoHost);
        Host shown = *host;
        if (auto warning = RemainingDataEvent(jobs.tables(), *host))
          *shown.add_events() = *std::move(warning);
        return net::HttpResponse{
            .body = EncodeHost(shown, VolumesOn(jobs.tables(), id, readable))};
      });
}

void ListAllocationsOfHost(net::RouteCall call) {
  const std::string host_id = call.argument;
  // Allocations include their jobs, so listing them needs permission to read
  // jobs.
  KeepRow keep = RowsIn(NamespaceFilter::All(call, server::kReadJobs),
                        &JobTables::FindAllocation);
  AnswerList(
      std::move(call), {Topic::kHost, host_id},
      [host_id](const JobTables& tables, const net::ListRange& range) {
        std::vector<std::string> ids;
        for (const auto& [serial, row] : tables.IndexOfHost(host_id).all) {
          ids.push_back(row->id());
        }
        return CursorOver(std::move(ids), range);
      },
      [](const JobTables& tables,
         const std::string& id) -> std::optional<std::string> {
        const Allocation* const row = tables.FindAllocation(id);
        if (row == nullptr) return std::nullopt;
        return EncodeAllocation(tables, *row);
      },
      std::move(keep));
}

// ---- Changes.

// `field` selects the member of `Command` that receives `change`.
template <typename Change>
void ChangeHost(net::RouteCall call, absl::StatusOr<Change> change,
                Change* (Command::*field)()) {
  if (!change.ok()) return call.answer.Fail(change.status());
  if (!IsUuid(call.argument)) return call.answer.Fail(net::NotFound(kNoHost));
  change->set_host_id(call.argument);
  Command command;
  *(command.*field)() = *std::move(change);
  AnswerChange(std::move(call), std::move(command), EncodeHostOutcome);
}

// Also supports the legacy ?enable= parameter: true drains immediately, and
// false makes the node eligible again.
absl::StatusOr<HostDrain> DrainOf(const net::RouteCall& call) {
  if (!call.query.First("enable")) return DecodeDrainRequest(call.body);
  const auto enable = call.query.Flag("enable");
  if (!enable.ok()) return enable.status();
  HostDrain drain;
  drain.set_enable(*enable);
  drain.set_deadline_ns(*enable ? -1 : 0);
  drain.set_mark_eligible(!*enable);
  return drain;
}

void DrainHost(net::RouteCall call) {
  auto drain = DrainOf(call);
  ChangeHost(std::move(call), std::move(drain), &Command::mutable_host_drain);
}

void SetEligibility(net::RouteCall call) {
  auto eligibility = DecodeEligibilityRequest(call.body);
  ChangeHost(std::move(call), std::move(eligibility),
             &Command::mutable_host_eligibility);
}

void EvaluateHost(net::RouteCall call) {
  ChangeHost<HostEvaluate>(std::move(call), HostEvaluate(),
                           &Command::mutable_host_evaluate);
}

void PurgeHost(net::RouteCall call) {
  ChangeHost<HostPurge>(std::move(call), HostPurge(),
                        &Command::mutable_host_purge);
}

constexpr net::Route kHostRoutes[] = {
    net::ReadRoute("/v1/node/{id}", ShowHost, net::Access::kReadHosts),
    net::ReadRoute("/v1/node/{id}/allocations", ListAllocationsOfHost,
                   net::Access::kReadHosts),
    net::PutRoute("/v1/node/{id}/drain", DrainHost, net::Access::kWriteHosts),
    net::PutRoute("/v1/node/{id}/eligibility", SetEligibility,
                  net::Access::kWriteHosts),
    net::PutRoute("/v1/node/{id}/evaluate", EvaluateHost,
                  net::Access::kWriteHosts),
    net::PutRoute("/v1/node/{id}/purge", PurgeHost, net::Access::kWriteHosts),
    net::ReadRoute("/v1/node/{id}/drain/plan", PlanDrain,
                   net::Access::kReadHosts),
    net::ReadRoute("/v1/node/pool/{name}/nodes", ListHosts,
                   net::Access::kReadHosts),
};

}  // namespace

void ListHosts(net::RouteCall call) {
  absl::Status status;
  const HostParts parts{.resources = net::FlagOf(call, "resources", &status),
                        .os = net::FlagOf(call, "os", &status)};
  const bool allocated = net::FlagOf(call, "allocated", &status);
  if (!status.ok()) return call.answer.Fail(status);
  const std::string pool = call.argument;
  AnswerList(
      std::move(call), {Topic::kHost}, WholeTable(&JobTables::hosts),
      [parts, allocated](const JobTables& tables,
                         const std::string& id) -> std::optional<std::string> {
        const Host* const host = tables.FindHost(id);
        if (host == nullptr) return std::nullopt;
        return EncodeHostStub(
            *host, parts, allocated ? &tables.IndexOfHost(id).used : nullptr);
      },
      [pool](const JobTables& tables, const std::string& id) {
        if (pool.empty() || pool == kAllPools) return true;
        const Host* const host = tables.FindHost(id);
        return host != nullptr && PoolOf(host->facts()) == pool;
      },
      [](const JobTables& tables, const std::string& id) {
        const Host* const host = tables.FindHost(id);
        return host == nullptr ? "" : EncodeHost(*host);
      });
}

absl::Span<const net::Route> RoutesOfHosts() { return kHostRoutes; }

}  // namespace jaco::jobs::http
