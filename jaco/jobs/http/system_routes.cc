#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/http/changes_json.h"
#include "jaco/jobs/http/job_json.h"
#include "jaco/jobs/http/namespace_json.h"
#include "jaco/jobs/http/requests_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/server/permissions.h"

namespace jaco::jobs::http {
namespace {

// ---- Search.

// The maximum number of matches for each search context, such as "allocs".
constexpr size_t kMatchesMax = 20;

template <typename Row, typename Keep>
SearchMatches MatchesIn(const char* context,
                        const std::map<std::string, Row>& rows,
                        const std::string& prefix, Keep keep) {
  SearchMatches matches;
  matches.context = context;
  for (auto it = rows.lower_bound(prefix);
       it != rows.end() && it->first.starts_with(prefix); ++it) {
    if (!keep(it->second)) continue;
    matches.truncated = matches.ids.size() == kMatchesMax;
    if (matches.truncated) break;
    matches.ids.emplace_back(JobIdOf(it->first));
  }
  return matches;
}

// What the caller of a search may see.
struct SearchScope {
  server::Caller caller;
  NamespaceFilter jobs;
  NamespaceFilter volumes;
};

SearchMatches JobMatches(const JobTables& tables, const NamespaceFilter& filter,
                         const std::string& prefix) {
  const bool everywhere = filter.requested() == server::kAllNamespaces;
  return MatchesIn("jobs", tables.jobs(),
                   everywhere ? "" : JobKey(filter.requested(), prefix),
                   [&](const JobRecord& job) {
                     return absl::StartsWith(JobIdOf(job.id()), prefix) &&
                            filter.HasJob(job.id());
                   });
}

// Returns the matches for each requested context. An unsupported context has
// none.
std::vector<SearchMatches> MatchesOf(const JobTables& tables,
                                     const SearchRequest& request,
                                     const SearchScope& scope) {
  const std::string& prefix = request.prefix;
  const auto any = [](const auto&) { return true; };
  const auto of_job = [&scope](const auto& row) {
    return scope.jobs.HasJob(row.job_id());
  };
  const auto volume = [&scope](const Volume& row) {
    return IsCurrent(row) && scope.volumes.Has(row.name_space());
  };
  const auto host = [may = May(scope.caller, server::kReadHosts)](const auto&) {
    return may;
  };
  std::vector<SearchMatches> all = {
      MatchesIn("allocs", tables.allocations(), prefix, of_job),
      MatchesIn("deployment", tables.deployments(), prefix, of_job),
      MatchesIn("evals", tables.evaluations(), prefix, of_job),
      MatchesIn("host_volumes", tables.volumes(), prefix, volume),
      JobMatches(tables, scope.jobs, prefix),
      MatchesIn("namespaces", VisibleNamespaces(tables, scope.caller), prefix,
                any),
      MatchesIn("node_pools", AllPools(tables), prefix, any),
      MatchesIn("nodes", tables.hosts(), prefix, host)};
  if (request.context == "all" || request.context.empty()) return all;
  std::erase_if(all, [&request](const SearchMatches& matches) {
    return matches.context != request.context;
  });
  if (all.empty()) all.push_back({request.context, {}, false});
  return all;
}

void Search(net::RouteCall call) {
  auto request = DecodeSearchRequest(call.body);
  absl::Status status = request.status();
  call.stale = net::FlagOf(call, "stale", &status);
  if (!status.ok()) return call.answer.Fail(status);
  const SearchScope scope{
      call.caller, {call, server::kReadJobs}, {call, server::kReadVolumes}};
  AnswerRead(std::move(call), {Topic::kJob},
             [scope, request = *std::move(request)](Jobs& jobs) {
               return net::HttpResponse{.body = EncodeSearch(MatchesOf(
                                            jobs.tables(), request, scope))};
             });
}

// ---- Garbage collection.

void CollectGarbage(net::RouteCall call) {
  Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  jobs->CollectGarbage(
      [answer = std::move(call.answer)](const absl::Status& status) mutable {
        status.ok() ? answer.Send({}) : answer.Fail(status);
      });
}

// Does nothing, because summaries are derived from the allocations and cannot
// drift.
void ReconcileSummaries(net::RouteCall call) { call.answer.Send({}); }

// ---- The scheduler.

void ShowScheduler(net::RouteCall call) {
  AnswerRead(std::move(call), {Topic::kJob}, [](Jobs& jobs) {
    return net::HttpResponse{.body =
                                 EncodeSchedulerConfig(jobs.tables().config())};
  });
}

void ConfigureScheduler(net::RouteCall call) {
  auto config = DecodeSchedulerConfig(call.body);
  const auto cas = call.query.Number("cas");
  if (!config.ok()) return call.answer.Fail(config.status());
  if (!cas.ok()) return call.answer.Fail(cas.status());
  Command command;
  SchedulerChange& change = *command.mutable_scheduler_change();
  *change.mutable_config() = *std::move(config);
  if (const auto& index = *cas) change.set_check_index(*index);
  AnswerChange(std::move(call), std::move(command), EncodeSchedulerOutcome);
}

// ---- Unsupported routes.

constexpr char kDeregister[] = "deleting an instance of a running service";
constexpr char kServers[] = "changing or reading the servers of an agent";
constexpr char kEvaluations[] = "deleting evaluations";
constexpr char kFuzzy[] = "fuzzy search";
constexpr char kClientGarbage[] = "collecting the garbage of one node";
constexpr char kRegisterVolume[] =
    "registering an existing directory as a dynamic volume";
constexpr char kCsi[] = "CSI";

template <const char* kWhat>
constexpr net::Route Later(absl::string_view method, absl::string_view path) {
  return {
      method, path, net::Access::kAnyToken,
      method == "GET" ? net::ReadFrom::kThisServer : net::ReadFrom::kNothing,
      [](net::RouteCall call) {
        call.answer.Fail(net::NotSupportedYet(kWhat), /*http_status=*/501);
      }};
}

constexpr net::Route kSystemRoutes[] = {
    net::ReadOnlyPutRoute("/v1/search", Search, net::Access::kReadJobs,
                          /*waits=*/true),
    net::PutRoute("/v1/system/gc", CollectGarbage, net::Access::kOperator),
    net::PutRoute("/v1/system/reconcile/summaries", ReconcileSummaries,
                  net::Access::kOperator),
    net::ReadRoute("/v1/operator/scheduler/configuration", ShowScheduler,
                   net::Access::kReadCluster),
    net::PutRoute("/v1/operator/scheduler/configuration", ConfigureScheduler,
                  net::Access::kWriteCluster),
    Later<kDeregister>("DELETE", "/v1/service/{name...}"),
    Later<kServers>("GET", "/v1/agent/servers"),
    Later<kServers>("PUT", "/v1/agent/servers"),
    Later<kEvaluations>("DELETE", "/v1/evaluations"),
    Later<kFuzzy>("PUT", "/v1/search/fuzzy"),
    Later<kClientGarbage>("GET", "/v1/client/gc"),
    Later<kRegisterVolume>("PUT", "/v1/volume/host/register"),
    Later<kCsi>("PUT", "/v1/volume/csi/{id...}"),
};

}  // namespace

absl::Span<const net::Route> RoutesOfSystem() { return kSystemRoutes; }

}  // namespace jaco::jobs::http
