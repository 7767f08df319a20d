// Encodes evaluations for Nomad's API.

#ifndef JACO_JOBS_HTTP_EVALUATION_JSON_H_
#define JACO_JOBS_HTTP_EVALUATION_JSON_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::net {

// With `with_related`, includes the preceding and following evaluations.
std::string EncodeEvaluation(const jobs::JobTables& tables,
                             const jobs::Evaluation& evaluation,
                             bool with_related);
// Returns Nomad's name for the status, such as "pending".
absl::string_view EvaluationStatusName(jobs::EvaluationStatus status);

}  // namespace jaco::net

#endif  // JACO_JOBS_HTTP_EVALUATION_JSON_H_
