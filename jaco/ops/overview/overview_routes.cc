#include "jaco/ops/overview/overview_routes.h"

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/ops/overview/overview_json.h"

namespace jaco::net {
namespace {

void Look(RouteCall call) {
  auto* const overview = call.services().Find<server::Overview>();
  if (overview == nullptr) return call.answer.Fail(NoService());
  overview->Look(
      std::move(call.answer)
          .Then<server::ClusterView>(
              [caller = call.caller](const server::ClusterView& view) {
                return HttpResponse{.body = EncodeOverview(caller, view)};
              }));
}

struct JobHealthRequest {
  HttpResponse operator()(server::Jobs& service) const {
    std::set<std::string> on_node;
    for (const auto& [serial, one] :
         service.tables().IndexOfHost(node_id.value_or("")).all)
      on_node.insert(one->job_id());
    std::vector<std::string> items;
    for (const auto& [key, job] : service.tables().jobs()) {
      if ((job_id && jobs::JobIdOf(key) != *job_id) ||
          (node_id && !on_node.contains(key)))
        continue;
      const bool may_read = readable.HasJob(key);
      if (!may_read && !listable.HasJob(key)) continue;
      std::vector<jobs::ReplicaHealth> replicas;
      jobs::JobHealth health = overview->HealthOf(
          job, may_read && with_replicas ? &replicas : nullptr);
      if (!may_read) {
        health.problems.clear();
        health.services.clear();
      }
      items.push_back(EncodeJobHealth(key, health, replicas));
    }
    return {.body =
                absl::StrCat(R"({"jobs":[)", absl::StrJoin(items, ","), "]}")};
  }

  server::Overview* overview;
  NamespaceFilter listable;
  NamespaceFilter readable;
  std::optional<std::string> job_id;
  std::optional<std::string> node_id;
  bool with_replicas;
};

void ListJobHealth(RouteCall call) {
  auto* const overview = call.services().Find<server::Overview>();
  if (overview == nullptr) return call.answer.Fail(NoService());
  const auto replicas = call.query.Flag("replicas");
  if (!replicas.ok()) return call.answer.Fail(replicas.status());
  const std::optional<std::string> job = call.query.First("job");
  JobHealthRequest request{overview,
                           NamespaceFilter(call, server::kListJobs),
                           NamespaceFilter(call, server::kReadJobs),
                           job,
                           call.query.First("node_id"),
                           *replicas || job.has_value()};
  AnswerRead(std::move(call), {Topic::kJob}, std::move(request));
}

constexpr Route kOverviewRoutes[] = {{"GET",
                                      "/v1/cluster/overview",
                                      Access::kReadCluster,
                                      ReadFrom::kThisServer,
                                      Look,
                                      {.before_cluster = true}},
                                     {"GET",
                                      "/v1/jobs/health",
                                      Access::kAnyToken,
                                      ReadFrom::kLeaderUnlessStale,
                                      ListJobHealth,
                                      {.waits = true}}};

}  // namespace

RouteList OverviewRoutes() { return {&kJacoPaths, kOverviewRoutes}; }

}  // namespace jaco::net
