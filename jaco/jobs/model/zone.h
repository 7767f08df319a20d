// The zone of a node, which its agent reports as an attribute.

#ifndef JACO_JACO_JOBS_MODEL_ZONE_H_
#define JACO_JACO_JOBS_MODEL_ZONE_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs {

inline constexpr absl::string_view kZoneAttribute = "jaco.zone";

// Returns an empty string if `host` is null or has no zone. The result points
// into `host`.
inline absl::string_view ZoneOf(const Host* host) {
  if (host == nullptr) return {};
  const std::string* zone =
      FindValue(host->facts().attributes(), kZoneAttribute);
  return zone == nullptr ? absl::string_view() : *zone;
}

}  // namespace jaco::jobs

#endif  // JACO_JACO_JOBS_MODEL_ZONE_H_
