// From settings to a job: defaults, and what groups and tasks inherit.

#ifndef JACO_JOBS_FILE_ASSEMBLE_H_
#define JACO_JOBS_FILE_ASSEMBLE_H_

#include <string>
#include <vector>

#include "jaco/jobs/file/settings.h"
#include "jaco/jobs/file/tree.h"
#include "jaco/jobs/job.pb.h"

namespace jaco::jobs::file {

// Settings that contradict each other fail `source`. Of several ways to say one
// thing, the result has always the same.
Job AssembleJob(Source& source, const Setting& given, Form form,
                std::vector<std::string>& warnings);

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_ASSEMBLE_H_
