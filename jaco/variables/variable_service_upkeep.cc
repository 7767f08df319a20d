#include "jaco/variables/variable_service_upkeep.h"

#include <cstddef>
#include <cstdint>

#include "jaco/fsm/feature.h"
#include "jaco/raft/raft.h"

namespace jaco::server {
namespace {

constexpr Duration kUpkeepTick = Milliseconds(100);
// Limits for one command, so that applying it does not block the event loop.
constexpr int kPartsMax = 256;
constexpr size_t kResealedBytesMax = 256 << 10;

constexpr absl::string_view kLockRows =
    fsm::RowTraits<fsm::VariableLock>::kPrefix;

}  // namespace

fsm::Command WrapVariables(const fsm::VariableCommand& command) {
  fsm::Command wrapped;
  const bool is_new =
      command.has_issuer() ||
      fsm::VariableName(command.write().path()).name_space != "default";
  wrapped.set_needs_level(static_cast<uint32_t>(
      is_new ? fsm::Feature::kContainers : fsm::Feature::kVariables));
  return CommandWith(std::move(wrapped), fsm::VariableState::kCommand, command);
}

VariableMaintenance::VariableMaintenance(NodeHandle* node,
                                         const VariableCipher* cipher)
    : node_(node),
      cipher_(cipher),
      task_(node, kUpkeepTick, [this] { return Look(); }) {
  node->WatchState([this] { OnStateMoved(); });
  node->WatchRows(
      std::string(kLockRows),
      [this](raft::LogIndex, absl::Span<const fsm::RowChange> rows) {
        OnLocks(rows);
      });
}

bool VariableMaintenance::HasWork() const {
  return !state().locks().rows().empty() || state().keys().size() > 1;
}

void VariableMaintenance::OnStateMoved() {
  if (!task_.IsLeader() || ticking_ == node_->raft()->term() || !HasWork())
    return;
  ticking_ = node_->raft()->term();
  task_.Wake();
}

void VariableMaintenance::OnLocks(absl::Span<const fsm::RowChange> changes) {
  if (!task_.IsLeader()) return;
  for (const fsm::RowChange& change : changes)
    Time(change.key().substr(kLockRows.size()));
}

// Computes the lock's expiry time, with a margin because this clock may run
// fast and the holder's slow.
void VariableMaintenance::Time(const std::string& path) {
  if (const auto before = ends_.extract(path))
    by_end_.erase({before.mapped(), path});
  const fsm::VariableLock* lock = state().locks().Find(path);
  if (lock == nullptr) return;
  constexpr int64_t kMillion = 1'000'000;
  const int64_t drift = node_->options().raft.clock_drift_ppm_max;
  const int64_t life_ns = lock->ttl_ns() + lock->delay_ns();
  const Instant end =
      node_->env().clock->Now() +
      Nanoseconds((life_ns / (kMillion - drift) + 1) * (kMillion + drift));
  ends_[path] = end;
  by_end_.emplace(end, path);
}

bool VariableMaintenance::Look() {
  if (task_.TakeNewLeadership()) {
    ends_.clear();
    by_end_.clear();
    for (const auto& [path, lock] : state().locks().rows()) Time(path);
  }
  if (task_.IsSettled()) {
    fsm::VariableCommand command;
    AddLapsed(*command.mutable_upkeep());
    AddResealed(*command.mutable_upkeep());
    if (command.upkeep().ByteSizeLong() > 0)
      task_.Propose(WrapVariables(command));
  }
  if (!HasWork()) ticking_ = {};
  return HasWork();
}

void VariableMaintenance::AddLapsed(fsm::VariableUpkeep& upkeep) const {
  const Instant now = node_->env().clock->Now();
  for (const auto& [end, path] : by_end_) {
    if (end > now || upkeep.lapsed_size() == kPartsMax) return;
    if (const auto* lock = state().locks().Find(path))
      *upkeep.add_lapsed() = *lock;
  }
}

// A variable that cannot be decrypted is left unchanged, so its key is kept
// too.
void VariableMaintenance::AddResealed(fsm::VariableUpkeep& upkeep) const {
  const fsm::VariableKey* newest = state().newest_key();
  size_t bytes = 0;
  int looks = 0;
  for (const auto& [key_id, paths] : state().variables().by_key()) {
    if (newest == nullptr || key_id == newest->id()) continue;
    for (const std::string& path : paths) {
      if (++looks > kPartsMax || bytes > kResealedBytesMax) return;
      fsm::Variable variable = *state().variables().Find(path);
      const auto items = cipher_->Open(variable);
      if (!items.ok()) continue;
      auto sealed = cipher_->Seal(*newest, path, *items);
      if (!sealed.ok()) return;
      bytes += sealed->size();
      variable.set_key_id(newest->id());
      variable.set_sealed_items(*std::move(sealed));
      *upkeep.add_resealed() = std::move(variable);
    }
  }
}

}  // namespace jaco::server
