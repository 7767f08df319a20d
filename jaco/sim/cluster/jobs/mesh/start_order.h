// Checks that a group waits for its dependencies, and no longer than that.

#ifndef JACO_SIM_CLUSTER_JOBS_MESH_START_ORDER_H_
#define JACO_SIM_CLUSTER_JOBS_MESH_START_ORDER_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

// Returns the recorded wait of a group in the job's current version, or null.
const jobs::WaitingGroup* RecordedWait(const jobs::JobTables& tables,
                                       const std::string& job_id,
                                       const std::string& group);

class StartOrder {
 public:
  // `findings` must outlive this object.
  explicit StartOrder(Findings& findings) : findings_(findings) {}

  // Must be called after every log entry that changes `tables`.
  void OnEntry(const jobs::JobTables& tables);
  // Continues from the waits of a state that has been restored.
  void OnRestore(const jobs::JobTables& tables);

 private:
  void OnNewVersion(const jobs::JobTables& tables,
                    const jobs::JobVersion& version);
  void CheckWaits(const jobs::JobTables& tables,
                  const jobs::JobVersion& version);

  Findings& findings_;
  // The groups that must not start yet, by the index of their job version.
  std::map<uint64_t, std::set<std::string>> waiting_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MESH_START_ORDER_H_
