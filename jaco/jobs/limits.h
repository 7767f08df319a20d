// The limits of jobs and hosts, the same on every server.

#ifndef JACO_JOBS_LIMITS_H_
#define JACO_JOBS_LIMITS_H_

#include <cstddef>
#include <cstdint>

#include "jaco/base/time.h"

namespace jaco::jobs {

// These are of one job.
inline constexpr size_t kJobBytesMax = 256 << 10;
inline constexpr size_t kSubmissionBytesMax = 512 << 10;
inline constexpr size_t kNameBytesMax = 128;  // also of groups, tasks and hosts
inline constexpr int kGroupsMax = 256;
inline constexpr int kTasksMax = 64;           // in a group
inline constexpr int kPortsMax = 256;          // in a group
inline constexpr uint32_t kCountMax = 50'000;  // of all groups together
inline constexpr int kServicesMax = 32;        // in a group
inline constexpr int kChecksMax = 32;          // in a group
inline constexpr int kTemplatesMax = 32;       // in a task
inline constexpr size_t kInputsMax = 256;      // keys and services of a group
inline constexpr size_t kRenderedBytesMax = 4 << 20;  // of a task's templates
inline constexpr int kEntriesMax = 1'000;  // of the keys below one prefix
inline constexpr size_t kInputBytesMax = 2 << 20;
inline constexpr size_t kPayloadBytesMax = 16 << 10;
inline constexpr int kScalingsKept = 20;
inline constexpr int kVersionsKept = 6;
inline constexpr int kReschedulesKept = 6;  // of a name, beyond its attempts
inline constexpr Duration kKillTimeoutMax = Seconds(300);
inline constexpr Duration kDurationMax = Seconds(int64_t{3650} * 24 * 3600);

// These are of a cluster.
inline constexpr size_t kJobsMax = 100'000;
inline constexpr size_t kHostsMax = 20'000;
inline constexpr size_t kAllocationsMax = 2'000'000;

// These are of one host.
inline constexpr size_t kHostAllocationsMax = 500;  // that have not finished
inline constexpr int kLookupInputsMax = 2'048;      // in one call
inline constexpr size_t kHostFactsBytesMax = 16 << 10;
inline constexpr uint32_t kDynamicPortMin = 20'000;
inline constexpr uint32_t kDynamicPortMax = 32'000;

// Tasks and hosts keep so many events, the newest.
inline constexpr int kEventsKept = 10;
inline constexpr size_t kEventBytesMax = 512;  // of a message
inline constexpr uint32_t kLogReadBytesMax = 256 << 10;

// One command changes about so many rows, so that the loop is not held long.
inline constexpr int kChangesPerCommand = 128;

}  // namespace jaco::jobs

#endif  // JACO_JOBS_LIMITS_H_
