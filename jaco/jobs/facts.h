// Small questions about jobs and their rows, which all layers ask.

#ifndef JACO_JOBS_FACTS_H_
#define JACO_JOBS_FACTS_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "google/protobuf/repeated_field.h"
#include "jaco/jobs/job.pb.h"
#include "jaco/jobs/rows.pb.h"

namespace jaco::jobs {

using Pairs = google::protobuf::RepeatedPtrField<Pair>;

// `pairs` are sorted by key. The result is null when the key is not there.
const std::string* FindValue(const Pairs& pairs, absl::string_view key);
// Adds the pair or replaces its value, and keeps `pairs` sorted.
void SetValue(absl::string_view key, absl::string_view value, Pairs* pairs);

// The meta of a job that is made of a compose file has this key.
inline constexpr absl::string_view kComposeMeta = "jaco.compose";

// An agent that runs checks and templates has this attribute, as "true".
inline constexpr absl::string_view kKnowsServices = "nomad.service_discovery";
// An agent that cannot isolate tasks has this attribute, with the reason.
inline constexpr absl::string_view kIsolationUnavailable =
    "unique.isolation_unavailable";

// Turns all drivers off, so that the host gets no new tasks.
void WithdrawDrivers(HostFacts* facts);

// The type as Nomad calls it: "service", "batch", "system" or "sysbatch".
const char* TypeName(JobType type);
// The tasks of such a job are done when they have exited with 0.
inline bool IsBatch(JobType type) {
  return type == JOB_TYPE_BATCH || type == JOB_TYPE_SYSBATCH;
}
inline bool IsOnEveryHost(JobType type) {
  return type == JOB_TYPE_SYSTEM || type == JOB_TYPE_SYSBATCH;
}
// A parent has no allocations and no evaluations; its children have.
inline bool IsParent(const Job& job) {
  return job.has_periodic() || job.has_parameterized();
}
// A job that is both is launched only through its dispatched children.
inline bool IsLaunched(const Job& job) {
  return job.has_periodic() && !job.periodic().disabled() &&
         !job.has_parameterized();
}

// A clock that was ahead by more than a day does not hold launches up.
inline bool IsBeyondBelief(const JobRecord& job, int64_t now_unix_ms) {
  return job.launched_unix_ms() - int64_t{24} * 3600 * 1000 > now_unix_ms;
}

// The result is null when there is none of that name.
const Group* FindGroup(const Job& job, absl::string_view name);
const Task* FindTask(const Group& group, absl::string_view name);
// The number that a label or a number stands for among `ports`; else 0.
uint32_t PortOf(absl::string_view port,
                const google::protobuf::RepeatedPtrField<Port>& ports);
// The sum over the group's tasks, and its disk.
Resources ResourcesOf(const Group& group);

// No process of a finished allocation runs, as far as the servers can know.
inline bool IsFinished(ClientStatus status) {
  return status != CLIENT_STATUS_PENDING && status != CLIENT_STATUS_RUNNING;
}
inline bool IsFinished(const Allocation& allocation) {
  return IsFinished(allocation.status());
}
// A live allocation is wanted and has not finished.
inline bool IsLive(const Allocation& allocation) {
  return allocation.stop() == STOP_REASON_NONE && !IsFinished(allocation);
}
// No later allocation of the same name is given to an agent meanwhile.
inline bool HoldsName(const Allocation& allocation) {
  return !IsFinished(allocation) || allocation.fence_ns() > 0;
}

// Allocations of one seat follow each other, and never run side by side. A seat
// is a slot; but a canary has one of its own, and so has each host for the jobs
// that run on all.
using Seat = uint64_t;
inline constexpr Seat kCanarySeats = Seat{1} << 32;
inline constexpr Seat kHostSeats = Seat{1} << 62;
inline Seat HostSeat(uint64_t host_create_index, uint32_t slot) {
  return kHostSeats | host_create_index << 10 | slot;
}
inline Seat SeatOf(const Allocation& allocation) {
  if (allocation.host_seat() != 0) {
    return HostSeat(allocation.host_seat(), allocation.slot());
  }
  return (allocation.canary() ? kCanarySeats : 0) | allocation.slot();
}

// The status as Nomad calls it: "running", "paused", "successful", ...
const char* StatusName(DeploymentStatus status);
inline bool IsActive(const Deployment& deployment) {
  return deployment.status() == DEPLOYMENT_STATUS_RUNNING ||
         deployment.status() == DEPLOYMENT_STATUS_PAUSED;
}
// The result is null when the deployment is not about that group.
const GroupDeployment* FindGroup(const Deployment& deployment,
                                 absl::string_view name);
inline bool AwaitsPromotion(const GroupDeployment& group) {
  return group.desired_canaries() > 0 && !group.promoted();
}
// The progress deadline runs for such a group of a running deployment.
inline bool OwesProgress(const GroupDeployment& group) {
  return AwaitsPromotion(group)
             ? group.healthy_canaries() < group.desired_canaries()
             : group.healthy() - group.healthy_canaries() <
                   group.desired_total();
}

inline bool IsOpen(const Evaluation& evaluation) {
  return evaluation.status() == EVALUATION_STATUS_PENDING ||
         evaluation.status() == EVALUATION_STATUS_BLOCKED;
}

inline bool IsReady(const Host& host) { return host.down_index() == 0; }
// New allocations may go to such a host.
inline bool TakesWork(const Host& host) {
  return IsReady(host) && !host.ineligible();
}

// The name of an allocation, as "web.cache[0]".
std::string NameOf(absl::string_view job, absl::string_view group,
                   uint32_t slot);
inline std::string NameOf(const Allocation& allocation) {
  return NameOf(allocation.job_id(), allocation.group(), allocation.slot());
}

// A version 4 UUID made of these bits.
std::string UuidOf(uint64_t high, uint64_t low);
bool IsUuid(absl::string_view text);

// Whether `text` has a control character of ASCII, which no name may have.
bool HasControl(absl::string_view text);

// The signals that a job may name, as "SIGHUP,SIGINT,...".
inline constexpr absl::string_view kSignals =
    "SIGABRT,SIGALRM,SIGCONT,SIGHUP,SIGINT,SIGKILL,SIGPIPE,SIGPWR,SIGQUIT,"
    "SIGSTOP,SIGTERM,SIGTSTP,SIGTTIN,SIGTTOU,SIGUSR1,SIGUSR2,SIGWINCH";
bool IsSignal(absl::string_view name);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_FACTS_H_
