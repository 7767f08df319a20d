// The blocks and keys of a job file, independent of its format.

#ifndef JACO_SIM_CLUSTER_JOBS_FILES_JOB_DOCUMENT_H_
#define JACO_SIM_CLUSTER_JOBS_FILES_JOB_DOCUMENT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::sim {

struct JobSetting {
  enum Kind {
    kText,
    kNumber,
    kBool,
    kDuration,
    kList,
    kMap,
    kBlock,
    kRepeatedBlock
  };

  Kind kind = kText;
  std::string key = {};  // The name in HCL.
  // The name in Nomad's API, if it is not `key` in camel case.
  std::string api_key = {};
  std::string text = {};  // Also the label of a block.
  int64_t number = 0;
  std::vector<JobSetting> children = {};
};

// Returns a random way to write `job`: it omits or repeats defaults, moves
// policies to outer blocks and uses shorthands.
JobSetting DrawJobDocument(const jobs::Job& job, Prng& prng);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_FILES_JOB_DOCUMENT_H_
