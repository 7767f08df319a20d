// Generates templates from lines whose output is known, so that the output can
// be predicted without interpreting the template.

#ifndef JACO_SIM_CLUSTER_JOBS_AGENT_TEMPLATE_MODEL_H_
#define JACO_SIM_CLUSTER_JOBS_AGENT_TEMPLATE_MODEL_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/agent/task_variables.h"

namespace jaco::sim {

// Generated templates read the keys that start with this prefix.
inline constexpr char kAppKeyPrefix[] = "app";
// Rendering fails while this key does not hold a number.
inline constexpr char kNumberKey[] = "app/n";

// A task may get the addresses of kWatchedService in this variable.
inline constexpr char kPeersVariable[] = "PEERS";

using TemplateInputs =
    std::map<std::pair<jobs::Input::Kind, std::string>, jobs::Input>;

struct TemplateOutput {
  enum Status { kComplete, kMissingInput, kError };
  Status status = kComplete;
  std::vector<std::string> files;  // In the order of the task's templates.
  std::string peers;
  std::string missing_key;  // The key at which rendering stops, if any.
};

std::string DrawTemplateText(bool with_keys, bool with_services, Prng& prng);
std::string DrawEnvTemplateText(bool with_keys, Prng& prng);
// Sets the variables that the output of such a template defines.
void ApplyEnvFile(const std::string& file, TaskVariables& variables);

bool WaitsForPeers(const jobs::Task& task);
bool ReadsWatchedService(const jobs::Task& task);

TemplateOutput PredictTemplates(const jobs::Task& task, TaskVariables variables,
                                const TemplateInputs& inputs);

// Returns what the servers must send for an input, given all keys.
jobs::Input PredictTemplateInput(
    const jobs::Input& asked, const jobs::JobTables& tables,
    const std::map<std::string, std::string>& keys);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_AGENT_TEMPLATE_MODEL_H_
