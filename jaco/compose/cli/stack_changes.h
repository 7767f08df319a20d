// Describes how two revisions of a stack differ, in the words of a Compose
// file. The web UI's stack_changes.js does the same.

#ifndef JACO_COMPOSE_CLI_STACK_CHANGES_H_
#define JACO_COMPOSE_CLI_STACK_CHANGES_H_

#include <string>

#include "jaco/cli/command_answer.h"

namespace jaco::compose::cli {

// Returns a line for each service that differs between the jobs, such as "web:
// the image (nginx:2) of revision 2". `origin` names `after`. Of the values, it
// shows only the image and the number of replicas.
std::string DescribeStackChanges(const cmd::Json& before,
                                 const cmd::Json& after,
                                 const std::string& origin);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_STACK_CHANGES_H_
