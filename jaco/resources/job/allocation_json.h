// Allocations as Nomad's API shows them. All rows are those of `tables`.

#ifndef JACO_RESOURCES_JOB_ALLOCATION_JSON_H_
#define JACO_RESOURCES_JOB_ALLOCATION_JSON_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::net {

std::string EncodeAllocation(const jobs::JobTables& tables,
                             const jobs::Allocation& allocation);

// An element of a list of allocations, and its optional members. The allocation
// may be a former one; it shows less when its version is forgotten.
struct StubParts {
  bool resources = false;
  bool task_states = true;
};
std::string EncodeAllocationStub(const jobs::JobTables& tables,
                                 const jobs::Allocation& allocation,
                                 StubParts parts);

// A piece of a task's log; `offset` is that of the byte behind it.
std::string EncodeLogFrame(absl::string_view file, uint64_t offset,
                           absl::string_view data, absl::string_view event);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_JOB_ALLOCATION_JSON_H_
