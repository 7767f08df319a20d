// Selects the nodes, deployments, allocations and volumes that explain a
// violation.

#ifndef JACO_SIM_CLUSTER_JOBS_JOB_EVIDENCE_H_
#define JACO_SIM_CLUSTER_JOBS_JOB_EVIDENCE_H_

#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {

struct TrackedJobObject {
  EventKind kind = EventKind::kHost;
  std::string track;
  std::string name;  // For example "h1", "web v2" or "web.api[0]".
  std::string host_id;
  std::string status;
  // The last changes, oldest first. Never empty.
  std::deque<std::pair<Instant, std::string>> latest;
};

// Returns, in order of time, the last changes of the objects that `detail`
// names by ID, and the status of a few related objects of each kind. The keys
// of `objects` are IDs.
std::vector<Evidence> SelectJobEvidence(
    const std::map<std::string, TrackedJobObject>& objects,
    absl::string_view detail, Instant now);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_JOB_EVIDENCE_H_
