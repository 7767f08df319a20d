// An additional condition for committing an entry: a majority of a set of
// members, which may include learners, must have it on disk. The voters' quorum
// is still required, so the safety of Raft does not depend on this file. See
// docs/internals/decisions/0040-write-quorums.md.

#ifndef JACO_RAFT_MEMBER_QUORUM_H_
#define JACO_RAFT_MEMBER_QUORUM_H_

#include <algorithm>
#include <cstddef>
#include <functional>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "jaco/raft/quorum.h"
#include "jaco/raft/types.h"

namespace jaco::raft {

// Both lists are sorted, and they are disjoint. A server is ignored unless it
// is in the configuration and remains there after any change in progress.
struct MemberQuorum {
  // An entry needs as many copies as make a majority of these servers.
  std::vector<NodeId> members;
  // Servers whose copies count, but which do not raise the required number.
  std::vector<NodeId> joining;

  bool Counts(NodeId node) const {
    return std::ranges::binary_search(members, node) ||
           std::ranges::binary_search(joining, node);
  }

  // Returns the largest value, up to `limit`, that enough servers have reached.
  // Returns `limit` if there are no members.
  template <typename Value, typename ValueOf>
  Value Reached(const Configuration& configuration, Value limit,
                const ValueOf& value_of) const {
    absl::InlinedVector<Value, 16> values;
    const auto add = [&](NodeId node) {
      if (std::ranges::binary_search(configuration.voters, node) ||
          std::ranges::binary_search(configuration.learners, node)) {
        values.push_back(value_of(node));
      }
    };
    for (const NodeId node : members) add(node);
    if (values.empty()) return limit;
    const size_t last = MajorityOf(values.size()) - 1;
    for (const NodeId node : joining) add(node);
    std::nth_element(values.begin(), values.begin() + last, values.end(),
                     std::greater<>());
    return std::min(limit, values[last]);
  }

  // Returns true if enough servers satisfy `predicate`.
  template <typename Predicate>
  bool IsMet(const Configuration& configuration,
             const Predicate& predicate) const {
    return Reached<bool>(configuration, true, predicate);
  }

  friend bool operator==(const MemberQuorum&, const MemberQuorum&) = default;
};

}  // namespace jaco::raft

#endif  // JACO_RAFT_MEMBER_QUORUM_H_
