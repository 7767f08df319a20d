#include "jaco/jobs/state/job_state.h"

#include <string>

#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/machine.h"

namespace jaco::fsm {

void JobState::AddCommands(Commands* commands) {
  commands->Handle<jobs::Command>(
      kCommand,
      [this](const CommandContext& context,
             const jobs::Command& command) -> absl::StatusOr<std::string> {
        const auto outcome = jobs::Apply(context, command, &tables_);
        if (!outcome.ok()) return outcome.status();
        return outcome->SerializeAsString();
      });
  tables_.mutable_blobs().AddCommands(&tables_.versions(), commands);
}

}  // namespace jaco::fsm
