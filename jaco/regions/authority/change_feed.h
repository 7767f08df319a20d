// The rows that an authoritative region sends to the regions that follow it.

#ifndef JACO_JACO_REGIONS_AUTHORITY_CHANGE_FEED_H_
#define JACO_JACO_REGIONS_AUTHORITY_CHANGE_FEED_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "absl/types/span.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/regions/authority/authority.pb.h"

namespace jaco::regions {

// Returns the prefixes of the rows that ChangeFeed::OnRows must be told of.
std::vector<std::string> WatchedPrefixes();

// The copied rows of an authoritative region at one log index. The digest
// depends only on the rows, so all servers agree on it, and a region that has
// lost writes does not repeat it.
struct FeedPosition {
  // Returns true if `later` has changes that this position lacks.
  bool IsBehind(const FeedPosition& later) const {
    return index < later.index && digest != later.digest;
  }

  uint64_t index = 0;
  uint64_t digest = 0;
};

// Returns what a region has copied.
inline FeedPosition StoredPosition(const Following& following) {
  return {following.source_index(), following.source_digest()};
}

// Remembers which rows have changed recently on this server, so that a response
// needs only those. Only OnRows may be called by a watcher of the state.
class ChangeFeed {
 public:
  static constexpr size_t kChangesMax = 10'000;

  // Records the changes at `index`. Returns true if followers need any of them.
  bool OnRows(const fsm::ClusterState& state, uint64_t index,
              absl::Span<const fsm::RowChange> changes);

  FeedPosition Position(const fsm::ClusterState& state) const;
  // Returns true if the response to `request` would not be empty.
  bool HasNewsFor(const fsm::ClusterState& state,
                  const CopyRequest& request) const;
  // REQUIRES: `state` includes all acknowledged writes.
  CopyResponse Respond(const fsm::ClusterState& state,
                       const CopyRequest& request) const;

 private:
  struct Change {
    uint64_t index = 0;
    std::string key;
    uint64_t delta = 0;  // What it has added to the digest.
  };

  // Returns the index after which `changes_` is complete.
  uint64_t Start(const fsm::ClusterState& state) const;
  CopyResponse::Continuity ContinuityOf(const fsm::ClusterState& state,
                                        FeedPosition position) const;
  bool NeedsAll(const fsm::ClusterState& state,
                const CopyRequest& request) const;

  std::deque<Change> changes_;
  uint64_t complete_after_ = 0;
  uint64_t suspensions_changed_at_ = 0;
  // Computed on first use. The digest follows the changes after the index.
  mutable std::optional<FeedPosition> sum_;
};

// Returns the part of `offer` that would change `state`, up to the limits of a
// command.
AuthorityChange::Merge NewsInOffer(const fsm::ClusterState& state,
                                   const AuthorityChange::Merge& offer);

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_AUTHORITY_CHANGE_FEED_H_
