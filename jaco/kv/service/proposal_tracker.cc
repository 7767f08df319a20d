#include "jaco/kv/service/proposal_tracker.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "jaco/base/check.h"
#include "jaco/base/endian.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/env/draw_seed.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/kv/service/keys_reply.h"
#include "jaco/raft/raft.h"
#include "jaco/server/post_error.h"

namespace jaco::server {
namespace {

// The protobuf tag of Command::proposal_id. Wire type 1 is fixed64.
constexpr char kProposalIdTag = kv::Command::kProposalIdFieldNumber << 3 | 1;
constexpr size_t kProposalIdBytes = 1 + sizeof(uint64_t);

// Puts the ID first, so that it can be read without parsing the command.
std::string EncodeProposal(uint64_t id, const kv::Command& command,
                           size_t size) {
  std::string bytes = fsm::BeginKeysCommand(kProposalIdBytes + size);
  bytes.push_back(kProposalIdTag);
  AppendLittleEndian(id, &bytes);
  command.AppendToString(&bytes);
  return bytes;
}

// Returns 0 if the entry has no ID.
uint64_t ProposalIdOf(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::kCommand) return 0;
  const auto payload = fsm::KeysPayload(entry.data);
  const bool has_id = payload.has_value() &&
                      payload->size() >= kProposalIdBytes &&
                      payload->front() == kProposalIdTag;
  return has_id ? LoadLittleEndian<uint64_t>(payload->data() + 1) : 0;
}

absl::Status UnknownOutcomeError() {
  return MakeError(ErrorCode::kTimeout,
                   "the result of the write is unknown; it may have taken "
                   "effect, or take effect later");
}

absl::Status QueueFullError() {
  return MakeError(ErrorCode::kRateLimited,
                   "too many writes are waiting to be forwarded to the leader; "
                   "try again later");
}

}  // namespace

bool ProposalTracker::Forwards() const {
  const raft::Raft* raft = node_->raft();
  return raft != nullptr && raft->leader() != raft::kNoNode &&
         raft->leader() != raft->id();
}

// Leaves room for the other commands and calls of this server.
bool ProposalTracker::MayForward(size_t bytes) const {
  const size_t limit = node_->options().limits.forward_bytes;
  return forwarded_bytes_ == 0 || forwarded_bytes_ + bytes <= limit - limit / 8;
}

void ProposalTracker::Propose(const kv::Command& command, WriteDone done) {
  const size_t bytes = command.ByteSizeLong();
  if (!Forwards() || (queued_.empty() && MayForward(bytes))) {
    return Start(command, bytes, std::move(done));
  }
  const env::Environment& environment = node_->env();
  if (queued_bytes_ + bytes > queued_bytes_max_) {
    return PostError(*environment.loop, QueueFullError(), std::move(done));
  }
  queued_bytes_ += bytes;
  queued_.push_back(
      {command, bytes,
       environment.clock->Now() + node_->options().limits.propose_timeout,
       std::move(done)});
}

// Commands wait only while others are forwarded, and each of those ends in
// time.
void ProposalTracker::StartQueued() {
  while (!queued_.empty() && MayForward(queued_.front().bytes)) {
    Queued next = std::move(queued_.front());
    queued_.pop_front();
    queued_bytes_ -= next.bytes;
    if (node_->env().clock->Now() < next.deadline) {
      Start(next.command, next.bytes, std::move(next.done));
    } else {
      PostError(*node_->env().loop, QueueFullError(), std::move(next.done));
    }
  }
}

void ProposalTracker::Start(const kv::Command& command, size_t bytes,
                            WriteDone done) {
  const env::Environment& environment = node_->env();
  if (absl::Status serving = node_->CheckServing(); !serving.ok()) {
    return PostError(*environment.loop, std::move(serving), std::move(done));
  }
  // A random start separates the IDs of different servers and runs.
  if (last_id_ == 0) last_id_ = env::DrawSeed(*environment.entropy) >> 1;
  const uint64_t id = ++last_id_;
  const raft::Raft& raft = *node_->raft();
  if (proposals_.empty()) scanned_ = raft.applied();
  proposals_.emplace_hint(
      proposals_.end(), id,
      Proposal{.term = raft.term(),
               .deadline = environment.clock->Now() +
                           node_->options().limits.propose_timeout,
               .forwarded = Forwards(),
               .changes_leases =
                   command.has_lease_grant() || command.has_lease_revoke(),
               .done = std::move(done)});
  if (Forwards()) {
    forwarded_.emplace_hint(forwarded_.end(), id, bytes);
    forwarded_bytes_ += bytes;
  }
  node_->ProposeToSecond(
      EncodeProposal(id, command, bytes),
      [this, id,
       is_group = command.has_group()](const absl::StatusOr<Applied>& reply) {
        if (const auto answered = forwarded_.extract(id)) {
          forwarded_bytes_ -= answered.mapped();
          if (!queued_.empty())
            node_->env().loop->Post([this] { StartQueued(); });
        }
        if (!reply.ok()) return OnResponse(id, reply.status());
        if (!is_group) return OnResponse(id, DecodeResults(*reply));
        // Only the local store has the results, so keep waiting for it.
        JACO_RARE("kv: the leader confirms a forwarded group");
        OnResponse(id, UnknownOutcomeError());
      });
}

void ProposalTracker::Await(raft::LogIndex index, ProposeDone done) {
  const uint64_t id = ProposalIdOf(*node_->raft()->log().At(index));
  writes_->Add(index, [this, id, done = std::move(done)](
                          absl::StatusOr<WriteResults> results) mutable {
    if (proposals_.contains(id)) return OnResponse(id, std::move(results));
    if (!results.ok()) return done(results.status());
    done(EncodeResults(*std::move(results)));
  });
}

