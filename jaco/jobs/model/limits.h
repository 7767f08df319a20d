// Limits on jobs and nodes. They are the same on every server.

#ifndef JACO_JOBS_MODEL_LIMITS_H_
#define JACO_JOBS_MODEL_LIMITS_H_

#include <cstddef>
#include <cstdint>

#include "jaco/base/time.h"

namespace jaco::jobs {

// Limits per job.
inline constexpr size_t kJobBytesMax = 256 << 10;
inline constexpr size_t kSubmissionBytesMax = 512 << 10;
// The maximum length of the name of a job, group, task or node.
inline constexpr size_t kNameBytesMax = 128;
inline constexpr int kGroupsMax = 256;
inline constexpr int kTasksMax = 64;           // Per group.
inline constexpr int kPortsMax = 256;          // Per group.
inline constexpr uint32_t kCountMax = 50'000;  // The sum of all groups' counts.
inline constexpr int kServicesMax = 32;        // Per group.
inline constexpr int kChecksMax = 32;          // Per group.
inline constexpr int kTemplatesMax = 128;      // Per task.
inline constexpr int kVolumeRequestsMax = 64;  // Per group.
inline constexpr int kMountsMax = 128;         // Of each kind, per task.
inline constexpr int kArtifactsMax = 64;       // Per task.
inline constexpr int kIdentitiesMax = 16;      // Per task.
inline constexpr int kUploadsMax = 128;        // Per task.
inline constexpr int kUploadDigestsMax = 130;  // Per upload.
inline constexpr int kMeshNetworksMax = 32;    // Per group.
inline constexpr int kMeshAliasesMax = 64;     // Per group and network.
inline constexpr int kRoutesMax = 256;         // Per job.
// The number of ports that one job may publish. Each TCP port is a listener on
// every ingress node.
inline constexpr uint32_t kPublishedTcpPortsMax = 2'048;
inline constexpr int kIngressPortsMax = 256;  // Ranges per group.
// The maximum count of a group in which each allocation has its own volume.
inline constexpr uint32_t kCountWithOwnVolumesMax = 1'000;
inline constexpr uint32_t kTaskCoresMax = 4'096;
inline constexpr size_t kServiceMetaBytesMax = 40 << 10;
// The maximum number of keys and services that one group's templates may read.
inline constexpr size_t kInputsMax = 256;
// The maximum size of a task's rendered templates.
inline constexpr size_t kRenderedBytesMax = 4 << 20;
// The maximum number of keys that a template may read under one prefix.
inline constexpr int kEntriesMax = 1'000;
inline constexpr size_t kInputBytesMax = 2 << 20;
inline constexpr size_t kPayloadBytesMax = 16 << 10;
inline constexpr int kScalingsKept = 20;
inline constexpr int kVersionsKept = 6;
// Each allocation name keeps this many reschedule events, plus one for each
// attempt that its reschedule policy allows.
inline constexpr int kReschedulesKept = 6;
inline constexpr Duration kKillTimeoutMax = Seconds(300);
inline constexpr Duration kDurationMax = Seconds(int64_t{3650} * 24 * 3600);

// Limits per cluster.
inline constexpr size_t kJobsMax = 100'000;
inline constexpr size_t kHostsMax = 20'000;
inline constexpr size_t kAllocationsMax = 2'000'000;

// Limits per node.
inline constexpr size_t kHostAllocationsMax = 500;  // Unfinished allocations.
inline constexpr int kLookupInputsMax = 2'048;      // Per call.
inline constexpr size_t kHostFactsBytesMax = 16 << 10;
inline constexpr uint32_t kDynamicPortMin = 20'000;
inline constexpr uint32_t kDynamicPortMax = 32'000;

// The number of most recent events that tasks and nodes keep.
inline constexpr int kEventsKept = 10;
inline constexpr size_t kEventBytesMax = 512;  // Per event message.
inline constexpr uint32_t kLogReadBytesMax = 256 << 10;

// The approximate number of rows that one command may change, so that applying
// it does not block the event loop for long.
inline constexpr int kChangesPerCommand = 128;

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_LIMITS_H_
