// What the allocations of a durable group pass on to each other.

#ifndef JACO_JOBS_STATE_REPLICAS_H_
#define JACO_JOBS_STATE_REPLICAS_H_

#include <string>
#include <vector>

#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

bool HasDurableGroup(const Job& job);

// Returns true if the allocation stays live when its node goes down.
bool OutlastsItsNode(const JobTables& tables, const Allocation& allocation);

// Returns the host name of `next`. `previous` is null for a slot's first
// allocation, whose name is the same in every cluster.
std::string ReplicaHostname(const JobTables& tables, const Allocation* previous,
                            const Allocation& next);

// Returns the path at which `group` mounts a volume that is to be filled from
// the files of `previous`, or an empty string if there is none.
std::string InheritedPath(const JobTables& tables, const Allocation& previous,
                          const Group& group);

// Returns true if `replica` keeps its containers in an update to `job`, and its
// canary only stands in for it.
bool OutlastsItsCanary(const JobTables& tables, const Allocation& replica,
                       const Job& job);
std::vector<const Allocation*> StandInsOf(const JobTables& tables,
                                          const std::string& job_id,
                                          const std::string& group);

// Returns the earlier allocations whose containers `allocation` has taken over,
// newest first.
std::vector<const Allocation*> EarlierRunsOf(const JobTables& tables,
                                             const Allocation& allocation);

// Tells the agent of a durable allocation which files it may take over.
void ListPredecessors(const JobTables& tables, const Allocation& allocation,
                      Assignment& assignment);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_REPLICAS_H_
