// Selects the client operations and object changes that explain a violation.
// The HTML report and the `explain` command show the same selection.

#ifndef JACO_SIM_REPORT_EXPLANATION_H_
#define JACO_SIM_REPORT_EXPLANATION_H_

#include <string>
#include <vector>

#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/report/recorder.h"

namespace jaco::sim {

// Each list of Evidence is sorted by start time.
struct Explanation {
  // What the checker reported.
  std::vector<Evidence> evidence;
  // The recorded tracks that the evidence or the violation's detail names, and
  // the objects that refer to them in the last event. If there are none, the
  // remaining lists are empty too.
  std::vector<std::string> tracks;
  // What led up to the evidence on those tracks, and the operations of other
  // clients that name the same objects.
  std::vector<Evidence> history;
  // The last faults, crashes and elections before the end of the evidence.
  std::vector<Evidence> server_events;
  // What happened on the servers during the evidence. See ContextOfEvidence.
  std::vector<Evidence> context;
};

Explanation ExplainViolation(const Violation& violation,
                             const RunRecord& record);

}  // namespace jaco::sim

#endif  // JACO_SIM_REPORT_EXPLANATION_H_
