#ifndef JACO_OPS_OVERVIEW_OVERVIEW_JSON_H_
#define JACO_OPS_OVERVIEW_OVERVIEW_JSON_H_

#include <string>
#include <vector>

#include "jaco/ops/overview/overview.h"

namespace jaco::net {

// Returns the response to GET /v1/cluster/overview, including the problems of
// `view` that the caller may read.
std::string EncodeOverview(const server::Caller& caller,
                           const server::ClusterView& view);

// Returns one job of the response to GET /v1/jobs/health.
std::string EncodeJobHealth(const std::string& job_key,
                            const jobs::JobHealth& health,
                            const std::vector<jobs::ReplicaHealth>& replicas);

}  // namespace jaco::net

#endif  // JACO_OPS_OVERVIEW_OVERVIEW_JSON_H_
