#include "jaco/sim/cluster/jobs/models/health_goal.h"

#include <cstdint>
#include <map>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/health/job_health.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::sim {
namespace {

// Every grace period has ended by this time.
constexpr int64_t kDistantUnixMs = int64_t{1} << 50;

bool LacksProcesses(const jobs::JobTables& tables, const std::string& key,
                    const std::set<std::string>& running) {
  const jobs::JobVersion& version = *tables.FindCurrent(key);
  if (version.stop() || jobs::IsParent(version.job())) return false;
  std::map<std::string, uint32_t> served;
  for (const jobs::Allocation* one : tables.AllocationsOf(key)) {
    if (one->succeeded() || running.contains(one->id())) ++served[one->group()];
  }
  for (const jobs::Group& group : version.job().groups()) {
    if (served[group.name()] < group.count()) return true;
  }
  return false;
}

}  // namespace

std::string HealthMismatch(const jobs::JobTables& tables,
                           std::set<std::string> running) {
  for (const auto& [key, job] : tables.jobs()) {
    std::vector<jobs::ReplicaHealth> replicas;
    const auto health = jobs::AssessJob(tables, job, kDistantUnixMs, &replicas);
    if (health.problems.empty() && LacksProcesses(tables, key, running))
      return key + " lacks processes, but its health reports no problem";
    for (const jobs::ReplicaHealth& one : replicas) {
      const bool runs = running.erase(one.allocation_id) > 0;
      if (runs == (one.health == jobs::Health::kHealthy)) continue;
      return absl::StrCat(one.name, runs ? " runs" : " does not run",
                          ", but its health is ", HealthName(one.health), " ",
                          one.why);
    }
  }
  return running.empty() ? "" : *running.begin() + " runs, but has no health";
}

}  // namespace jaco::sim