void ProposalTracker::OnResponse(uint64_t id,
                                 absl::StatusOr<WriteResults> response) {
  if (response.ok()) return Finish(id, std::move(response));
  const auto found = proposals_.find(id);
  if (found == proposals_.end()) return;
  const ErrorCode code = CodeOf(response.status());
  const bool is_open =
      code == ErrorCode::kTimeout ||
      (code == ErrorCode::kNoLeader && found->second.forwarded);
  if (!is_open) return Finish(id, std::move(response));
  found->second.error = response.status();
  ArmTimer();
}

void ProposalTracker::OnCommitted() {
  if (proposals_.empty()) return;
  const raft::Raft& raft = *node_->raft();
  if (scanned_ < raft.log().start().index) {
    scanned_ = raft.log().start().index;
    JACO_RARE("kv: a snapshot hides the outcome of a write");
    for (auto& [id, proposal] : proposals_) proposal.may_be_committed = true;
  }
  while (scanned_ < raft.applied()) {
    scanned_ = scanned_.Next();
    OnEntry(*raft.log().At(scanned_));
  }
  FailLostBefore(*raft.log().TermAt(scanned_));
}

// Asks the local store for the result now, because the leader may still fail
// before it responds, and the store does not keep results.
void ProposalTracker::OnEntry(const raft::Entry& entry) {
  const uint64_t id = ProposalIdOf(entry);
  const auto found = proposals_.find(id);
  if (found == proposals_.end()) return;
  JACO_CHECK(entry.id.term == found->second.term);
  found->second.may_be_committed = true;
  if (writes_->Contains(entry.id.index)) return;  // The replica has asked.
  writes_->Add(entry.id.index, [this, id](absl::StatusOr<WriteResults> result) {
    OnLocalResult(id, std::move(result));
  });
}

// A leader renews leases without waiting for its store. So a client may learn
// of a grant or a revocation only from that leader, or after it has been
// replaced.
void ProposalTracker::OnLocalResult(uint64_t id,
                                    absl::StatusOr<WriteResults> result) {
  const auto found = proposals_.find(id);
  if (found == proposals_.end()) return;
  if (!result.ok() || !found->second.changes_leases) {
    return Finish(id, std::move(result));
  }
  found->second.local_result = *std::move(result);
}

void ProposalTracker::FailLostBefore(raft::Term term) {
  auto it = proposals_.begin();
  while (it != proposals_.end() && it->second.term < term) {
    if (it->second.may_be_committed) {
      ++it;
      continue;
    }
    PostError(*node_->env().loop,
              MakeError(ErrorCode::kNoLeader,
                        "the write was lost in a leader change"),
              std::move(it->second.done));
    JACO_RARE("kv: a write is lost in a leader change");
    it = proposals_.erase(it);
  }
}

void ProposalTracker::ArmTimer() {
  if (!timer_.armed()) timer_.Start(kReviewInterval, [this] { Review(); });
}

void ProposalTracker::Review() {
  const Instant now = node_->env().clock->Now();
  const bool is_serving = node_->CheckServing().ok();
  const raft::Raft* raft = node_->raft();
  std::vector<std::pair<uint64_t, absl::StatusOr<WriteResults>>> results;
  for (const auto& [id, proposal] : proposals_) {
    if (proposal.error.ok()) continue;
    if (!is_serving || now >= proposal.deadline) {
      results.emplace_back(id, UnknownOutcomeError());
    } else if (proposal.local_result.has_value() &&
               *raft->log().TermAt(raft->applied()) > proposal.term) {
      JACO_RARE("lease: a member responds in place of a lost leader");
      results.emplace_back(id, *proposal.local_result);
    } else {
      ArmTimer();
    }
  }
  for (auto& [id, result] : results) Finish(id, std::move(result));
  if (is_serving && !confirming_) ConfirmRefusals();
}

// A restarted leader also refuses a duplicate of a request that it has
// appended. So a refusal is final only if its sender still leads the same term
// afterwards, which a linearizable read proves.
void ProposalTracker::ConfirmRefusals() {
  const raft::Term term = node_->raft()->term();
  std::vector<std::pair<uint64_t, absl::Status>> refusals;
  for (const auto& [id, proposal] : proposals_) {
    if (proposal.term == term && !proposal.error.ok() &&
        CodeOf(proposal.error) == ErrorCode::kNoLeader) {
      refusals.emplace_back(id, proposal.error);
    }
  }
  if (refusals.empty()) return;
  confirming_ = true;
  node_->Read(
      [this, term, refusals = std::move(refusals)](const absl::Status& read) {
        confirming_ = false;
        if (!read.ok() || node_->raft()->term() != term) return;
        for (const auto& [id, error] : refusals) Finish(id, error);
      });
}

void ProposalTracker::Finish(uint64_t id, absl::StatusOr<WriteResults> result) {
  auto proposal = proposals_.extract(id);
  if (!proposal.empty()) proposal.mapped().done(std::move(result));
}

void ProposalTracker::Reset() {
  timer_.Cancel();
  forwarded_.clear();
  forwarded_bytes_ = queued_bytes_ = 0;
  for (Queued& queued : std::exchange(queued_, {}))
    queued.done(UnknownOutcomeError());
  for (auto& [id, proposal] : std::exchange(proposals_, {})) {
    proposal.done(UnknownOutcomeError());
  }
}

}  // namespace jaco::server
