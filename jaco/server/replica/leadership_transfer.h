// Chooses a successor when the leader has to give up its leadership.

#ifndef JACO_SERVER_REPLICA_LEADERSHIP_TRANSFER_H_
#define JACO_SERVER_REPLICA_LEADERSHIP_TRANSFER_H_

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/raft/progress.h"
#include "jaco/raft/types.h"

namespace jaco::server {

enum class TransferReason {
  kShutdown,
  kLeaving,
  kDiskFull,
  kLostKeys,
  kLowDisk,
  kNoMemberQuorum,
};

// Returns a clause for the log, such as "this server is shutting down".
absl::string_view DescribeTransferReason(TransferReason reason);

// A voter that looks healthy may be unable to lead: it may have just crashed,
// have a full disk, or reach only the leader. Repeated attempts for one reason
// therefore try every candidate before they try any candidate again.
class LeadershipTransfer {
 public:
  // Returns true if the caller accepts this voter as the next leader.
  using Filter = absl::FunctionRef<bool(raft::NodeId)>;
  static bool AnyVoter(raft::NodeId /*id*/) { return true; }

  // Returns the peers that respond, pass `filter`, and remain voters after any
  // membership change in progress. The longest log comes first, and among equal
  // logs the peer that responded last. A peer need not have caught up, because
  // Raft waits for that.
  static std::vector<raft::NodeId> Candidates(
      absl::Span<const raft::Progress> peers,
      const raft::Configuration& configuration, Filter filter);

  // Returns the first untried candidate and marks it as tried. Starts over if
  // all were tried. Returns nullopt if there are no candidates.
  std::optional<raft::NodeId> Next(TransferReason reason,
                                   absl::Span<const raft::NodeId> candidates);
  bool WasTried(TransferReason reason, raft::NodeId id) const;
  // Clears the record of attempts for `reason`. A new term does not clear it.
  void Reset(TransferReason reason) { tried_.erase(reason); }

 private:
  std::map<TransferReason, std::set<raft::NodeId>> tried_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_REPLICA_LEADERSHIP_TRANSFER_H_
