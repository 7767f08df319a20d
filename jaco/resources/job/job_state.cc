#include "jaco/resources/job/job_state.h"

namespace jaco::fsm {

void JobState::AddCommands(Commands* /*commands*/) {}

}  // namespace jaco::fsm
