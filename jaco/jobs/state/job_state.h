// Registers jobs and nodes as a resource of the replicated state.

#ifndef JACO_JOBS_STATE_JOB_STATE_H_
#define JACO_JOBS_STATE_JOB_STATE_H_

#include "absl/strings/string_view.h"
#include "jaco/fsm/resource.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

class JobState final : public fsm::Resource {
 public:
  static constexpr absl::string_view kName = "job";
  // The number of the `Command` field that holds a jobs::Command.
  static constexpr int kCommand = 1003;

  JobState(fsm::Tables* tables, const fsm::StateLimits& /*limits*/)
      : tables_(tables) {}

  const JobTables& tables() const { return tables_; }

  void AddCommands(fsm::Commands* commands) override;

 private:
  JobTables tables_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_JOB_STATE_H_
