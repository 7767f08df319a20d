// Selects what happened on the servers during the evidence of a violation.

#ifndef JACO_SIM_REPORT_EVIDENCE_CONTEXT_H_
#define JACO_SIM_REPORT_EVIDENCE_CONTEXT_H_

#include <vector>

#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/report/recorder.h"

namespace jaco::sim {

// Returns a few lines from the period that `evidence` spans, in order of time:
// the last crashes and data losses, and the last rare situations and log lines
// of the servers that the clients in `evidence` talked to. Returns nothing if
// there is no such server.
std::vector<Evidence> ContextOfEvidence(const std::vector<Evidence>& evidence,
                                        const RunRecord& record);

}  // namespace jaco::sim

#endif  // JACO_SIM_REPORT_EVIDENCE_CONTEXT_H_
