#include "jaco/regions/authority/epoch_keeper.h"

#include <algorithm>
#include <array>
#include <cstdint>

#include "absl/types/span.h"
#include "jaco/env/entropy.h"
#include "jaco/raft/raft.h"
#include "jaco/regions/authority/authority_state.h"

namespace jaco::regions {
namespace {

constexpr Duration kEpochRetryPause = Milliseconds(500);

uint64_t NewEpochId(env::Entropy& entropy) {
  std::array<uint8_t, 8> bytes = {};
  entropy.Fill(absl::MakeSpan(bytes));
  uint64_t id = 0;
  for (const uint8_t byte : bytes) id = id << 8 | byte;
  return std::max<uint64_t>(id, 1);
}

// Returns the last index of `term`, or 0 if the log no longer shows it. Clients
// may write before the next epoch is committed, so that one's index is too
// high.
uint64_t LastIndexOfTerm(const raft::Log& log, uint64_t term) {
  raft::EntryId limit = log.last();
  limit.term = raft::Term(term);
  const raft::EntryId last = log.LastNotBeyond(limit);
  return last.term == limit.term ? last.index.value() : 0;
}

}  // namespace

const Epoch& EpochKeeper::newest() const {
  return node_->state().Get<AuthorityState>().newest_epoch();
}

std::optional<raft::EntryId> EpochKeeper::LastApplied() const {
  const raft::Raft* const raft = node_->raft();
  if (raft == nullptr) return std::nullopt;
  raft::EntryId id;
  id.index = std::max(raft->applied(), node_->state().applied());
  const std::optional<raft::Term> term = raft->log().TermAt(id.index);
  if (!term) return std::nullopt;
  id.term = *term;
  return id;
}

bool EpochKeeper::IsCurrent() const {
  const std::optional<raft::EntryId> last = LastApplied();
  return last && newest().id() != 0 && newest().term() == last->term.value();
}

bool EpochKeeper::HasWork() const {
  if (newest().id() == 0 && !requested_) return false;
  const std::optional<raft::EntryId> last = LastApplied();
  if (!last || last->term != node_->raft()->term() ||
      node_->lifecycle() != server::Lifecycle::kMember)
    return false;
  // A server that has loaded its state cannot tell whether a follower lags.
  // Renewing the epoch gives it an index that the followers must reach.
  if (IsCurrent()) {
    const fsm::ClusterState& state = node_->state();
    return feed_.ChangedIndex(state) < state.taken_at().value();
  }
  return newest().id() == 0 || node_->raft()->role() == raft::Role::kLeader;
}

void EpochKeeper::OnCopyRequested() {
  requested_ = true;
  OnStateMoved();
}

void EpochKeeper::OnStateMoved() {
  if (running_ || !HasWork()) return;
  running_ = true;
  timer_ = node_->env().loop->After(Duration(), [this] { Propose(); });
}

void EpochKeeper::Propose() {
  running_ = HasWork();
  if (!running_) return;
  requested_ = false;
  AuthorityChange change;
  AuthorityChange::BeginEpoch& begin = *change.mutable_begin_epoch();
  begin.set_id(IsCurrent() ? newest().id() : NewEpochId(*node_->env().entropy));
  begin.set_term(node_->raft()->term().value());
  begin.set_previous(newest().id());
  begin.set_previous_last_index(
      LastIndexOfTerm(node_->raft()->log(), newest().term()));
  node_->Propose({.identity = "system"}, AuthorityState::CommandOf(change),
                 [this](const auto&, raft::LogIndex) {
                   timer_ = node_->env().loop->After(kEpochRetryPause,
                                                     [this] { Propose(); });
                 });
}

}  // namespace jaco::regions
