#include "jaco/jobs/service/job_log.h"

#include <string>
#include <utility>

#include "absl/time/time.h"
#include "jaco/base/endian.h"
#include "jaco/env/draw_seed.h"
#include "jaco/jobs/state/job_state.h"

namespace jaco::server {

const jobs::JobTables& JobTablesOf(const NodeHandle& node) {
  return node.state().Get<fsm::JobState>().tables();
}

int64_t WallMs(const NodeHandle& node) {
  return absl::ToUnixMillis(node.env().clock->WallNow());
}

// Registering a job needs kDeployments, because an older server would not
// create the job's deployment. So do the commands and options that an older
// server does not know. All other newer state results from these commands.
fsm::Feature FeatureOf(const jobs::Command& command) {
  const bool is_new = command.has_job_register() ||
                      command.change_case() > jobs::Command::kGarbage ||
                      command.host_drain().ignore_system_jobs();
  return is_new ? fsm::Feature::kDeployments : fsm::Feature::kJobs;
}

fsm::Command ForLog(const NodeHandle& node, jobs::Command command) {
  command.clear_seed();
  AppendLittleEndian(env::DrawSeed(*node.env().entropy),
                     command.mutable_seed());
  fsm::Command entry;
  entry.set_needs_level(static_cast<uint32_t>(FeatureOf(command)));
  return CommandWith(std::move(entry), fsm::JobState::kCommand, command);
}

void ProposeJobs(NodeHandle& node, const Caller& caller, jobs::Command command,
                 Reply<jobs::Outcome> reply) {
  node.Propose(
      caller, ForLog(node, std::move(command)),
      [reply = std::move(reply)](const absl::StatusOr<std::string>& result,
                                 raft::LogIndex /*index*/) mutable {
        if (!result.ok()) return reply(result.status());
        jobs::Outcome outcome;
        if (!outcome.ParseFromString(*result)) {
          return reply(absl::InternalError(
              "cannot parse the state machine's reply to a job command"));
        }
        reply(std::move(outcome));
      });
}

}  // namespace jaco::server
