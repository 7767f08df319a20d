// Builds a job from checked settings, applying defaults and inheritance.

#ifndef JACO_JOBS_FILE_ASSEMBLE_H_
#define JACO_JOBS_FILE_ASSEMBLE_H_

#include <string>
#include <vector>

#include "jaco/hcl/tree.h"
#include "jaco/jobs/file/settings.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::jobs::file {

// Returns the job in canonical form, so that equivalent spellings give the same
// result. Records an error in `source` if settings contradict each other. See
// JobVariables for `region`.
Job AssembleJob(hcl::Source& source, const Setting& given, Form form,
                absl::string_view region, std::vector<std::string>& warnings);

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_ASSEMBLE_H_
