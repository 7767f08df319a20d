// Encodes allocations for Nomad's API. All rows must come from `tables`.

#ifndef JACO_JOBS_HTTP_ALLOCATION_JSON_H_
#define JACO_JOBS_HTTP_ALLOCATION_JSON_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs::http {

std::string EncodeAllocation(const JobTables& tables,
                             const Allocation& allocation);
// Also adds "EarlierRuns", which compares job versions and is too costly for
// lists.
std::string EncodeAllocationWithRuns(const JobTables& tables,
                                     const Allocation& allocation);

// Selects the optional members of an entry in an allocation list. The
// allocation may be an outdated copy; if its version has been
// garbage-collected, the entry has fewer members.
struct StubParts {
  bool resources = false;
  bool task_states = true;
};
std::string EncodeAllocationStub(const JobTables& tables,
                                 const Allocation& allocation, StubParts parts);

// Encodes a chunk of a task's log. `offset` is the offset just past `data`.
std::string EncodeLogFrame(absl::string_view file, uint64_t offset,
                           absl::string_view data, absl::string_view event);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_ALLOCATION_JSON_H_
