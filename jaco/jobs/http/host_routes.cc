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
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/scheduler/data_warnings.h"
#include "jaco/server/permissions.h"

namespace jaco::net {
namespace {

constexpr absl::string_view kNoHost = "node not found";

// ---- Reads.

std::vector<const jobs::Volume*> VolumesOn(const jobs::JobTables& tables,
                                           const std::string& host_id,
                                           const NamespaceFilter& filter) {
  std::vector<const jobs::Volume*> volumes;
  for (const auto& [id, volume] : tables.volumes()) {
    if (volume.host_id() == host_id && filter.Has(volume.name_space())) {
      volumes.push_back(&volume);
    }
  }
  return volumes;
}

void ShowHost(RouteCall call) {
  const auto readable = NamespaceFilter::All(call, server::kReadVolumes);
  const std::string id = call.argument;
  AnswerRead(
      std::move(call), {Topic::kHost, id},
      [id, readable](server::Jobs& jobs) -> absl::StatusOr<HttpResponse> {
        const jobs::Host* const host = jobs.tables().FindHost(id);
        if (host == nullptr) return NotFound(kNoHost);
        return HttpResponse{
            .body = EncodeHost(*host, VolumesOn(jobs.tables(), id, readable))};
      });
}

void ListAllocationsOfHost(RouteCall call) {
  const std::string host_id = call.argument;
  // Allocations include their jobs, so listing them needs permission to read
  // jobs.
  KeepRow keep = RowsIn(NamespaceFilter::All(call, server::kReadJobs),
                        &jobs::JobTables::FindAllocation);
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
      },
      std::move(keep));
}

void PlanDrain(RouteCall call) {
  const std::string id = call.argument;
  const auto readable = NamespaceFilter::All(call, server::kReadJobs);
  AnswerRead(
      std::move(call), {Topic::kHost, id},
      [id, readable](server::Jobs& jobs) -> Shown {
        if (jobs.tables().FindHost(id) == nullptr) return NotFound(kNoHost);
        std::vector<std::string> warnings;
        bool has_hidden = false;
        for (const jobs::DrainWarning& one :
             jobs::DrainWarnings(jobs.tables(), id)) {
          if (readable.HasJob(one.job_id)) {
            warnings.push_back(one.text);
          } else {
            has_hidden = true;
          }
        }
        if (has_hidden) {
          warnings.emplace_back(
              "Jobs that this token may not read have data on the node.");
        }
        return HttpResponse{.body = EncodeDrainPlan(warnings)};
      });
}

// ---- Changes.

// `field` selects the member of `Command` that receives `change`.
template <typename Change>
void ChangeHost(RouteCall call, absl::StatusOr<Change> change,
                Change* (jobs::Command::*field)()) {
  if (!change.ok()) return call.answer.Fail(change.status());
  if (!IsUuid(call.argument)) return call.answer.Fail(NotFound(kNoHost));
  change->set_host_id(call.argument);
  jobs::Command command;
  *(command.*field)() = *std::move(change);
  AnswerChange(std::move(call), std::move(command), EncodeHostOutcome);
}

// Also supports the legacy ?enable= parameter: true drains immediately, and
// false makes the node eligible again.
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
    ReadRoute("/v1/node/{id}/drain/plan", PlanDrain, Access::kReadHosts),
    ReadRoute("/v1/node/pool/{name}/nodes", ListHosts, Access::kReadHosts),
};

}  // namespace

void ListHosts(RouteCall call) {
  absl::Status status;
  const HostParts parts{.resources = FlagOf(call, "resources", &status),
                        .os = FlagOf(call, "os", &status)};
  const bool allocated = FlagOf(call, "allocated", &status);
  if (!status.ok()) return call.answer.Fail(status);
  const std::string pool = call.argument;
  AnswerList(
      std::move(call), {Topic::kHost}, WholeTable(&jobs::JobTables::hosts),
      [parts, allocated](const jobs::JobTables& tables,
                         const std::string& id) -> std::optional<std::string> {
        const jobs::Host* const host = tables.FindHost(id);
        if (host == nullptr) return std::nullopt;
        return EncodeHostStub(
            *host, parts, allocated ? &tables.IndexOfHost(id).used : nullptr);
      },
      [pool](const jobs::JobTables& tables, const std::string& id) {
        if (pool.empty() || pool == jobs::kAllPools) return true;
        const jobs::Host* const host = tables.FindHost(id);
        return host != nullptr && jobs::PoolOf(host->facts()) == pool;
      },
      [](const jobs::JobTables& tables, const std::string& id) {
        const jobs::Host* const host = tables.FindHost(id);
        return host == nullptr ? "" : EncodeHost(*host);
      });
}

absl::Span<const Route> RoutesOfHosts() { return kHostRoutes; }

}  // namespace jaco::net
