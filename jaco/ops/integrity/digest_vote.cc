#include "jaco/ops/integrity/digest_vote.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "absl/types/span.h"
#include "jaco/base/hash.h"
#include "jaco/raft/types.h"

namespace jaco::server {

std::vector<raft::NodeId> PanelOf(const raft::Configuration& configuration) {
  constexpr size_t kVotersMin = 3;
  constexpr size_t kPanelMax = 7;
  std::vector<raft::NodeId> panel = configuration.voters;
  if (panel.size() >= kVotersMin) return panel;
  for (const raft::NodeId nonvoter : configuration.learners) {
    if (panel.size() < kPanelMax) panel.push_back(nonvoter);
  }
  return panel;
}

VoteResult CountVotes(Hash128 own, absl::Span<const Hash128> digests,
                      size_t panel_size) {
  bool differs = false;
  for (const Hash128& digest : digests) {
    const auto votes =
        static_cast<size_t>(std::count(digests.begin(), digests.end(), digest));
    if (2 * votes > panel_size) {
      return digest == own ? VoteResult::kAgreed : VoteResult::kOutvoted;
    }
    differs |= digest != own;
  }
  return differs ? VoteResult::kNoMajority : VoteResult::kInconclusive;
}

}  // namespace jaco::server
