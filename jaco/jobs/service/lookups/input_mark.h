#ifndef JACO_JOBS_SERVICE_LOOKUPS_INPUT_MARK_H_
#define JACO_JOBS_SERVICE_LOOKUPS_INPUT_MARK_H_

#include <cstdint>

#include "jaco/jobs/model/agent.pb.h"

namespace jaco::jobs {

// A mark is never 0, because 0 means that the agent does not have the input.
inline bool HasMark(const Input& input, uint64_t fingerprint) {
  return input.mark() == (fingerprint | 1);
}

// Sets the input's mark. Returns true if the agent had another one.
inline bool ChangeMark(Input& input, uint64_t fingerprint) {
  if (HasMark(input, fingerprint)) return false;
  input.set_mark(fingerprint | 1);
  return true;
}

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_LOOKUPS_INPUT_MARK_H_
