#include "jaco/ops/overview/overview_routes.h"

#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/health/health_sweep.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_lists.h"
#include "jaco/net/api/body_stream.h"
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
  // Returns the keys of the jobs that may belong in the response.
  absl::StatusOr<jobs::http::IdCursor> Candidates(
      const jobs::JobTables& tables) const {
    if (node_id) {
      std::set<std::string> keys;
      for (const auto& [serial, one] : tables.IndexOfHost(*node_id).all)
        keys.insert(one->job_id());
      return jobs::http::CursorOver({keys.begin(), keys.end()}, {});
    }
    if (job_id && readable.requested() != server::kAllNamespaces)
      return jobs::http::CursorOver(
          {jobs::JobKey(readable.requested(), *job_id)}, {});
    return jobs::http::WholeTable(&jobs::JobTables::jobs)(tables, {});
  }

  // Returns an empty string if the job does not belong in the response.
  std::string Encode(const jobs::JobTables& tables,
                     const std::string& key) const {
    if (job_id && jobs::JobIdOf(key) != *job_id) return "";
    const jobs::JobRecord* const job = tables.FindJob(key);
    const bool may_read = readable.HasJob(key);
    if (job == nullptr || (!may_read && !listable.HasJob(key))) return "";
    std::vector<jobs::ReplicaHealth> replicas;
    jobs::JobHealth health = overview->HealthOf(
        *job, may_read && with_replicas ? &replicas : nullptr);
    if (!may_read) {
      health.problems.clear();
      health.services.clear();
    }
    if (node_id) {
      const jobs::HostIndex& node = tables.IndexOfHost(*node_id);
      std::erase_if(replicas, [&node](const jobs::ReplicaHealth& one) {
        return node.Find(one.allocation_id) == nullptr;
      });
    }
    return EncodeJobHealth(key, health, replicas);
  }

  server::Overview* overview;
  jobs::http::NamespaceFilter listable;
  jobs::http::NamespaceFilter readable;
  std::optional<std::string> job_id;
  std::optional<std::string> node_id;
  bool with_replicas;
};

// Sends the response in chunks, between which the event loop does other work.
class JobHealthStream final : public BodyStream {
 public:
  JobHealthStream(const jobs::Jobs* service, JobHealthRequest request,
                  jobs::http::IdCursor keys)
      : service_(service),
        request_(std::move(request)),
        keys_(std::move(keys)) {
    Fill();
  }

  // Returns true if the next chunk is the last one.
  bool ended() const { return ended_; }

  std::optional<std::string> Next(Ready /*ready*/) override {
    if (piece_.empty() && ended_) return std::nullopt;
    if (piece_.empty()) Fill();
    return std::exchange(piece_, "");
  }

 private:
  void Fill() {
    const jobs::JobTables& tables = service_->tables();
    for (size_t cost = 0; cost < jobs::kHealthStepCost &&
                          piece_.size() < jobs::http::kListPieceBytes;
         cost += kCostOfLook) {
      const std::optional<std::string> key = keys_(tables);
      if (!key) {
        ended_ = true;
        return absl::StrAppend(&piece_, "]}");
      }
      const std::string row = request_.Encode(tables, *key);
      if (row.empty()) continue;
      cost += jobs::AssessmentCost(tables, *key);
      absl::StrAppend(&piece_, std::exchange(separator_, ","), row);
    }
    // An empty chunk would tell the caller to wait.
    if (piece_.empty()) piece_ = " ";
  }

  static constexpr size_t kCostOfLook = 5;

  const jobs::Jobs* const service_;
  const JobHealthRequest request_;
  jobs::http::IdCursor keys_;
  std::string piece_ = R"({"jobs":[)";
  absl::string_view separator_;
  bool ended_ = false;
};

Shown JobHealthResponse(const jobs::Jobs& service,
                        const JobHealthRequest& request) {
  auto keys = request.Candidates(service.tables());
  if (!keys.ok()) return keys.status();
  auto stream =
      std::make_unique<JobHealthStream>(&service, request, *std::move(keys));
  HttpResponse response;
  if (stream->ended()) {
    response.body = stream->Next(nullptr).value_or("");
  } else {
    response.stream = std::move(stream);
  }
  return response;
}

void ListJobHealth(RouteCall call) {
  auto* const overview = call.services().Find<server::Overview>();
  if (overview == nullptr) return call.answer.Fail(NoService());
  const auto replicas = call.query.Flag("replicas");
  if (!replicas.ok()) return call.answer.Fail(replicas.status());
  const std::optional<std::string> job = call.query.First("job");
  JobHealthRequest request{overview,
                           jobs::http::NamespaceFilter(call, server::kListJobs),
                           jobs::http::NamespaceFilter(call, server::kReadJobs),
                           job,
                           call.query.First("node_id"),
                           *replicas || job.has_value()};
  jobs::http::AnswerRead(std::move(call), {jobs::http::Topic::kJob},
                         [request = std::move(request)](jobs::Jobs& service) {
                           return JobHealthResponse(service, request);
                         });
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
