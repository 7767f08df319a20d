// Decides what the digests of other members say about this member's copy.

#ifndef JACO_OPS_INTEGRITY_DIGEST_VOTE_H_
#define JACO_OPS_INTEGRITY_DIGEST_VOTE_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/types/span.h"
#include "jaco/base/hash.h"
#include "jaco/raft/types.h"

namespace jaco::server {

enum class VoteResult : uint8_t {
  kInconclusive,  // too few members gave a digest, and none of them differs
  kAgreed,        // a majority has this member's digest
  kOutvoted,      // a majority has one other digest
  kNoMajority,    // a digest differs, and none has a majority
};

// Returns the members whose digests count: the voters, if there are at least
// three. Otherwise nonvoters count too, up to seven members in all, because a
// single voter must not outvote another member.
std::vector<raft::NodeId> PanelOf(const raft::Configuration& configuration);

// `digests` are those that members of a panel of `panel_size` have given,
// including `own` if this member is on the panel.
VoteResult CountVotes(Hash128 own, absl::Span<const Hash128> digests,
                      size_t panel_size);

}  // namespace jaco::server

#endif  // JACO_OPS_INTEGRITY_DIGEST_VOTE_H_
