#include "jaco/app/etcd_member_service.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/auth/role/role_service.h"
#include "jaco/base/error.h"
#include "jaco/cluster/membership/voter_policy.h"
#include "jaco/fsm/feature.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/service/etcd_errors.h"
#include "jaco/raft/raft.h"

namespace jaco::server {
namespace {

constexpr Duration kMemberPollInterval = Milliseconds(5);
// How long a response waits for the effects of a committed change.
constexpr Duration kMemberEffectTimeout = Seconds(1);
constexpr Duration kVoteTimeout = Seconds(4);

Caller EtcdOperator() {
  return Caller{.identity = std::string(RoleService::kNobody)};
}

// Like EtcdErrorOf, but turns conflict into `conflict`.
absl::Status MemberErrorOf(const absl::Status& status, etcd::Error conflict) {
  if (status.ok()) return status;
  if (CodeOf(status) == ErrorCode::kConflict) return etcd::MakeError(conflict);
  if (CodeOf(status) == ErrorCode::kValidationFailed) {
    return etcd::MakeError(etcd::Error::kMemberUrlsInvalid);
  }
  return EtcdErrorOf(status);
}

const ServerHealth* FindHealth(const AutopilotHealth& health, uint64_t id) {
  const auto it = std::ranges::find(health.servers, id, &ServerHealth::id);
  return it == health.servers.end() ? nullptr : &*it;
}

}  // namespace

const fsm::Node* EtcdMemberService::FindNode(uint64_t id) const {
  const auto& nodes = node_->state().nodes();
  const auto it = nodes.find(id);
  return it == nodes.end() ? nullptr : &it->second;
}

bool EtcdMemberService::IsFullMember(uint64_t id) const {
  const fsm::Node* const node = FindNode(id);
  return node == nullptr ||
         (!node->learner() && node->status() != fsm::NODE_STATUS_JOINING);
}

bool EtcdMemberService::IsConfigurationCommitted() const {
  const raft::Raft& raft = *node_->raft();
  return !raft.configuration().IsJoint() &&
         raft.configuration_index() <= raft.commit();
}

bool EtcdMemberService::HasAllVoters() const {
  const raft::Configuration& configuration = node_->raft()->configuration();
  std::vector<PolicyMember> members;
  for (const raft::NodeId id : configuration.Members()) {
    if (!IsFullMember(id.value())) continue;
    PolicyMember& member = members.emplace_back(PolicyMember{.id = id});
    if (const fsm::Node* const node = FindNode(id.value())) {
      member.zone = node->zone();
      member.non_voter = node->non_voter();
    }
  }
  return IsConfigurationCommitted() &&
         configuration.voters.size() >= VotersWhenHealthy(std::move(members));
}

void EtcdMemberService::Await(Instant deadline,
                              absl::AnyInvocable<bool()> is_met,
                              absl::AnyInvocable<void(bool)> next) {
  if (node_->lifecycle() != Lifecycle::kMember) return next(false);
  if (is_met()) return next(true);
  if (node_->env().clock->Now() >= deadline) return next(false);
  node_->env().loop->After(
      kMemberPollInterval, [this, deadline, is_met = std::move(is_met),
                            next = std::move(next)]() mutable {
        Await(deadline, std::move(is_met), std::move(next));
      });
}

void EtcdMemberService::ReadHealth(Done done, WithHealth next) {
  node_->Read([this, done = std::move(done),
               next = std::move(next)](const absl::Status& read) mutable {
    if (!read.ok()) return done(EtcdErrorOf(read));
    operators_->Health(
        EtcdOperator(),
        [done = std::move(done), next = std::move(next)](
            const absl::StatusOr<AutopilotHealth>& health) mutable {
          if (!health.ok()) return done(EtcdErrorOf(health.status()));
          next(*health, std::move(done));
        });
  });
}

// A promotion also waits for the new voters, because the operator's next step
// may rely on the cluster tolerating a failure.
void EtcdMemberService::Change(fsm::MemberChange change, Done done) {
  const bool promotes = change.kind() == fsm::MemberChange::PROMOTE;
  fsm::Command command;
  command.set_needs_level(static_cast<uint32_t>(fsm::Feature::kEtcdMembers));
  *command.mutable_member_change() = std::move(change);
  node_->Propose(
      EtcdOperator(), std::move(command),
      [this, promotes, done = std::move(done)](
          const absl::StatusOr<std::string>& result,
          raft::LogIndex index) mutable {
        if (!result.ok()) {
          return done(
              MemberErrorOf(result.status(), etcd::Error::kNotALearner));
        }
        Await(
            node_->env().clock->Now() + kMemberEffectTimeout,
            [this, promotes, index] {
              return node_->state().applied() >= index &&
                     (!promotes || HasAllVoters());
            },
            [done = std::move(done)](bool) mutable { done(absl::OkStatus()); });
      });
}

absl::Status EtcdMemberService::CheckPromotion(
    uint64_t id, const AutopilotHealth& health) const {
  const fsm::Node* const node = FindNode(id);
  if (node == nullptr) return etcd::MakeError(etcd::Error::kMemberNotFound);
  if (!node->learner()) return etcd::MakeError(etcd::Error::kNotALearner);
  const ServerHealth* const learner = FindHealth(health, id);
  const ServerHealth* const leader = FindHealth(health, health.leader);
  // As in etcd, 90% of the log is enough, so that a busy cluster can grow.
  const bool is_in_sync = node->status() != fsm::NODE_STATUS_JOINING &&
                          learner != nullptr && leader != nullptr &&
                          learner->alive &&
                          learner->last_index >= leader->last_index / 10 * 9;
  return is_in_sync ? absl::OkStatus()
                    : etcd::MakeError(etcd::Error::kLearnerNotReady);
}

void EtcdMemberService::Promote(uint64_t id, Done done) {
  ReadHealth(std::move(done),
             [this, id](const AutopilotHealth& health, Done done) {
               const absl::Status status = CheckPromotion(id, health);
               if (!status.ok()) return done(status);
               fsm::MemberChange change;
               change.set_kind(fsm::MemberChange::PROMOTE);
               change.set_id(id);
               Change(std::move(change), std::move(done));
             });
}

absl::Status EtcdMemberService::CheckRemoval(
    uint64_t id, const AutopilotHealth& health) const {
  const ServerHealth* const target = FindHealth(health, id);
  if (!node_->options().etcd_membership || target == nullptr ||
      !target->alive || !IsFullMember(id)) {
    return absl::OkStatus();
  }
  size_t remaining = 0;
  size_t alive = 0;
  for (const ServerHealth& server : health.servers) {
    if (server.id == id || !IsFullMember(server.id)) continue;
    ++remaining;
    if (server.alive) ++alive;
  }
  if (alive * 2 > remaining) return absl::OkStatus();
  return etcd::MakeError(remaining == 0 ? etcd::Error::kNotEnoughStartedMembers
                                        : etcd::Error::kUnhealthyCluster);
}

void EtcdMemberService::Remove(uint64_t id, Done done) {
  ReadHealth(std::move(done), [this, id](const AutopilotHealth& health,
                                         Done done) {
    const absl::Status status = CheckRemoval(id, health);
    if (!status.ok()) return done(status);
    auto finish = [done = std::move(done)](const auto& removed) mutable {
      done(MemberErrorOf(removed.status(),
                         etcd::Error::kNotEnoughStartedMembers));
    };
    const fsm::Node* const node = FindNode(id);
    // A joining node need not be in the Raft configuration.
    if (node != nullptr && node->status() == fsm::NODE_STATUS_JOINING) {
      return leaves_->RemoveMember(EtcdOperator(), id, "", std::move(finish));
    }
    operators_->RemovePeer(EtcdOperator(), {.id = id}, std::move(finish));
  });
}

void EtcdMemberService::MoveLeader(uint64_t target, Done done) {
  const raft::NodeId id(target);
  if (node_->raft() == nullptr || node_->raft()->configuration().IsVoter(id)) {
    return operators_->TransferLeadership(
        EtcdOperator(), {.id = target},
        [done = std::move(done)](
            const absl::StatusOr<TransferResponse>& moved) mutable {
          done(EtcdErrorOf(moved.status()));
        });
  }
  const fsm::Node* const row = FindNode(target);
  if (row == nullptr || row->non_voter() || !IsFullMember(target)) {
    return done(etcd::MakeError(etcd::Error::kBadLeaderTransferee));
  }
  // The target gets a vote only after it has acknowledged this audit entry,
  // which proves that it is still running.
  fsm::Command command;
  command.mutable_leadership_transfer()->set_to(target);
  node_->Propose(
      EtcdOperator(), std::move(command),
      [this, id, done = std::move(done)](
          const absl::StatusOr<std::string>& noted, raft::LogIndex) mutable {
        if (!noted.ok()) return done(EtcdErrorOf(noted.status()));
        GiveVote(id, std::move(done));
      });
}

// Gives `target` a vote, and then continues with MoveLeader.
void EtcdMemberService::GiveVote(raft::NodeId target, Done done) {
  const Instant deadline = node_->env().clock->Now() + kVoteTimeout;
  autopilot_->RequestVoter(target, deadline);
  Await(
      deadline,
      [this, target] {
        const raft::Raft& raft = *node_->raft();
        return IsConfigurationCommitted() &&
               raft.configuration().IsVoter(target) &&
               raft.configuration().IsVoter(raft.leader());
      },
      [this, target, done = std::move(done)](bool has_vote) mutable {
        if (!has_vote) return done(etcd::MakeError(etcd::Error::kTimeout));
        MoveLeader(target.value(), std::move(done));
      });
}

}  // namespace jaco::server
