// The labels that mark a service of a stack as stopped or scheduled.

#ifndef JACO_JOBS_MODEL_SERVICE_LABELS_H_
#define JACO_JOBS_MODEL_SERVICE_LABELS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::jobs {

// Identifies the project of a stack. Only the first group has it.
inline constexpr char kOriginLabel[] = "jaco.origin";

// These concern a label of the group's first container. An empty value stands
// for a missing label.
std::string LabelOf(const Group& group, absl::string_view name);
void SetLabel(absl::string_view name, absl::string_view value, Group& group);

bool IsScheduled(const Group& group);
bool IsStopped(const Group& group);
// A stopped group has no replicas, but its nodes keep their containers.
void MarkStopped(Group& group);
// Also clears `may_complete`, so that the servers forget the finished work.
// MarkStarted sets it again.
void MarkStoppedForRerun(Group& group);
bool IsStoppedForRerun(const Group& group);
void MarkStarted(Group& group);
// Returns the count that a stopped group had.
std::optional<uint32_t> CountBeforeStop(const Group& group);

// Stops the groups of `job` that are stopped in `current`, and starts those
// that run there. Returns true if `job` has changed. The state machine calls
// this function, so changing the rules requires a new feature level.
bool CarryOverStops(const Job& current, Job& job);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_SERVICE_LABELS_H_
