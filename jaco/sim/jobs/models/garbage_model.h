// Predicts which rows are garbage-collected, and when.

#ifndef JACO_SIM_JOBS_MODELS_GARBAGE_MODEL_H_
#define JACO_SIM_JOBS_MODELS_GARBAGE_MODEL_H_

#include <cstdint>
#include <map>
#include <string>

#include "jaco/base/time.h"
#include "jaco/sim/jobs/models/job_entry.h"

namespace jaco::sim {

class GarbageModel {
 public:
  struct Retention {
    Duration allocations;  // Also evaluations and deployments.
    Duration jobs;
    Duration nodes;
  };

  explicit GarbageModel(const Retention& retention) : retention_(retention) {}

  // Stops checking ages, because clocks are wrong or an operator has requested
  // a collection. Such a request can arrive at any later time.
  void IgnoreAges() { checks_ages_ = false; }

  // Checks a collection that the leader computed after it had applied the entry
  // at `known_index`. Returns a violation, or an empty string.
  std::string Check(const JobEntry& entry, uint64_t known_index);

 private:
  const Retention retention_;
  bool checks_ages_ = true;
  uint64_t term_ = 0;
  // How many collections in a row have spared each expired row.
  std::map<std::string, int> spared_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_JOBS_MODELS_GARBAGE_MODEL_H_
