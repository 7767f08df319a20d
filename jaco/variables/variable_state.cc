#include "jaco/variables/variable_state.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/base/time.h"
#include "jaco/fsm/feature.h"

namespace jaco::fsm {
namespace {

constexpr size_t kPathBytesMax = 128;
constexpr absl::string_view kNamespaceEnd = "\x1f";
constexpr int64_t kLockNsMax = Seconds(int64_t{24} * 3600).nanoseconds();

absl::Status CheckLock(const VariableLock& lock) {
  if (!lock.id().empty() && lock.ttl_ns() > 0 && lock.delay_ns() >= 0 &&
      std::max(lock.ttl_ns(), lock.delay_ns()) <= kLockNsMax) {
    return absl::OkStatus();
  }
  return MakeError(ErrorCode::kValidationFailed,
                   "the TTL and the delay of a lock must be from 0 to 24h");
}

bool HasWorkloadSecrets(const CommandContext& context) {
  return context.feature_level >= static_cast<uint32_t>(Feature::kContainers);
}

void Stamp(const CommandContext& context, Variable& variable) {
  variable.set_modify_index(context.index.value());
  variable.set_modify_unix_ms(context.time_unix_ms);
}

}  // namespace

absl::Status CheckVariablePath(absl::string_view path) {
  const auto may_be = [](char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '~' ||
           c == '/';
  };
  if (!path.empty() && path.size() <= kPathBytesMax &&
      std::all_of(path.begin(), path.end(), may_be)) {
    return absl::OkStatus();
  }
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat("invalid path \"",
                                absl::CHexEscape(path.substr(0, kPathBytesMax)),
                                "\": a path has 1 to ", kPathBytesMax,
                                " letters, digits and \"-_~/\""));
}

std::string QualifiedPath(absl::string_view name_space,
                          absl::string_view path) {
  if (name_space == "default") return std::string(path);
  return absl::StrCat(name_space, kNamespaceEnd, path);
}

VariableName::VariableName(absl::string_view qualified) : path(qualified) {
  const size_t end = qualified.find(kNamespaceEnd);
  if (end == qualified.npos) return;
  name_space = qualified.substr(0, end);
  path = qualified.substr(end + 1);
}

void VariableTable::TakeFrom(AnyTable& other) {
  auto& variables = static_cast<VariableTable&>(other);
  Table::TakeFrom(other);
  bytes_ = variables.bytes_;
  by_key_ = std::move(variables.by_key_);
}

void VariableTable::OnPut(const Variable& variable) {
  bytes_ += variable.sealed_items().size();
  if (!variable.key_id().empty())
    by_key_[variable.key_id()].insert(variable.path());
}

void VariableTable::OnRemove(const Variable& variable) {
  bytes_ -= variable.sealed_items().size();
  const auto paths = by_key_.find(variable.key_id());
  if (paths == by_key_.end()) return;
  paths->second.erase(variable.path());
  if (paths->second.empty()) by_key_.erase(paths);
}

bool VariableState::HasNamespace(absl::string_view name_space) const {
  const std::string prefix = absl::StrCat(name_space, kNamespaceEnd);
  const auto first = variables_.rows().lower_bound(prefix);
  return first != variables_.rows().end() && first->first.starts_with(prefix);
}

void VariableState::AddCommands(Commands* commands) {
  commands->Handle<VariableCommand>(
      kCommand,
      [this](const CommandContext& context,
             const VariableCommand& command) -> absl::StatusOr<std::string> {
        if (!context.has_cluster) {
          return MakeError(
              ErrorCode::kClusterUninitialized,
              "cannot change variables: the cluster is not initialized");
        }
        const auto outcome = Run(context, command);
        if (!outcome.ok()) return outcome.status();
        if (!mark_.row()) mark_.Put({});
        ForgetUnusedKeys();
        return outcome->SerializeAsString();
      });
}

void VariableState::OnRestored(raft::LogIndex index, RestoredFrom /*from*/) {
  if (!mark_.row()) return;
  VariableMark mark = *mark_.row();
  mark.set_restore_index(index.value());
  mark_.Put(std::move(mark));
}

