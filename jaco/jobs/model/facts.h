// Small helper functions on jobs and their rows, shared by all layers.

#ifndef JACO_JOBS_MODEL_FACTS_H_
#define JACO_JOBS_MODEL_FACTS_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "google/protobuf/repeated_field.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"

namespace jaco::jobs {

using Pairs = google::protobuf::RepeatedPtrField<Pair>;

// Returns the value for `key`, or null if there is none. `pairs` must be sorted
// by key.
const std::string* FindValue(const Pairs& pairs, absl::string_view key);
// Adds the pair or replaces its value, and keeps `pairs` sorted.
void SetValue(absl::string_view key, absl::string_view value, Pairs* pairs);

// The meta key that marks a job as generated from a compose file.
inline constexpr absl::string_view kComposeMeta = "jaco.compose";
// The meta key of a job that runs a service of a stack once or on a schedule.
// Its value is the name of the stack.
inline constexpr char kStackMeta[] = "jaco.stack";
// The meta key of a batch job whose allocations are not replaced if their node
// is lost or drained, because their work must not be done twice.
inline constexpr char kAtMostOnceMeta[] = "jaco.at_most_once";
// The ID of a scheduled service's periodic job is STACK, this text and SERVICE.
inline constexpr char kScheduleInfix[] = "/schedule-";

// Labels of a group's first container, where a change replaces no replica. A
// scheduled service has no replicas, and the first two labels. A stopped
// service has no replicas either, and the third label has their former number.
inline constexpr char kScheduleLabel[] = "jaco.schedule";
inline constexpr char kTimeZoneLabel[] = "jaco.time_zone";
inline constexpr char kStoppedLabel[] = "jaco.stopped";

// A node attribute that is "true" if the agent supports checks and templates.
inline constexpr absl::string_view kKnowsServices = "nomad.service_discovery";
// A node attribute that is set if the agent cannot sandbox tasks. Its value is
// the reason.
inline constexpr absl::string_view kIsolationUnavailable =
    "unique.isolation_unavailable";

// A node attribute with the highest feature level whose jobs the agent can run.
// Agents below level 8 do not set it.
inline constexpr absl::string_view kAgentLevel = "jaco.agent_level";
// Node attributes that are "true" if tasks may have the two kinds of
// `HostAccess`.
inline constexpr absl::string_view kAllowsHostPaths = "jaco.allow_host_paths";
inline constexpr absl::string_view kAllowsPrivileged = "jaco.allow_privileged";
// A node attribute that is "true" if the agent can create network namespaces.
inline constexpr absl::string_view kHasBridge = "jaco.bridge";
// A node attribute that is "true" if the agent has the address of a Vault.
inline constexpr absl::string_view kHasVault = "jaco.vault";
// A node attribute that is "true" if the agent serves Consul's catalog API.
inline constexpr absl::string_view kHasConsulCatalog = "jaco.consul_catalog";

inline constexpr absl::string_view kDefaultPool = "default";
inline constexpr absl::string_view kAllPools = "all";
// Returns the node pool of a `Job` or of `HostFacts`.
template <typename Member>
absl::string_view PoolOf(const Member& member) {
  return member.node_pool().empty() ? kDefaultPool
                                    : absl::string_view(member.node_pool());
}

// Returns null if the node has no such volume or network.
const StaticVolume* FindStaticVolume(const HostFacts& facts,
                                     absl::string_view name);
const HostNetwork* FindHostNetwork(const HostFacts& facts,
                                   absl::string_view name);
// Returns the address of the host network of an allocation's port, or else the
// node's address.
const std::string& AddressOf(const Port& port, const HostFacts& facts);

// Disables all drivers, so that the node receives no new tasks.
void WithdrawDrivers(HostFacts* facts);

// Returns Nomad's name for the type: "service", "batch", "system" or
// "sysbatch".
const char* TypeName(JobType type);
// Returns true for job types whose tasks are done once they exit with status 0.
inline bool IsBatch(JobType type) {
  return type == JOB_TYPE_BATCH || type == JOB_TYPE_SYSBATCH;
}
// Returns true if the group is done once its tasks exit with status 0.
inline bool MayComplete(const Job& job, const Group& group) {
  return IsBatch(job.type()) || group.may_complete();
}
inline bool IsOnEveryHost(JobType type) {
  return type == JOB_TYPE_SYSTEM || type == JOB_TYPE_SYSBATCH;
}
// Returns the type of job whose rules place the group.
inline JobType TypeOfGroup(const Job& job, const Group& group) {
  return group.every_node() ? JOB_TYPE_SYSTEM : job.type();
}
inline bool IsOnEveryHost(const Job& job, const Group& group) {
  return IsOnEveryHost(TypeOfGroup(job, group));
}
inline bool HasSystemGroup(const Job& job) {
  for (const Group& group : job.groups()) {
    if (group.every_node()) return true;
  }
  return job.type() == JOB_TYPE_SYSTEM;
}
// Returns true for a periodic or parameterized job. A parent has no allocations
// or evaluations; only its children do.
inline bool IsParent(const Job& job) {
  return job.has_periodic() || job.has_parameterized();
}
// Returns true if the job is launched on a schedule. If a job is both periodic
// and parameterized, only its dispatched children are.
inline bool IsLaunched(const Job& job) {
  return job.has_periodic() && !job.periodic().disabled() &&
         !job.has_parameterized();
}

// Returns true if the last launch is more than a day in the future. Such a time
// came from a wrong clock and must not delay further launches.
inline bool HasImplausibleLaunchTime(const JobRecord& job,
                                     int64_t now_unix_ms) {
  return job.launched_unix_ms() - int64_t{24} * 3600 * 1000 > now_unix_ms;
}

// These return null if nothing has that name.
const Group* FindGroup(const Job& job, absl::string_view name);
const Task* FindTask(const Group& group, absl::string_view name);
// Returns the port number for `port`, which is a label in `ports` or a number.
// Returns 0 if it is neither.
uint32_t PortOf(absl::string_view port,
                const google::protobuf::RepeatedPtrField<Port>& ports);
// Returns the most CPU and memory that the group's tasks need at one time, and
// the group's disk and cores. The CPU share of those cores is not included.
Resources ResourcesOf(const Group& group);
// Returns `wanted` with the CPU share that its cores have on this node.
Resources ResourcesOn(const HostFacts& facts, Resources wanted);

// Returns true if the allocation has done the work that `version` asks for in
// the allocation's slot.
bool HasDoneWorkOf(const Allocation& allocation, const JobVersion& version);

// Returns true if, as far as the servers know, no process of an allocation with
// this status is running.
inline bool IsFinished(ClientStatus status) {
  return status != CLIENT_STATUS_PENDING && status != CLIENT_STATUS_RUNNING;
}
inline bool IsFinished(const Allocation& allocation) {
  return IsFinished(allocation.status());
}
// Returns true if the allocation has neither been told to stop nor finished.
inline bool IsLive(const Allocation& allocation) {
  return allocation.stop() == STOP_REASON_NONE && !IsFinished(allocation);
}
// Returns true if later allocations with the same name must still be withheld
// from their agents.
inline bool HoldsName(const Allocation& allocation) {
  return !IsFinished(allocation) || allocation.fence_ns() > 0;
}

// Identifies a position in a group that allocations fill one after another. Two
// allocations with the same `PlacementKey` never run at the same time. The
// value is normally the slot number. Canaries have separate values, and so does
// each node for jobs that run on every node.
using PlacementKey = uint64_t;
inline constexpr PlacementKey kCanaryKeyBase = PlacementKey{1} << 32;
inline constexpr PlacementKey kHostKeyBase = PlacementKey{1} << 62;
inline PlacementKey HostPlacementKey(uint64_t host_create_index,
                                     uint32_t slot) {
  return kHostKeyBase | host_create_index << 10 | slot;
}
inline PlacementKey PlacementKeyOf(const Allocation& allocation) {
  if (allocation.host_seat() != 0) {
    return HostPlacementKey(allocation.host_seat(), allocation.slot());
  }
  return (allocation.canary() ? kCanaryKeyBase : 0) | allocation.slot();
}

// Returns true for a canary that runs beside the allocation with its name.
inline bool IsServiceCanary(const Allocation& allocation) {
  return allocation.canary() && allocation.host_seat() == 0;
}

// Returns Nomad's name for the status, such as "running" or "successful".
const char* StatusName(DeploymentStatus status);
inline bool IsActive(const Deployment& deployment) {
  return deployment.status() == DEPLOYMENT_STATUS_RUNNING ||
         deployment.status() == DEPLOYMENT_STATUS_PAUSED ||
         deployment.status() == DEPLOYMENT_STATUS_PENDING ||
         deployment.status() == DEPLOYMENT_STATUS_BLOCKED;
}
// Returns true if the deployment of a multiregion job has not had its turn,
// even if it has failed or was cancelled meanwhile.
inline bool IsUnstarted(const Deployment& deployment) {
  return deployment.has_regional() && !deployment.regional().started();
}
// Returns null if the deployment does not include that group.
const GroupDeployment* FindGroup(const Deployment& deployment,
                                 absl::string_view name);
inline bool AwaitsPromotion(const GroupDeployment& group) {
  return group.desired_canaries() > 0 && !group.promoted();
}
// Returns true if the group still needs more healthy allocations. In a running
// deployment, the progress deadline applies to such groups.
inline bool NeedsProgress(const GroupDeployment& group) {
  return AwaitsPromotion(group)
             ? group.healthy_canaries() < group.desired_canaries()
             : group.healthy() - group.healthy_canaries() <
                   group.desired_total();
}

inline bool IsOpen(const Evaluation& evaluation) {
  return evaluation.status() == EVALUATION_STATUS_PENDING ||
         evaluation.status() == EVALUATION_STATUS_BLOCKED;
}

inline bool HasStickyDisk(const Group& group) {
  return group.sticky_disk() || group.migrate_disk();
}

inline bool IsReady(const Host& host) { return host.down_index() == 0; }
// Returns true if new allocations may be placed on the node.
inline bool IsSchedulable(const Host& host) {
  return IsReady(host) && !host.ineligible();
}

// Returns the name of an allocation, such as "web.cache[0]". The name does
// not include the namespace.
std::string NameOf(absl::string_view job, absl::string_view group,
                   uint32_t slot);
inline std::string NameOf(const Allocation& allocation) {
  return NameOf(allocation.job_id(), allocation.group(), allocation.slot());
}

// Returns a job's key as users see it: ID, or NAMESPACE/ID outside the default
// namespace.
std::string JobLabel(absl::string_view job_key);

// Returns true if `text` contains an ASCII control character. Names must not
// contain any.
bool HasControl(absl::string_view text);

// The signals that a job may use, separated by commas.
inline constexpr absl::string_view kSignals =
    "SIGABRT,SIGALRM,SIGCONT,SIGHUP,SIGINT,SIGKILL,SIGPIPE,SIGPWR,SIGQUIT,"
    "SIGSTOP,SIGTERM,SIGTSTP,SIGTTIN,SIGTTOU,SIGUSR1,SIGUSR2,SIGWINCH";
bool IsSignal(absl::string_view name);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_FACTS_H_
