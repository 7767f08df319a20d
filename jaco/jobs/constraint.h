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

// This one is, too: so many allocations, 1 if the right is empty, may share a
// value of the attribute on the left.
inline constexpr absl::string_view kDistinctProperty = "distinct_property";

// The operands are = == is != not < <= > >= set_contains set_contains_all
// set_contains_any is_set is_not_set regexp version semver, and the two above.
bool IsKnownOperand(absl::string_view operand);

// The value of `name`, as "node.datacenter", "attr.kernel.name" or "meta.rack",
// on a host; nullopt when it has none. The result lives as long as the
// arguments.
std::optional<absl::string_view> HostValue(absl::string_view name,
                                           absl::string_view host_id,
                                           const HostFacts& facts);

// The value of a side of a constraint on a host; it lives as the arguments do.
std::optional<absl::string_view> SideOn(absl::string_view side,
                                        const Host& host);

// The flaw of a constraint, as a sentence; empty for a good one.
std::string FlawOf(const Constraint& constraint);
// The number of allocations that a good kDistinctProperty allows.
int LimitOf(const Constraint& constraint);

// The result is true for kDistinctHosts, and for kDistinctProperty on a host
// that has the attribute.
bool Holds(const Constraint& constraint, const Host& host);

// Whether one of these constraints asks for distinct hosts.
bool WantsDistinctHosts(
    const google::protobuf::RepeatedPtrField<Constraint>& constraints);

// The text of a constraint, as "${attr.kernel.name} = linux".
std::string Describe(const Constraint& constraint);

// In `pattern`, each `*` stands for any text.
bool MatchesDatacenter(absl::string_view pattern, absl::string_view name);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_CONSTRAINT_H_
