// Finds the allocations of the latest runs of a stack's scheduled services.

#ifndef JACO_COMPOSE_CLI_SERVICES_SCHEDULED_RUNS_H_
#define JACO_COMPOSE_CLI_SERVICES_SCHEDULED_RUNS_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "jaco/cli/command_answer.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

class ScheduledRuns {
 public:
  static constexpr size_t kRunsMax = 10;  // For each service.

  // `client` must outlive this object. `stack` is the stack's job.
  ScheduledRuns(jobs::cli::JobClient* client, const cmd::Json& stack);

  // Returns nullopt after printing an error. Reads a finished run only once.
  std::optional<std::vector<cmd::Json>> Allocations();

 private:
  jobs::cli::JobClient& client_;
  const std::string stack_;
  const bool has_schedules_;
  std::map<std::string, cmd::Json> finished_;  // The lists, by the run's ID.
};

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_SERVICES_SCHEDULED_RUNS_H_
