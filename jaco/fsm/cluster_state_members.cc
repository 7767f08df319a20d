// Applies the membership changes that etcd's API requests.

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/error.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/peer_url.h"
#include "jaco/fsm/validate.h"
#include "jaco/raft/types.h"

namespace jaco::fsm {
namespace {

// Returns `node` with the peer URLs of `change`.
absl::StatusOr<Node> WithPeerUrls(const ClusterState& state,
                                  const MemberChange& change, Node node) {
  if (change.peer_urls().empty() || change.peer_urls_size() > kUrlsMax) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("a member needs 1 to ", kUrlsMax, " peer URLs"));
  }
  for (const std::string& url : change.peer_urls()) {
    if (!ValidateAddress(url).ok() || CanonicalPeerAddress(url).empty()) {
      return MakeError(ErrorCode::kValidationFailed, "invalid peer URL");
    }
    for (const auto& [id, other] : state.nodes()) {
      if (id == change.id() || !HasPeerUrl(other, url)) continue;
      return MakeError(
          ErrorCode::kNodeAlreadyMember,
          absl::StrCat("node \"", other.name(), "\" has the peer URL ", url));
    }
  }
  *node.mutable_peer_urls() = change.peer_urls();
  node.set_peer_urls_assigned(true);
  if (node.unstarted()) {
    node.set_address(CanonicalPeerAddress(change.peer_urls(0)));
  }
  return node;
}

absl::StatusOr<Node> AddedMember(const ClusterState& state,
                                 const MemberChange& change) {
  if (state.nodes().contains(change.id()) ||
      state.removed().contains(change.id())) {
    return MakeError(ErrorCode::kNodeAlreadyMember,
                     absl::StrCat("node id ", change.id(), " was used before"));
  }
  Node node;
  node.set_id(change.id());
  node.set_name(absl::StrCat("member-", absl::Hex(change.id())));
  node.set_status(NODE_STATUS_JOINING);
  node.set_learner(change.learner());
  node.set_unstarted(true);
  return WithPeerUrls(state, change, std::move(node));
}

// Returns the row that results from `change`.
absl::StatusOr<Node> ChangedMember(const ClusterState& state,
                                   const MemberChange& change) {
  if (change.kind() == MemberChange::ADD) return AddedMember(state, change);
  const auto known = state.nodes().find(change.id());
  if (known == state.nodes().end()) {
    return MakeError(ErrorCode::kNodeNotFound,
                     absl::StrCat("no node ", change.id()));
  }
  Node node = known->second;
  if (change.kind() == MemberChange::UPDATE) {
    return WithPeerUrls(state, change, std::move(node));
  }
  if (change.kind() != MemberChange::PROMOTE) {
    return MakeError(ErrorCode::kValidationFailed, "no member change is given");
  }
  if (!node.learner() || node.unstarted()) {
    return MakeError(ErrorCode::kConflict,
                     absl::StrCat("node \"", node.name(),
                                  "\" is not a learner that has started"));
  }
  node.set_learner(false);
  return node;
}

}  // namespace

absl::StatusOr<std::string> ClusterState::ChangeMember(raft::LogIndex index) {
  const MemberChange& change = command_.member_change();
  absl::StatusOr<Node> node = ChangedMember(*this, change);
  if (!node.ok()) return node.status();
  if (absl::Status status = CheckNode(*node); !status.ok()) return status;
  if (change.kind() == MemberChange::ADD) {
    Audit(index, AUDIT_TYPE_NODE_JOIN, "hostname", node->name());
  } else {
    Audit(
        index, AUDIT_TYPE_NODE_ANNOUNCE, "node",
        absl::StrCat(node->name(), " @ ", absl::StrJoin(node->peer_urls(), ","),
                     change.kind() == MemberChange::PROMOTE ? ", promoted"
                                                            : ", updated"));
  }
  return PutNode(index, *std::move(node));
}

}  // namespace jaco::fsm
