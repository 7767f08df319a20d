// Checks the variables that simulated tasks receive.

#ifndef JACO_SIM_CLUSTER_JOBS_SECRETS_SECRET_RULES_H_
#define JACO_SIM_CLUSTER_JOBS_SECRETS_SECRET_RULES_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "jaco/agent/env/processes.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

// Adds a template that prints one line, "VALUE INDEX", for each variable that
// the task can list. If a variable has the item `peek`, the template also tries
// to print the variable with that path.
void AddSecrets(jobs::Task& task);

// A variable's value is "NAMESPACE:PATH SERIAL". Returns the first words of the
// values that a task may see, in order.
std::vector<std::string> OwnSecrets(const jobs::Job& job,
                                    const std::string& group,
                                    const std::string& task);

class SecretRules {
 public:
  // Both arguments must outlive this object.
  SecretRules(const jobs::JobTables& tables, Findings& findings)
      : tables_(tables), findings_(findings) {}

  void OnStart(const agent::ProcessId& id, const agent::ProcessSpec& spec);
  void OnWrite(const agent::ProcessId& id, const agent::TaskFile& file);
  void OnEnd(const agent::ProcessId& id) { running_.erase(id); }

  // Describes a process that lacks its current variables, or returns an empty
  // string. `line_of` returns the current line for "NAMESPACE:PATH", if any.
  std::string Mismatch(
      absl::FunctionRef<std::string(const std::string&)> line_of) const;

 private:
  struct Reader {
    std::vector<std::string> own;
    std::string text = {};
    std::map<std::string, uint64_t> indexes = {};  // The highest ones seen.
  };

  void CheckLines(const agent::ProcessId& id, Reader& reader);
  void Fail(const agent::ProcessId& id, const std::string& what);

  const jobs::JobTables& tables_;
  Findings& findings_;
  std::map<agent::ProcessId, Reader> running_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_SECRETS_SECRET_RULES_H_
