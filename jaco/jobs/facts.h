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

// Turns all drivers off, so that the host gets no new tasks.
void WithdrawDrivers(HostFacts* facts);

inline const char* TypeName(JobType type) {
  return type == JOB_TYPE_BATCH ? "batch" : "service";
}

// The result is null when the job has no such group.
const Group* FindGroup(const Job& job, absl::string_view name);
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
