// Generates the settings that agents act on. Lists get duplicates and
// near-duplicates, and an update often changes or removes exactly one field.

#ifndef JACO_SIM_CLUSTER_JOBS_FILES_TASK_FEATURES_H_
#define JACO_SIM_CLUSTER_JOBS_FILES_TASK_FEATURES_H_

#include <cstdint>

#include "jaco/jobs/model/job.pb.h"
#include "jaco/sim/cluster/jobs/files/feature_target.h"

namespace jaco::sim {

void ChangeMeta(const FeatureTarget& in);
void ChangeProcess(const FeatureTarget& in);
void ChangeStopping(const FeatureTarget& in);
void ChangeRestart(const FeatureTarget& in);
void ChangeTasks(const FeatureTarget& in);
void ChangeService(const FeatureTarget& in);
void ChangeCheck(const FeatureTarget& in);
void ChangeTemplate(const FeatureTarget& in);

// Returns true for the seeds that mostly use ChangeTaskBlocks.
inline bool FocusesOnTasks(uint64_t favorites) { return favorites % 3 == 0; }
// Makes many of the changes above to a new group, and one to any other group.
void ChangeTaskBlocks(const FeatureTarget& in);

// These make the result of any sequence of changes valid.
void NormalizeTask(jobs::Task& task);
void NormalizeServices(jobs::Group& group);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_FILES_TASK_FEATURES_H_
