// Combines the meta that an agent reports with the operator's overrides.

#ifndef JACO_JOBS_STATE_NODE_META_H_
#define JACO_JOBS_STATE_NODE_META_H_

#include "absl/status/status.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/rows.pb.h"

namespace jaco::jobs {

// Returns the node's facts without the overrides.
HostFacts ReportedFacts(const Host& host);
bool HasReportedFacts(const Host& host, const HostFacts& facts);
// Replaces the node's facts, and applies its overrides to them.
void SetReportedFacts(const HostFacts& facts, Host& host);

// Adds overrides. Fails as described for HostMeta, and then changes nothing.
absl::Status OverrideMeta(const HostMeta& request, Host& host);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_NODE_META_H_
