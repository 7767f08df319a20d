#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/jobs/http/changes_json.h"
#include "jaco/jobs/http/job_json.h"
#include "jaco/jobs/http/requests_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/server/permissions.h"

namespace jaco::net {
namespace {

using Descriptions = std::map<std::string, absl::string_view>;
Descriptions Namespaces() { return {{"default", "The namespace of all jobs"}}; }
Descriptions Pools() {
  return {{"all", "All nodes"}, {"default", "The pool of all nodes"}};
}

// ---- Search.

// The maximum number of matches for each search context, such as "allocs".
constexpr size_t kMatchesMax = 20;

template <typename Row>
SearchMatches MatchesIn(const char* context,
                        const std::map<std::string, Row>& rows,
                        const std::string& prefix) {
  SearchMatches matches;
  matches.context = context;
  for (auto it = rows.lower_bound(prefix);
       it != rows.end() && it->first.starts_with(prefix); ++it) {
    matches.truncated = matches.ids.size() == kMatchesMax;
    if (matches.truncated) break;
    matches.ids.push_back(it->first);
  }
  return matches;
}

// Returns the matches for each requested context. An unsupported context has
// none.
std::vector<SearchMatches> MatchesOf(const jobs::JobTables& tables,
                                     const SearchRequest& request) {
  const std::string& prefix = request.prefix;
  std::vector<SearchMatches> all = {
      MatchesIn("allocs", tables.allocations(), prefix),
      MatchesIn("deployment", tables.deployments(), prefix),
      MatchesIn("evals", tables.evaluations(), prefix),
      MatchesIn("jobs", tables.jobs(), prefix),
      MatchesIn("namespaces", Namespaces(), prefix),
      MatchesIn("node_pools", Pools(), prefix),
      MatchesIn("nodes", tables.hosts(), prefix)};
  if (request.context == "all" || request.context.empty()) return all;
  std::erase_if(all, [&request](const SearchMatches& matches) {
    return matches.context != request.context;
  });
  if (all.empty()) all.push_back({request.context, {}, false});
  return all;
}

void Search(RouteCall call) {
  auto request = DecodeSearchRequest(call.body);
  absl::Status status = request.status();
  call.stale = FlagOf(call, "stale", &status);
  if (!status.ok()) return call.answer.Fail(status);
  const bool hides_hosts = !May(call.caller, server::kReadHosts);
  AnswerRead(std::move(call), {Topic::kJob},
             [hides_hosts, request = *std::move(request)](server::Jobs& jobs) {
               auto all = MatchesOf(jobs.tables(), request);
               for (SearchMatches& matches : all) {
                 if (hides_hosts && matches.context == "nodes")
                   matches = {"nodes", {}, false};
               }
               return HttpResponse{.body = EncodeSearch(all)};
             });
}

// ---- Garbage collection.

void CollectGarbage(RouteCall call) {
  server::Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  jobs->CollectGarbage(
      [answer = std::move(call.answer)](const absl::Status& status) mutable {
        status.ok() ? answer.Send({}) : answer.Fail(status);
      });
}

// Does nothing, because summaries are derived from the allocations and cannot
// drift.
void ReconcileSummaries(RouteCall call) { call.answer.Send({}); }

// ---- The scheduler.

void ShowScheduler(RouteCall call) {
  AnswerRead(std::move(call), {Topic::kJob}, [](server::Jobs& jobs) {
    return HttpResponse{.body = EncodeSchedulerConfig(jobs.tables().config())};
  });
}

void ConfigureScheduler(RouteCall call) {
  auto config = DecodeSchedulerConfig(call.body);
  const auto cas = call.query.Number("cas");
  if (!config.ok()) return call.answer.Fail(config.status());
  if (!cas.ok()) return call.answer.Fail(cas.status());
  jobs::Command command;
  jobs::SchedulerChange& change = *command.mutable_scheduler_change();
  *change.mutable_config() = *std::move(config);
  if (const auto& index = *cas) change.set_check_index(*index);
  AnswerChange(std::move(call), std::move(command), EncodeSchedulerOutcome);
}

// ---- Namespaces, node pools and other fixed lists.

std::string NamedObject(absl::string_view name, absl::string_view description) {
  return absl::StrCat(R"({"Name":")", name, R"(","Description":")", description,
                      R"(","Meta":null,"CreateIndex":1,"ModifyIndex":1})");
}

template <Descriptions (*All)()>
void ListNamed(RouteCall call) {
  const std::string prefix = call.query.First("prefix").value_or("");
  std::vector<std::string> objects;
  for (const auto& [name, description] : All()) {
    if (!name.starts_with(prefix)) continue;
    objects.push_back(NamedObject(name, description));
  }
  AnswerConstant(std::move(call), {Topic::kJob},
                 absl::StrCat("[", absl::StrJoin(objects, ","), "]"));
}