absl::StatusOr<VariableOutcome> VariableState::Run(
    const CommandContext& context, const VariableCommand& command) {
  absl::Status status;
  switch (command.change_case()) {
    case VariableCommand::kWrite:
      return OutcomeAt(command.write().path(), Write(context, command.write()));
    case VariableCommand::kRemove:
      return OutcomeAt(command.remove().path(),
                       Remove(context, command.remove()));
    case VariableCommand::kRenew:
      return OutcomeAt(command.renew().path(),
                       UseLock(context, command.renew(), /*release=*/false));
    case VariableCommand::kRelease:
      return OutcomeAt(command.release().path(),
                       UseLock(context, command.release(), /*release=*/true));
    case VariableCommand::kRotate:
      status = AddKey(context, command.rotate());
      if (status.ok() && HasWorkloadSecrets(context))
        RotateSigningKey(command.rotate().id());
      break;
    case VariableCommand::kFirstKey:
      if (keys().empty()) status = AddKey(context, command.first_key());
      break;
    case VariableCommand::kUpkeep:
      KeepUp(context, command.upkeep());
      break;
    case VariableCommand::kIssuer:
      SetIssuer(context, command.issuer());
      break;
    case VariableCommand::CHANGE_NOT_SET:
      return MakeError(ErrorCode::kValidationFailed, "the command is empty");
  }
  if (!status.ok()) return status;
  return VariableOutcome();
}

absl::StatusOr<VariableOutcome> VariableState::OutcomeAt(
    const std::string& path, absl::StatusOr<Verdict> verdict) const {
  if (!verdict.ok()) return verdict.status();
  VariableOutcome outcome;
  outcome.set_verdict(*verdict);
  if (const auto* variable = variables_.Find(path))
    *outcome.mutable_variable() = *variable;
  if (const auto* lock = locks_.Find(path)) *outcome.mutable_lock() = *lock;
  return outcome;
}

// Checks the lock and the index of `write`. A holder whose lock has expired may
// not write, even if the lock is free.
VariableState::Verdict VariableState::CheckWrite(
    const VariableWrite& write) const {
  const VariableLock* lock = locks_.Find(write.path());
  if (lock != nullptr ? lock->id() != write.lock_id()
                      : !write.lock_id().empty() && !write.has_acquire()) {
    return VariableOutcome::OTHER_LOCK;
  }
  const Variable* known = variables_.Find(write.path());
  if (write.check_index() &&
      write.modify_index() != (known == nullptr ? 0 : known->modify_index())) {
    return VariableOutcome::OTHER_INDEX;
  }
  const bool has_newest_key =
      !keys().empty() && write.key_id() == newest_key()->id();
  return write.key_id().empty() || has_newest_key ? VariableOutcome::DONE
                                                  : VariableOutcome::OLD_KEY;
}

absl::Status VariableState::CheckSpace(const VariableWrite& write) const {
  const Variable* known = variables_.Find(write.path());
  const size_t before = known == nullptr ? 0 : known->sealed_items().size();
  if ((known != nullptr || variables_.rows().size() < kVariablesMax) &&
      variables_.bytes() - before + write.sealed_items().size() <= kBytesMax) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorCode::kTooLarge,
      absl::StrCat("a cluster has at most ", kVariablesMax, " variables, of ",
                   kBytesMax >> 20, " MiB in total: purge some"));
}

absl::StatusOr<VariableState::Verdict> VariableState::Write(
    const CommandContext& context, const VariableWrite& write) {
  absl::Status status = CheckVariablePath(
      HasWorkloadSecrets(context) ? VariableName(write.path()).path
                                  : absl::string_view(write.path()));
  if (write.has_acquire()) status.Update(CheckLock(write.acquire()));
  status.Update(CheckSpace(write));
  if (!status.ok()) return status;
  if (const Verdict verdict = CheckWrite(write);
      verdict != VariableOutcome::DONE)
    return verdict;
  Variable variable;
  variable.set_path(write.path());
  variable.set_create_index(context.index.value());
  variable.set_create_unix_ms(context.time_unix_ms);
  if (const Variable* known = variables_.Find(write.path())) variable = *known;
  if (!write.key_id().empty()) {
    variable.set_key_id(write.key_id());
    variable.set_sealed_items(write.sealed_items());
  }
  Stamp(context, variable);
  variables_.Put(std::move(variable));
  if (write.has_acquire()) {
    const VariableLock* held = locks_.Find(write.path());
    if (held != nullptr) {
      JACO_RARE("variables: a holder acquires its lock again");
    }
    VariableLock lock = held != nullptr ? *held : write.acquire();
    lock.set_path(write.path());
    lock.set_renew_index(context.index.value());
    locks_.Put(std::move(lock));
  }
  return VariableOutcome::DONE;
}

