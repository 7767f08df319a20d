// The part of Replica that keeps the leader's member quorum up to date and
// reacts to its loss. See docs/internals/decisions/0040-write-quorums.md.

#include <bit>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/server/replica/replica.h"

namespace jaco::server {
namespace {

// The interval between leadership transfers doubles up to this many reviews.
constexpr uint64_t kReviewsPerTransferMax = 16;

}  // namespace

// A new leader gets here before its first entry is durable anywhere, so it
// never commits with an outdated quorum.
void Replica::UpdateMemberQuorum() {
  if (!raft_.options().member_quorum || stopped_ ||
      raft_.role() != raft::Role::kLeader) {
    return;
  }
  raft_.SetMemberQuorum(env_.clock->Now(), member_quorum_());
  if (member_quorum_timer_ != 0) return;
  member_quorum_timer_ =
      env_.loop->After(raft_.options().election_timeout, [this] {
        member_quorum_timer_ = 0;
        UpdateMemberQuorum();
        if (raft_.role() == raft::Role::kLeader) ReviewMemberQuorum();
        Pump();
      });
}

bool Replica::ReachesMemberQuorum() const {
  return raft_.member_quorum().IsMet(
      raft_.configuration(),
      [this](raft::NodeId id) { return raft_.IsResponsive(id); });
}

void Replica::ReviewMemberQuorum() {
  if (ReachesMemberQuorum()) {
    // Until it has committed, a new leader only assumes that members respond.
    if (raft_.log().TermAt(raft_.commit()) == raft_.term() &&
        std::exchange(failed_quorum_reviews_, 0) > 0) {
      env_.logger->Write(LogLevel::kInfo, "raft",
                         "a majority of the members responds again");
    }
    return;
  }
  if (++failed_quorum_reviews_ == 1) {
    std::vector<std::string> names;
    for (const raft::NodeId id : raft_.member_quorum().members) {
      if (!raft_.IsResponsive(id)) names.push_back(name_of_(id));
    }
    env_.logger->Write(LogLevel::kError, "raft",
                       absl::StrCat("writes need a majority of the members, "
                                    "but there is no response from ",
                                    absl::StrJoin(names, ", ")));
  } else if (std::has_single_bit(failed_quorum_reviews_) ||
             failed_quorum_reviews_ % kReviewsPerTransferMax == 0) {
    // In a partial partition, another voter may reach enough members.
    TransferLeadership(TransferReason::kNoMemberQuorum);
  }
}

// Rejects key commands that cannot be committed. They would use up the limit on
// uncommitted entries and so block the request to remove a dead member.
absl::Status Replica::CheckMemberQuorum(absl::string_view command) const {
  return fsm::KeysPayload(command).has_value() ? CheckMemberQuorum()
                                               : absl::OkStatus();
}

absl::Status Replica::CheckMemberQuorum() const {
  if (failed_quorum_reviews_ == 0 || raft_.role() != raft::Role::kLeader ||
      ReachesMemberQuorum()) {
    return absl::OkStatus();
  }
  return MakeError(ErrorCode::kNoLeader,
                   "the leader cannot reach a majority of the members; start "
                   "or remove the members that are down");
}

}  // namespace jaco::server
