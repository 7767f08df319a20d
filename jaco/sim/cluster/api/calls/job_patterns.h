// The responses for jobs, evaluations and deployments. Statuses and counts are
// recomputed from the rows.

#ifndef JACO_SIM_CLUSTER_API_CALLS_JOB_PATTERNS_H_
#define JACO_SIM_CLUSTER_API_CALLS_JOB_PATTERNS_H_

#include <boost/json.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {

// Returns null if the version has been garbage-collected.
const jobs::JobVersion* FindVersion(const StateAt& state, uint64_t index);
// These require that the version exists.
const jobs::JobVersion& VersionAt(const StateAt& state, uint64_t index);
const jobs::JobVersion& CurrentVersion(const StateAt& state,
                                       const jobs::JobRecord& job);

// Returns true if the allocation is pending or running.
bool IsActive(const jobs::Allocation& allocation);
// Returns true if it is also not being stopped.
bool ShouldRun(const jobs::Allocation& allocation);
// Returns true, false or null.
json::value HealthOf(const jobs::Allocation& allocation);

// These return rows in the order in which the API lists them.
std::vector<const jobs::Allocation*> AllocationsOfJob(
    const StateAt& state, const std::string& job_id);
std::vector<const jobs::Evaluation*> EvaluationsOfJob(
    const StateAt& state, const std::string& job_id);
std::vector<const jobs::Evaluation*> OpenEvaluations(const StateAt& state,
                                                     const std::string& job_id);

// Returns "pending", "running" or "dead".
std::string JobStatus(const StateAt& state, const jobs::JobRecord& job);

json::object PairsPattern(const jobs::Pairs& pairs);
json::object JobPattern(const StateAt& state, const jobs::JobVersion& version);
json::object JobStubPattern(const StateAt& state, const jobs::JobRecord& job);
json::object SummaryPattern(const StateAt& state, const jobs::JobRecord& job);
json::object ScalePattern(const StateAt& state, const jobs::JobRecord& job);
json::object EvaluationPattern(const jobs::Evaluation& evaluation);
json::object DeploymentPattern(const StateAt& state,
                               const jobs::Deployment& deployment);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_JOB_PATTERNS_H_
