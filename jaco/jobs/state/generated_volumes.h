// The volumes that `jaco apply` makes of bind mounts, anonymous volumes and the
// VOLUMEs of images. They are named JOB_LABEL-CHECKSUM, with a suffix if there
// are several for one path.

#ifndef JACO_JOBS_STATE_GENERATED_VOLUMES_H_
#define JACO_JOBS_STATE_GENERATED_VOLUMES_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

inline constexpr absl::string_view kSlotInName = "${NOMAD_ALLOC_INDEX}";

// These point into the name.
struct GeneratedName {
  absl::string_view job_id;
  absl::string_view checksum;
  absl::string_view stem;  // The name without its suffix.
};

// Accepts the name of a volume or the source of a mount. A name has at most one
// job, even if one job's ID starts with another's.
std::optional<GeneratedName> ParseGeneratedName(absl::string_view name);

// Says which existing generated volume a service would lose if `next`, in the
// form from before feature level 10, replaced its job. Empty means none.
std::string WhyOlderFormHidesData(const JobTables& tables, const Job& next);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_GENERATED_VOLUMES_H_
