// Decides what must wait because an agent's poll lists a label that the state
// does not have yet, as after a restore of the servers. A team's node cannot
// make the volumes of others wait, because its labels of them lose their names.

#ifndef JACO_JOBS_SERVICE_COPIES_POLLED_LABELS_H_
#define JACO_JOBS_SERVICE_COPIES_POLLED_LABELS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// The LabelKey of each label, by the ID of its node.
using PolledLabels = std::map<std::string, std::set<uint64_t>>;

// Returns why the directory of a new volume must not be created yet, or an
// empty string.
std::string WhyNotToCreate(const JobTables& tables, const PolledLabels& polled,
                           const Volume& row);

// Returns true if a ready node has a label with the name of a moving volume,
// and has yet to report it.
bool AwaitsLabels(const JobTables& tables, const PolledLabels& polled,
                  const VolumeOperation& operation);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_COPIES_POLLED_LABELS_H_
