// Encodes a recorded run as the JSON data of a report page.

#ifndef JACO_SIM_REPORT_RUN_JSON_H_
#define JACO_SIM_REPORT_RUN_JSON_H_

#include <string>
#include <vector>

#include "jaco/sim/report/recorder.h"
#include "jaco/sim/run_result.h"
#include "jaco/sim/scenario.h"

namespace jaco::sim {

struct RunHeading {
  std::string name;     // For example "seed 7", or a file name.
  std::string version;  // Version of the program.
  std::string command;  // The command that reproduces the run.
  std::vector<std::string> node_names = {};  // See Subject::node_names.
};

// Returns one JSON object, described in page/data.js. Trace lines are stored as
// columns of numbers, mostly as differences from the previous line.
std::string RunJson(const RunHeading& heading, const Scenario& scenario,
                    const RunResult& result, const RunRecord& record);

}  // namespace jaco::sim

#endif  // JACO_SIM_REPORT_RUN_JSON_H_
