#include "jaco/jobs/state/job_state.h"

#include <string>

#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/machine.h"

namespace jaco::jobs {

void JobState::AddCommands(fsm::Commands* commands) {
  commands->Handle<Command>(
      kCommand,
      [this](const fsm::CommandContext& context,
             const Command& command) -> absl::StatusOr<std::string> {
        const auto outcome = Apply(context, command, &tables_);
        if (!outcome.ok()) return outcome.status();
        return outcome->SerializeAsString();
      });
  tables_.mutable_blobs().AddCommands(&tables_.versions(), commands);
}

}  // namespace jaco::jobs
