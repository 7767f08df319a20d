// Checks the production checklist of docs/manual/operate/install.md. Every
// result is a note, which affects neither health nor the exit code.

#ifndef JACO_CMD_REPAIR_DOCTOR_CHECKLIST_H_
#define JACO_CMD_REPAIR_DOCTOR_CHECKLIST_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "jaco/app/config/config.h"
#include "jaco/cli/command_answer.h"
#include "jaco/ops/overview/overview.h"

namespace jaco::cmd {

// Returns the response to a GET request, or nullopt if it fails.
using ReadApi = std::function<std::optional<Json>(const std::string& target)>;

// Returns a note for each item that is not met or cannot be checked. `overview`
// is the server's cluster overview. `config` has the server's settings, or is
// null if the server is on another host.
std::vector<server::Problem> CheckProductionList(const Json& overview,
                                                 const Config* config,
                                                 const ReadApi& read);

}  // namespace jaco::cmd

#endif  // JACO_CMD_REPAIR_DOCTOR_CHECKLIST_H_
