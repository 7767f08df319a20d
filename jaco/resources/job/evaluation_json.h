// Evaluations as Nomad's API shows them.

#ifndef JACO_RESOURCES_JOB_EVALUATION_JSON_H_
#define JACO_RESOURCES_JOB_EVALUATION_JSON_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::net {

// `with_related` adds the evaluations that led to it and followed from it.
std::string EncodeEvaluation(const jobs::JobTables& tables,
                             const jobs::Evaluation& evaluation,
                             bool with_related);
// As "pending".
absl::string_view EvaluationStatusName(jobs::EvaluationStatus status);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_JOB_EVALUATION_JSON_H_
