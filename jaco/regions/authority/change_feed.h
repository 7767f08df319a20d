// The rows that an authoritative region sends to the regions that follow it.

#ifndef JACO_JACO_REGIONS_AUTHORITY_CHANGE_FEED_H_
#define JACO_JACO_REGIONS_AUTHORITY_CHANGE_FEED_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "absl/types/span.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/regions/authority/authority.pb.h"

namespace jaco::regions {

// Returns the prefixes of the rows that ChangeFeed::OnRows must be told of.
std::vector<std::string> WatchedPrefixes();

// Remembers which rows have changed recently on this server, so that a response
// needs only those.
class ChangeFeed {
 public:
  static constexpr size_t kChangesMax = 10'000;

  // Records the changes at `index`. Returns true if followers need any of them.
  bool OnRows(const fsm::ClusterState& state, uint64_t index,
              absl::Span<const fsm::RowChange> changes);

  // Returns the log index of the last change that followers need, or 0. If it
  // is below `state.taken_at()`, there may have been a later one.
  uint64_t ChangedIndex(const fsm::ClusterState& state) const;
  // Returns true if the response to `request` would not be empty.
  bool HasNewsFor(const fsm::ClusterState& state,
                  const CopyRequest& request) const;
  // REQUIRES: `state` includes all acknowledged writes.
  CopyResponse Respond(const fsm::ClusterState& state,
                       const CopyRequest& request) const;

 private:
  bool NeedsAll(const fsm::ClusterState& state,
                const CopyRequest& request) const;

  std::deque<std::pair<uint64_t, std::string>> changes_;  // Index and key.
  uint64_t complete_after_ = 0;  // `changes_` has all after this index.
  uint64_t changed_index_ = 0;
};

// Returns the part of `offer` that would change `state`, up to the limits of a
// command.
AuthorityChange::Merge NewsInOffer(const fsm::ClusterState& state,
                                   const AuthorityChange::Merge& offer);

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_AUTHORITY_CHANGE_FEED_H_
