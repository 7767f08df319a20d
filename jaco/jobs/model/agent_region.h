// How an agent tells the servers which region it expects to join.

#ifndef JACO_JOBS_MODEL_AGENT_REGION_H_
#define JACO_JOBS_MODEL_AGENT_REGION_H_

#include "absl/strings/string_view.h"

namespace jaco::jobs {

// A node attribute with the `region` setting of an agent that has no server of
// its own. It is absent if the setting is.
inline constexpr absl::string_view kRegionAttribute = "jaco.configured_region";

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_AGENT_REGION_H_
