#include "jaco/server/replica/leadership_transfer.h"

#include <algorithm>
#include <optional>
#include <set>
#include <tuple>
#include <vector>

#include "jaco/base/check.h"

namespace jaco::server {

absl::string_view DescribeTransferReason(TransferReason reason) {
  switch (reason) {
    case TransferReason::kShutdown:
      return "this server is shutting down";
    case TransferReason::kLeaving:
      return "this server is leaving the cluster";
    case TransferReason::kDiskFull:
      return "this server has no disk space";
    case TransferReason::kLostKeys:
      return "this server has lost its key-value store";
    case TransferReason::kLowDisk:
      return "this server is low on disk space";
    case TransferReason::kNoMemberQuorum:
      return "this server cannot reach a majority of the members";
  }
  return "";
}

std::vector<raft::NodeId> LeadershipTransfer::Candidates(
    absl::Span<const raft::Progress> peers,
    const raft::Configuration& configuration, Filter filter) {
  const auto& voters = configuration.voters;
  JACO_CHECK(std::is_sorted(voters.begin(), voters.end()));
  std::vector<const raft::Progress*> eligible;
  for (const raft::Progress& peer : peers) {
    const bool votes =
        std::binary_search(voters.begin(), voters.end(), peer.id);
    if (votes && !peer.silent && filter(peer.id)) eligible.push_back(&peer);
  }
  // The lowest ID breaks a tie, so that the order is deterministic.
  std::sort(eligible.begin(), eligible.end(), [](const auto* a, const auto* b) {
    return std::tie(b->match, b->last_contact, a->id) <
           std::tie(a->match, a->last_contact, b->id);
  });
  std::vector<raft::NodeId> ids;
  ids.reserve(eligible.size());
  for (const raft::Progress* peer : eligible) ids.push_back(peer->id);
  return ids;
}

std::optional<raft::NodeId> LeadershipTransfer::Next(
    TransferReason reason, absl::Span<const raft::NodeId> candidates) {
  if (candidates.empty()) return std::nullopt;
  std::set<raft::NodeId>& tried = tried_[reason];
  for (const raft::NodeId id : candidates) {
    if (tried.insert(id).second) return id;
  }
  tried = {candidates.front()};
  return candidates.front();
}

bool LeadershipTransfer::WasTried(TransferReason reason,
                                  raft::NodeId id) const {
  const auto it = tried_.find(reason);
  return it != tried_.end() && it->second.contains(id);
}

}  // namespace jaco::server
