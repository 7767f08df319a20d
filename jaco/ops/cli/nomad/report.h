// Formats the plan and the result of an import. No format includes the body of
// an item, so the values of variables are never printed.

#ifndef JACO_OPS_CLI_NOMAD_REPORT_H_
#define JACO_OPS_CLI_NOMAD_REPORT_H_

#include <cstdint>
#include <string>

#include "jaco/ops/cli/nomad/plan.h"

namespace jaco::cmd::nomad {

int64_t CountWrites(const Plan& plan);
// Returns true unless an object differs, is refused, failed or may be hidden.
bool IsComplete(const Plan& plan);

std::string FormatPlan(const Plan& plan);
// Describes what ApplyPlan did. `planned` is the number of writes before it.
std::string FormatResult(const Plan& plan, int64_t planned);
std::string PlanToJson(const Plan& plan);

}  // namespace jaco::cmd::nomad

#endif  // JACO_OPS_CLI_NOMAD_REPORT_H_
