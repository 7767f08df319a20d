// Encodes evaluations for Nomad's API.

#ifndef JACO_JOBS_HTTP_EVALUATION_JSON_H_
#define JACO_JOBS_HTTP_EVALUATION_JSON_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs::http {

// With `with_related`, includes the preceding and following evaluations.
std::string EncodeEvaluation(const JobTables& tables,
                             const Evaluation& evaluation, bool with_related);
// Returns Nomad's name for the status, such as "pending".
absl::string_view EvaluationStatusName(EvaluationStatus status);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_EVALUATION_JSON_H_
