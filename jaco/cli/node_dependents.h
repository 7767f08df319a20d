// Formats the data that depends on a node, for the commands that take a node
// out of service.

#ifndef JACO_CLI_NODE_DEPENDENTS_H_
#define JACO_CLI_NODE_DEPENDENTS_H_

#include <string>
#include <vector>

#include "jaco/cli/command_answer.h"
#include "jaco/cli/command_words.h"

namespace jaco::cmd {

// Returns an indented line for each dependent in the plan of a drain.
inline std::string FormatDependents(const Json& plan) {
  std::vector<std::string> lines;
  for (const Json& one : plan["Dependents"].Items()) {
    const std::string move = one["Move"].Text();
    lines.push_back(
        Line("  ", one["Text"].Text(), move.empty() ? "" : " ", move));
  }
  return FirstLines(lines);
}

}  // namespace jaco::cmd

#endif  // JACO_CLI_NODE_DEPENDENTS_H_
