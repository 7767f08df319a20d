// Validates and evaluates the constraints that a job puts on nodes.

#ifndef JACO_JOBS_MODEL_CONSTRAINT_H_
#define JACO_JOBS_MODEL_CONSTRAINT_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"

namespace jaco::jobs {

// This operand depends on the allocations on a node, so the scheduler evaluates
// it. It has no effect if the right side is "false".
inline constexpr absl::string_view kDistinctHosts = "distinct_hosts";

// The scheduler evaluates this operand too. The right side (1 if empty) is the
// number of allocations that may share a value of the attribute on the left.
inline constexpr absl::string_view kDistinctProperty = "distinct_property";

// Returns true for = == is != not < <= > >= set_contains set_contains_all
// set_contains_any is_set is_not_set regexp version semver, and for the two
// operands above.
bool IsKnownOperand(absl::string_view operand);

// Returns a node's value for `name`, such as "node.datacenter",
// "attr.kernel.name" or "meta.rack", or nullopt if it has none. The result
// points into the arguments.
std::optional<absl::string_view> HostValue(absl::string_view name,
                                           absl::string_view host_id,
                                           const HostFacts& facts);

// Returns the value of one side of a constraint on `host`. The result points
// into the arguments.
std::optional<absl::string_view> SideOn(absl::string_view side,
                                        const Host& host);

// Returns a sentence that says why `constraint` is invalid, or an empty string
// if it is valid.
std::string ValidationErrorOf(const Constraint& constraint);
// Returns the number of allocations that a valid kDistinctProperty constraint
// allows.
int LimitOf(const Constraint& constraint);

// Returns true if `host` meets `constraint`. kDistinctHosts always holds here,
// and kDistinctProperty holds if the node has the attribute.
bool Holds(const Constraint& constraint, const Host& host);

// Like `Holds`, for a constraint of `job`. All nodes are in the job's region,
// but a job from before its cluster became a region still sees "global".
bool HoldsForJob(const Constraint& constraint, const Job& job,
                 const Host& host);

// Like `Holds`, for two values. A missing value is nullopt.
bool HoldsBetween(absl::string_view operand,
                  std::optional<absl::string_view> left,
                  std::optional<absl::string_view> right);

// Returns true if a constraint or affinity of the job has a regular expression.
bool HasPatterns(const Job& job);
// Returns the job with a variable in place of each regular expression, so that
// validation does not compile them.
Job WithoutPatterns(Job job);

// Returns true if one of `constraints` requires distinct nodes.
bool WantsDistinctHosts(
    const google::protobuf::RepeatedPtrField<Constraint>& constraints);

// Returns the constraint as text, such as "${attr.kernel.name} = linux".
std::string Describe(const Constraint& constraint);

// Returns true if `name` matches `pattern`, in which `*` is a wildcard.
bool MatchesWildcards(absl::string_view pattern, absl::string_view name);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_CONSTRAINT_H_
