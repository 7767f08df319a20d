// Conditions that a job puts on hosts.

#ifndef JACO_JOBS_CONSTRAINT_H_
#define JACO_JOBS_CONSTRAINT_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/job.pb.h"
#include "jaco/jobs/rows.pb.h"

namespace jaco::jobs {

// This operand is about the allocations on a host, and the scheduler's to
// judge. With "false" on the right it asks for nothing.
inline constexpr absl::string_view kDistinctHosts = "distinct_hosts";

// The operands are = == is != not < <= > >= set_contains set_contains_all
// set_contains_any is_set is_not_set, and kDistinctHosts.
bool IsKnownOperand(absl::string_view operand);

// The value of `name`, as "node.datacenter", "attr.kernel.name" or "meta.rack",
// on a host; nullopt when it has none. The result lives as long as the
// arguments.
std::optional<absl::string_view> HostValue(absl::string_view name,
                                           absl::string_view host_id,
                                           const HostFacts& facts);

// The result is true for kDistinctHosts.
bool Holds(const Constraint& constraint, const Host& host);

// The text of a constraint, as "${attr.kernel.name} = linux".
std::string Describe(const Constraint& constraint);

// In `pattern`, each `*` stands for any text.
bool MatchesDatacenter(absl::string_view pattern, absl::string_view name);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_CONSTRAINT_H_
