#include "jaco/sim/cluster/regions/rollouts.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/sim/cluster/lifecycle/drill_members.h"
#include "jaco/sim/cluster/regions/region_clients.h"

namespace jaco::sim {
namespace {

const jobs::JobTables& JobTablesAt(const SiteServer& node) {
  return node.server().state().Get<jobs::JobState>().tables();
}

RolloutRules::Stage RolloutStageOf(const jobs::Deployment& deployment) {
  if (deployment.status() == jobs::DEPLOYMENT_STATUS_PENDING)
    return RolloutRules::Stage::kPending;
  return deployment.status() == jobs::DEPLOYMENT_STATUS_RUNNING
             ? RolloutRules::Stage::kRunning
             : RolloutRules::Stage::kFinished;
}

}  // namespace

ClientKind RolloutClientKind(const SwarmOptions& options) {
  return {"rollouts",
          HasRegions(options) ? 1 : 0,
          Seconds(2),
          {{"rollout-submit", 1}, {"rollout-fail", 2}}};
}

Rollouts::Rollouts(RegionWorld& world, RegionCaller& caller)
    : world_(world), caller_(caller), rules_(world.reporter()) {
  world.AddObserver([this](SiteServer& node) { Observe(node); });
}

void Rollouts::Observe(SiteServer& node) {
  const auto& identity = FederationAt(node).identity();
  const uint64_t restored = identity ? identity->restore_index() : 0;
  const auto [known, is_new] = restore_indexes_.try_emplace(node.setup().group);
  if (std::exchange(known->second, restored) != restored || is_new)
    rules_.Forget();
  // A copy with a count of 0 needs no deployment.
  std::map<std::string, RolloutRules::Stage> stages;
  for (const auto& [id, job] : JobTablesAt(node).jobs())
    stages[id] = RolloutRules::Stage::kFinished;
  for (const auto& [id, deployment] : JobTablesAt(node).deployments())
    stages[deployment.job_id()] = RolloutStageOf(deployment);
  for (const auto& [job, stage] : stages)
    rules_.OnStage(job, node.setup().region, stage);
}

void Rollouts::Start(const Operation& operation) {
  Prng prng(operation.draw);
  if (operation.what == "rollout-submit") return Submit(prng);
  const RegionCluster& cluster = world_.PickRegion(prng);
  FailRunning(cluster, prng);
}

void Rollouts::Submit(Prng prng) {
  // Either cluster of that name could get the job.
  if (world_.original()) return;
  std::vector<std::string> regions;
  for (const RegionCluster& cluster : world_.regions()) {
    const auto place = static_cast<ptrdiff_t>(prng.Below(regions.size() + 1));
    regions.insert(regions.begin() + place, cluster.name());
  }
  std::string list;
  for (const std::string& region : regions) {
    absl::StrAppend(&list, list.empty() ? "" : ",", R"({"Name":")", region,
                    R"(","Count":)", prng.Below(2), "}");
  }
  const std::string job = absl::StrCat("m", ++jobs_);
  const size_t max_parallel = prng.Between(1, regions.size() - 1);
  constexpr const char* kOnFailure[] = {"fail_local", "fail_local", "",
                                        "fail_all"};
  const char* const on_failure = kOnFailure[prng.Below(4)];
  RegionRequest request = DrawRegionRequest(world_, prng);
  request.http.local = false;
  request.http.method = "PUT";
  request.http.target = "/v1/jobs";
  request.http.body = absl::StrCat(
      R"({"Job":{"ID":")", job,
      R"(","Multiregion":{"Strategy":{"MaxParallel":)", max_parallel,
      R"(,"OnFailure":")", on_failure, R"("},"Regions":[)", list,
      R"(]},"TaskGroups":[{"Name":"g","Count":0,"Tasks":[{"Name":"t",)",
      R"("Driver":"raw_exec","Config":{"command":"/bin/true"}}]}]}})");
  rules_.OnSubmitted(job, std::move(regions), max_parallel);
  caller_.Send(std::move(request), prng);
}

void Rollouts::FailRunning(const RegionCluster& cluster, Prng prng) {
  const NodeNumber leader = LeaderOf(world_.drill(), cluster);
  if (leader == kWorld) return;
  for (const auto& [id, deployment] :
       JobTablesAt(world_.site().at(leader)).deployments()) {
    if (!deployment.has_regional() ||
        deployment.status() != jobs::DEPLOYMENT_STATUS_RUNNING) {
      continue;
    }
    caller_.Send(
        {.entry = leader, .http = {"PUT", "/v1/deployment/fail/" + id, "{}"}},
        Prng(prng.Next()));
  }
}

void Rollouts::Finish() {
  world_.site().Repeat("every region has its turn in a rollout", [this] {
    const std::string unfinished = rules_.Unfinished();
    world_.site().SetLastError(unfinished);
    if (unfinished.empty()) return true;
    for (const RegionCluster& cluster : world_.regions())
      FailRunning(cluster, Prng(world_.drill().prng.Next()));
    return false;
  });
}

}  // namespace jaco::sim
