#ifndef JACO_CMD_SIM_REPORT_COMMAND_H_
#define JACO_CMD_SIM_REPORT_COMMAND_H_

#include <memory>

#include "jaco/cmd/sim/command.h"

namespace jaco::sim {

// The `report` command, which visualizes one scenario in a single HTML file.
std::unique_ptr<Command> MakeReportCommand(const Program& program);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_REPORT_COMMAND_H_