VariableState::Verdict VariableState::Remove(const CommandContext& context,
                                             const VariableWrite& write) {
  if (variables_.Find(write.path()) == nullptr) return VariableOutcome::DONE;
  if (const Verdict verdict = CheckWrite(write);
      verdict != VariableOutcome::DONE)
    return verdict;
  if (locks_.Find(write.path()) != nullptr) locks_.Remove(write.path());
  variables_.Remove(write.path());
  VariableMark mark = mark_.row().value_or(VariableMark());
  mark.set_remove_index(context.index.value());
  mark_.Put(std::move(mark));
  return VariableOutcome::DONE;
}

absl::StatusOr<VariableState::Verdict> VariableState::UseLock(
    const CommandContext& context, const VariableWrite& write, bool release) {
  if (variables_.Find(write.path()) == nullptr) {
    return MakeError(ErrorCode::kNotFound, "variable doesn't exist");
  }
  const VariableLock* lock = locks_.Find(write.path());
  if (lock == nullptr || lock->id() != write.lock_id()) {
    return MakeError(ErrorCode::kConflict,
                     lock == nullptr ? "variable doesn't hold a lock"
                                     : "attempting to modify locked variable");
  }
  if (release) {
    Unlock(context, write.path());
  } else {
    VariableLock renewed = *lock;
    renewed.set_renew_index(context.index.value());
    locks_.Put(std::move(renewed));
  }
  return VariableOutcome::DONE;
}

// Also modifies the variable, which wakes the clients that wait for the lock.
void VariableState::Unlock(const CommandContext& context,
                           const std::string& path) {
  locks_.Remove(path);
  const Variable* known = variables_.Find(path);
  if (known == nullptr) return;
  Variable variable = *known;
  Stamp(context, variable);
  variables_.Put(std::move(variable));
}

absl::Status VariableState::AddKey(const CommandContext& context,
                                   VariableKey key) {
  if (key.id().empty())
    return MakeError(ErrorCode::kValidationFailed, "the key has no id");
  if (keys().size() >= kKeysMax) {
    return MakeError(ErrorCode::kConflict,
                     "earlier rotations are still in progress; try again soon");
  }
  key.set_create_index(context.index.value());
  key.set_create_unix_ms(context.time_unix_ms);
  context.Audit(AUDIT_TYPE_VARIABLE_KEY_CHANGE, "key", key.id());
  keys_.Put(std::move(key));
  return absl::OkStatus();
}

void VariableState::RotateSigningKey(const std::string& salt) {
  VariableMark row = mark();
  row.add_signing_salts(salt);
  if (row.signing_salts_size() > 2)
    row.mutable_signing_salts()->DeleteSubrange(0, 1);
  mark_.Put(std::move(row));
}

void VariableState::SetIssuer(const CommandContext& context,
                              const std::string& issuer) {
  VariableMark row = mark();
  row.set_issuer(issuer);
  context.Audit(AUDIT_TYPE_VARIABLE_KEY_CHANGE, "issuer", issuer);
  mark_.Put(std::move(row));
}

void VariableState::KeepUp(const CommandContext& context,
                           const VariableUpkeep& upkeep) {
  for (const VariableLock& lapsed : upkeep.lapsed()) {
    const VariableLock* lock = locks_.Find(lapsed.path());
    if (lock != nullptr && lock->renew_index() != lapsed.renew_index()) {
      JACO_RARE("variables: a renewal overtakes an expiry");
    }
    if (lock != nullptr && lock->renew_index() == lapsed.renew_index()) {
      Unlock(context, lapsed.path());
    }
  }
  for (const Variable& resealed : upkeep.resealed()) {
    const Variable* known = variables_.Find(resealed.path());
    if (known == nullptr || known->modify_index() != resealed.modify_index()) {
      JACO_RARE("variables: a write overtakes re-encryption");
    }
    if (known != nullptr && known->modify_index() == resealed.modify_index() &&
        !keys().empty() && resealed.key_id() == newest_key()->id()) {
      variables_.Put(resealed);
    }
  }
}

void VariableState::ForgetUnusedKeys() {
  for (auto it = keys().begin();
       it != keys().end() && std::next(it) != keys().end();) {
    const VariableKey& key = (it++)->second;
    if (!variables_.by_key().contains(key.id()))
      keys_.Remove(key.create_index());
  }
}

}  // namespace jaco::fsm
