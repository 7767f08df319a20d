// The model of the service catalog, which templates, DNS and the HTTP API show.

#ifndef JACO_SIM_CLUSTER_JOBS_AGENT_CATALOG_MODEL_H_
#define JACO_SIM_CLUSTER_JOBS_AGENT_CATALOG_MODEL_H_

#include <cstdint>
#include <string>
#include <vector>

#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::sim {

// Returns the number of a port that is given by its label or its number.
uint32_t PredictPort(
    const std::string& port,
    const google::protobuf::RepeatedPtrField<jobs::Port>& ports);

// Returns one instance for each service of the group, or none if the allocation
// is not registered.
std::vector<jobs::Instance> PredictInstances(const jobs::Host& node,
                                             const jobs::Allocation& allocation,
                                             const jobs::Job& job,
                                             const jobs::Group& group);

// Returns the instances of all services, oldest allocation first.
std::vector<jobs::Instance> PredictCatalog(const jobs::JobTables& tables);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_AGENT_CATALOG_MODEL_H_