void ShowNamed(RouteCall call, const Descriptions& all,
               absl::string_view absent) {
  const auto found = all.find(call.argument);
  if (found == all.end()) return call.answer.Fail(NotFound(absent));
  AnswerConstant(std::move(call), {Topic::kJob},
                 NamedObject(found->first, found->second));
}
void ShowNamespace(RouteCall call) {
  ShowNamed(std::move(call), Namespaces(), "Namespace not found");
}
void ShowPool(RouteCall call) {
  ShowNamed(std::move(call), Pools(), "node pool not found");
}

void ListNothing(RouteCall call) {
  AnswerConstant(std::move(call), {Topic::kJob}, "[]");
}

// ---- Unsupported routes.

constexpr char kTag[] = "tagging a version";
constexpr char kUnblock[] = "a deployment over several regions";
constexpr char kDeregister[] = "deleting an instance of a running service";
constexpr char kExec[] = "running a command in an allocation";
constexpr char kFiles[] = "reading an allocation's files other than its logs";
constexpr char kUsage[] = "measuring the usage of a node";
constexpr char kMeta[] = "changing or reading the meta of a running agent";
constexpr char kServers[] = "changing or reading the servers of an agent";
constexpr char kEvaluations[] = "deleting evaluations";
constexpr char kFuzzy[] = "fuzzy search";
constexpr char kClientGarbage[] = "collecting the garbage of one node";
constexpr char kNamespaces[] = "changing namespaces";
constexpr char kPools[] = "changing node pools";

template <const char* kWhat>
constexpr Route Later(absl::string_view method, absl::string_view path) {
  return {method, path, Access::kAnyToken,
          method == "GET" ? ReadFrom::kThisServer : ReadFrom::kNothing,
          [](RouteCall call) {
            call.answer.Fail(NotSupportedYet(kWhat), /*http_status=*/501);
          }};
}

constexpr Route kSystemRoutes[] = {
    ReadOnlyPutRoute("/v1/search", Search, Access::kReadJobs, /*waits=*/true),
    PutRoute("/v1/system/gc", CollectGarbage, Access::kOperator),
    PutRoute("/v1/system/reconcile/summaries", ReconcileSummaries,
             Access::kOperator),
    ReadRoute("/v1/operator/scheduler/configuration", ShowScheduler,
              Access::kReadCluster),
    PutRoute("/v1/operator/scheduler/configuration", ConfigureScheduler,
             Access::kWriteCluster),
    ReadRoute("/v1/namespaces", ListNamed<Namespaces>, Access::kAnyToken),
    ReadRoute("/v1/namespace/{name}", ShowNamespace, Access::kAnyToken),
    ReadRoute("/v1/node/pools", ListNamed<Pools>, Access::kAnyToken),
    ReadRoute("/v1/node/pool/{name}", ShowPool, Access::kAnyToken),
    Later<kTag>("PUT", "/v1/job/{id...}/tag"),
    Later<kUnblock>("PUT", "/v1/deployment/unblock/{id}"),
    Later<kDeregister>("DELETE", "/v1/service/{name...}"),
    Later<kExec>("GET", "/v1/client/allocation/{id}/exec"),
    Later<kExec>("GET", "/v1/job/{id...}/action"),
    Later<kFiles>("GET", "/v1/client/fs/cat/{id}"),
    Later<kFiles>("GET", "/v1/client/fs/ls/{id}"),
    Later<kFiles>("GET", "/v1/client/fs/readat/{id}"),
    Later<kFiles>("GET", "/v1/client/fs/stat/{id}"),
    Later<kFiles>("GET", "/v1/client/fs/stream/{id}"),
    Later<kUsage>("GET", "/v1/client/stats"),
    Later<kMeta>("GET", "/v1/client/metadata"),
    Later<kMeta>("PUT", "/v1/client/metadata"),
    Later<kServers>("GET", "/v1/agent/servers"),
    Later<kServers>("PUT", "/v1/agent/servers"),
    Later<kEvaluations>("DELETE", "/v1/evaluations"),
    Later<kFuzzy>("PUT", "/v1/search/fuzzy"),
    Later<kClientGarbage>("GET", "/v1/client/gc"),
    ReadRoute("/v1/scaling/policies", ListNothing),
    Later<kNamespaces>("PUT", "/v1/namespace"),
    Later<kPools>("PUT", "/v1/node/pools"),
};

}  // namespace

absl::Span<const Route> RoutesOfSystem() { return kSystemRoutes; }

}  // namespace jaco::net
