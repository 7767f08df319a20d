// Converts a block whose keys jaco does not know, such as a scaling policy.

#ifndef JACO_JOBS_FILE_FREE_FORM_H_
#define JACO_JOBS_FILE_FREE_FORM_H_

#include <optional>
#include <string>

#include "jaco/hcl/tree.h"

namespace jaco::jobs::file {

inline constexpr int kFreeFormDepthMax = 20;

// Returns `value` as JSON with sorted keys and numbers of at most 12 digits.
// Like Nomad, turns blocks into lists and labels into keys. Returns nullopt if
// the result would be nested too deeply or would not be valid UTF-8.
std::optional<std::string> FreeFormJson(const hcl::Value& value);

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_FREE_FORM_H_
