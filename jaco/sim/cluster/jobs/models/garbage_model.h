// Predicts which rows are garbage-collected, and when.

#ifndef JACO_SIM_CLUSTER_JOBS_MODELS_GARBAGE_MODEL_H_
#define JACO_SIM_CLUSTER_JOBS_MODELS_GARBAGE_MODEL_H_

#include <cstdint>
#include <string>

#include "jaco/base/time.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"

namespace jaco::sim {

class GarbageModel {
 public:
  struct Retention {
    Duration allocations;  // Also evaluations and deployments.
    Duration jobs;
    Duration nodes;
  };

  explicit GarbageModel(const Retention& retention) : retention_(retention) {}

  // Accepts collections that ignore ages from now on. An operator's request for
  // one can arrive at any later time.
  void AllowForced() { may_be_forced_ = true; }

  // Checks that a leader has listed exactly the expired rows of one table.
  // Returns a violation, or an empty string.
  std::string CheckProposal(const jobs::JobTables& tables,
                            const jobs::Garbage& garbage,
                            int64_t unix_ms) const;

  // Must be called for every entry. Checks that it removes exactly the listed
  // rows that are still unneeded. Returns a violation, or an empty string.
  std::string CheckRemovals(const JobEntry& entry);

 private:
  const Retention retention_;
  bool may_be_forced_ = false;
  // True once a table has had more rows than one command can list. A command
  // may then cover any part of a table.
  bool scans_in_parts_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MODELS_GARBAGE_MODEL_H_
