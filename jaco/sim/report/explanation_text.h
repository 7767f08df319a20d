// Formats the explanation of a violation for a terminal.

#ifndef JACO_SIM_REPORT_EXPLANATION_TEXT_H_
#define JACO_SIM_REPORT_EXPLANATION_TEXT_H_

#include <string>

#include "jaco/sim/report/explanation.h"

namespace jaco::sim {

// Returns the history, then the evidence with a bar for each item. The bars
// show order and overlap, not duration. Empty sections are omitted.
//
//   Evidence (time is not to scale):
//     0.492000 s  client 1  [-]      put a=1 -> ok
//     0.510000 s  client 2      [-]  get a -> not found
std::string ExplanationText(const Explanation& explanation);

}  // namespace jaco::sim

#endif  // JACO_SIM_REPORT_EXPLANATION_TEXT_H_
