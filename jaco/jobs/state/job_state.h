// Registers jobs and nodes as a resource of the replicated state.

#ifndef JACO_JOBS_STATE_JOB_STATE_H_
#define JACO_JOBS_STATE_JOB_STATE_H_

#include "absl/strings/string_view.h"
#include "jaco/fsm/resource.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::fsm {

class JobState final : public Resource {
 public:
  static constexpr absl::string_view kName = "job";
  // The number of the `Command` field that holds a jobs::Command.
  static constexpr int kCommand = 1003;

  JobState(Tables* tables, const StateLimits& /*limits*/) : tables_(tables) {}

  const jobs::JobTables& tables() const { return tables_; }

  void AddCommands(Commands* commands) override;

 private:
  jobs::JobTables tables_;
};

}  // namespace jaco::fsm

#endif  // JACO_JOBS_STATE_JOB_STATE_H_
