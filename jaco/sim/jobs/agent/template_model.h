// Generates templates from lines whose output is known, so that the output can
// be predicted without interpreting the template.

#ifndef JACO_SIM_JOBS_AGENT_TEMPLATE_MODEL_H_
#define JACO_SIM_JOBS_AGENT_TEMPLATE_MODEL_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::sim {

// Generated templates read the keys that start with this prefix.
inline constexpr char kAppKeyPrefix[] = "app";
// Rendering fails while this key does not hold a number.
inline constexpr char kNumberKey[] = "app/n";

using TemplateInputs =
    std::map<std::pair<jobs::Input::Kind, std::string>, jobs::Input>;

struct TemplateOutput {
  enum Status { kComplete, kMissingInput, kError };
  Status status = kComplete;
  std::vector<std::string> files;  // In the order of the task's templates.
};

std::string DrawTemplateText(bool with_keys, bool with_services, Prng& prng);
// Returns a template that sets the variables MODE and FROM_KEY.
std::string EnvTemplateText();

TemplateOutput PredictTemplates(const jobs::Task& task, uint32_t slot,
                                const std::string& node_name,
                                const TemplateInputs& inputs);

// Returns what the servers must send for an input, given all keys.
jobs::Input PredictTemplateInput(
    const jobs::Input& asked, const jobs::JobTables& tables,
    const std::map<std::string, std::string>& keys);

}  // namespace jaco::sim

#endif  // JACO_SIM_JOBS_AGENT_TEMPLATE_MODEL_H_
