// The table of all keys that a job may have, shared by HCL, JSON and YAML.

#ifndef JACO_JOBS_FILE_KEYS_H_
#define JACO_JOBS_FILE_KEYS_H_

#include "jaco/jobs/model/keys/key.h"

namespace jaco::jobs::file {

// Returns the key of the top-level `job` block.
const Key& JobBlockKey();

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_KEYS_H_
