// The operators of worlds with job files. They use all features of jobs, and
// only through the HTTP API.

#ifndef JACO_SIM_CLUSTER_JOBS_HTTP_FILE_OPERATOR_H_
#define JACO_SIM_CLUSTER_JOBS_HTTP_FILE_OPERATOR_H_

#include <cstdint>
#include <optional>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/http/job_campaign.h"
#include "jaco/sim/cluster/jobs/http/job_client.h"
#include "jaco/sim/cluster/jobs/job_operator.h"
#include "jaco/sim/cluster/jobs/models/job_models.h"
#include "jaco/sim/cluster/jobs/process_rules.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

class FileOperator {
 public:
  // All arguments must outlive this object. `basic` handles keys, logs and
  // blocking queries.
  FileOperator(World& world, JobModels& models, JobOperator& basic,
               ProcessRules& rules);

  // Returns true if the seed leaves out this operation or fault. Each seed
  // thins out different kinds, so that some runs are calm enough for long
  // back-offs and updates to finish.
  bool Skips(const Operation& operation) const;
  void Do(const Operation& operation);
  void Finish() { client_.Finish(); }

 private:
  std::string DrawId(Prng& prng) const;
  std::string DrawTarget(const std::string& what, Prng& prng) const;
  jobs::Command DrawRegistration(const std::string& id, Prng& prng) const;
  std::optional<jobs::Command> DrawCommand(const std::string& what, Prng& prng);
  void SendToAgent(bool restarts, Prng& prng);

  JobModels& models_;
  const jobs::JobTables& tables_;
  JobOperator& basic_;
  ProcessRules& rules_;
  JobClient client_;
  const uint64_t mix_;  // Selects the seed's jobs, features and operations.
  std::optional<JobCampaign> campaign_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_HTTP_FILE_OPERATOR_H_
