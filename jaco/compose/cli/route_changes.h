// Compares the routes of a deployed stack with those of its next revision. Both
// jobs are in JSON, and `was` is null for a new stack.

#ifndef JACO_COMPOSE_CLI_ROUTE_CHANGES_H_
#define JACO_COMPOSE_CLI_ROUTE_CHANGES_H_

#include <string>
#include <vector>

#include "jaco/cli/command_answer.h"
#include "jaco/compose/compose.h"

namespace jaco::compose::cli {

// Returns an error message if the project's own proxy would cost the stack a
// route, and otherwise an empty string. A stopped stack keeps its routes too.
std::string DescribeWithheldRoute(const ComposedJob& composed,
                                  const cmd::Json& was,
                                  const cmd::Json& wanted);

// Returns a warning if labels let everyone reach a path that was not served, or
// that had a guard.
std::vector<std::string> DescribeOpenedRoutes(const ComposedJob& composed,
                                              const cmd::Json& was,
                                              const cmd::Json& wanted);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_ROUTE_CHANGES_H_
