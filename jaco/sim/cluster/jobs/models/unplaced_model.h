// Predicts how the scheduler explains allocations that it cannot place.

#ifndef JACO_SIM_CLUSTER_JOBS_MODELS_UNPLACED_MODEL_H_
#define JACO_SIM_CLUSTER_JOBS_MODELS_UNPLACED_MODEL_H_

#include <string>
#include <vector>

#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/models/placement_model.h"
#include "jaco/sim/cluster/jobs/models/slot_model.h"

namespace jaco::sim {

// Returns true for a group of a system job that no node accepts or runs. This
// counts as one unplaced allocation.
bool RunsNowhere(const jobs::JobTables& tables, const jobs::Job& job,
                 const jobs::Group& group, const std::vector<GroupSlot>& slots);

// Returns what is wrong with the node counts of `actual`, or an empty string.
std::string CheckUnplacedReasons(const jobs::JobTables& tables,
                                 const PlacementModel& nodes,
                                 const jobs::Job& job,
                                 const jobs::Unplaced& actual);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MODELS_UNPLACED_MODEL_H_
