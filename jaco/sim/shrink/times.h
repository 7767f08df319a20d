// Reductions that shorten a scenario in time. Those that return bool return
// true if they changed the best scenario.

#ifndef JACO_SIM_SHRINK_TIMES_H_
#define JACO_SIM_SHRINK_TIMES_H_

#include "jaco/sim/shrink/search.h"

namespace jaco::sim {

// Drops everything after the violation.
void CutTail(Search& search);
// Drops the start of the scenario, leaving time for the cluster to form.
bool CutHead(Search& search, size_t tries);
// Keeps only the last few events, with their original gaps or with short gaps.
bool KeepLastEvents(Search& search, size_t tries);
// Moves events closer together, and ends the fault phase at the last event.
bool CloseGaps(Search& search, size_t tries);
// Reduces the durations of faults.
bool ShortenFaults(Search& search, size_t tries);

}  // namespace jaco::sim

#endif  // JACO_SIM_SHRINK_TIMES_H_
