// Predicts the peers, names and backends of each node from the rows alone.

#ifndef JACO_SIM_CLUSTER_JOBS_MESH_VIEW_MODEL_H_
#define JACO_SIM_CLUSTER_JOBS_MESH_VIEW_MODEL_H_

#include <set>
#include <string>

#include "jaco/agent/env/task_ingress.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::sim {

// What a node's data plane does, with one statement in each line.
using ViewLines = std::set<std::string>;

// Returns true if the allocation should run, and its last report has its
// lasting tasks running and its checks passing.
bool IsLiveAndPassing(const jobs::Allocation& one, const jobs::Group& group);

ViewLines PredictView(const jobs::JobTables& tables, const jobs::Host& host);
// Describes what an agent has told its network and its proxy.
ViewLines DescribeView(const agent::MeshView& mesh,
                       const agent::IngressSpec& ingress);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MESH_VIEW_MODEL_H_
