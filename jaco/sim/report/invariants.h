// Plain descriptions of the checkers' invariants, shown in reports.

#ifndef JACO_SIM_REPORT_INVARIANTS_H_
#define JACO_SIM_REPORT_INVARIANTS_H_

#include "absl/strings/string_view.h"

namespace jaco::sim {

// Returns a sentence that describes `invariant`, such as "At most one node
// leads in a term." for "election_safety". Returns an empty string for an
// unknown invariant, such as one from a user's checker.
absl::string_view InvariantSentence(absl::string_view invariant);

}  // namespace jaco::sim

#endif  // JACO_SIM_REPORT_INVARIANTS_H_
