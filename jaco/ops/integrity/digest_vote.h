// Decides by a majority vote of digests whether this member's data is correct.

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
  kOutvoted,      // a majority agrees on a different digest
  kNoMajority,    // a digest differs, and none has a majority
};

// Returns the panel: the members whose digests count in a vote. These are the
// voters, if there are at least three. Otherwise nonvoters count too, up to
// seven members in all, because a single voter must not outvote another member.
std::vector<raft::NodeId> PanelOf(const raft::Configuration& configuration);

// Compares this member's digest, `own`, with the `digests` received from a
// panel of `panel_size` members. `digests` includes `own` if this member is on
// the panel.
VoteResult CountVotes(Hash128 own, absl::Span<const Hash128> digests,
                      size_t panel_size);

}  // namespace jaco::server

#endif  // JACO_OPS_INTEGRITY_DIGEST_VOTE_H_
