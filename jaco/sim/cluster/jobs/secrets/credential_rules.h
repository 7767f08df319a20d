// Checks the identities, Vault tokens and leased secrets of simulated tasks.

#ifndef JACO_JACO_SIM_CLUSTER_JOBS_SECRETS_CREDENTIAL_RULES_H_
#define JACO_JACO_SIM_CLUSTER_JOBS_SECRETS_CREDENTIAL_RULES_H_

#include <map>
#include <string>

#include "jaco/agent/env/processes.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/expiry.h"
#include "jaco/sim/cluster/jobs/secrets/sim_vault.h"

namespace jaco::sim {

// May add an identity, and a Vault token with a leased secret.
void AddCredentials(jobs::Task& task, Prng& prng);

// Reports task_secret if a task gets a credential that is not its own.
class CredentialRules {
 public:
  // Both arguments must outlive this object.
  CredentialRules(const SimVault& vault, Findings& findings)
      : vault_(vault), findings_(findings) {}

  void OnWrite(const agent::ProcessId& id, const agent::TaskFile& file);
  void OnEnd(const agent::ProcessId& id) { files_.erase(id); }
  void AddInUse(Credentials& credentials) const;

 private:
  const SimVault& vault_;
  Findings& findings_;
  // The contents of each running process's credentials, by path.
  std::map<agent::ProcessId, std::map<std::string, std::string>> files_;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_SIM_CLUSTER_JOBS_SECRETS_CREDENTIAL_RULES_H_
