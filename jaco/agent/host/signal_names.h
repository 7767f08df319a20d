#ifndef JACO_AGENT_HOST_SIGNAL_NAMES_H_
#define JACO_AGENT_HOST_SIGNAL_NAMES_H_

#include "absl/strings/string_view.h"

namespace jaco::agent {

// Returns the number of a signal such as SIGTERM, term, 15 or SIGRTMIN+3, or 0
// if there is no such signal.
int SignalNumber(absl::string_view name);

}  // namespace jaco::agent

#endif  // JACO_AGENT_HOST_SIGNAL_NAMES_H_
