#include "jaco/sim/cluster/api/row_rules.h"

#include <cstddef>
#include <set>

#include "absl/strings/str_cat.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/sim/cluster/world/checkers/state_limits.h"
#include "jaco/variables/variable_state.h"

namespace jaco::sim::api {
namespace {

// A revoked or expired token is kept for 90 days, unless the limit is reached
// by newer tokens of its kind.
bool MayPurgeToken(const fsm::Token& token, const StateAt& state,
                   int64_t unix_ms) {
  constexpr int64_t kKeptMs = int64_t{90} * 24 * 3600 * 1000;
  const bool revoked = token.revoked_at_unix_ms() != 0;
  const int64_t end =
      revoked ? token.revoked_at_unix_ms() : token.expires_at_unix_ms();
  if (end == 0) return false;
  size_t newer = 0;
  for (const fsm::Token* other : state.All<fsm::Token>()) {
    if ((other->revoked_at_unix_ms() != 0) != revoked) continue;
    const int64_t expiry = other->expires_at_unix_ms();
    if (revoked ? other->modify_index() > token.modify_index()
                : expiry >= end && expiry <= unix_ms)
      ++newer;
  }
  return end < unix_ms - kKeptMs || newer >= kStateLimits.revoked_tokens;
}

std::string WrongVariableChange(const RowVersion& change, int64_t unix_ms) {
  const auto* const before = change.Before<fsm::Variable>();
  const auto* const after = change.As<fsm::Variable>();
  if (after == nullptr) return "";
  fsm::Variable expected = before == nullptr ? *after : *before;
  if (before == nullptr) {
    expected.set_create_index(change.index());
    expected.set_create_unix_ms(unix_ms);
  }
  // Only re-encryption keeps the index.
  if (after->modify_index() == change.index()) {
    expected.set_modify_index(change.index());
    expected.set_modify_unix_ms(unix_ms);
  }
  expected.set_key_id(after->key_id());
  expected.set_sealed_items(after->sealed_items());
  if (expected.SerializeAsString() == after->SerializeAsString()) return "";
  return absl::StrCat("the variable ", after->path(),
                      " has the wrong indexes or times");
}

// The keys are the newest one and those that variables use.
std::string WrongEncryptionKeys(const StateAt& state) {
  std::set<std::string> used;
  for (const auto* variable : state.All<fsm::Variable>()) {
    if (!variable->key_id().empty()) used.insert(variable->key_id());
  }
  const auto keys = state.All<fsm::VariableKey>();
  for (const fsm::VariableKey* key : keys) {
    if (used.erase(key->id()) == 0 && key != keys.back())
      return absl::StrCat("the unused encryption key ", key->id(), " remains");
  }
  return used.empty() ? ""
                      : absl::StrCat("the encryption key ", *used.begin(),
                                     " is in use but missing");
}

}  // namespace

std::string WrongRowChange(const StateAt& state, int64_t unix_ms) {
  bool affects_keys = false;
  for (const RowVersion* change : state.history().ChangesAt(state.index())) {
    const auto* const token = change->Before<fsm::Token>();
    if (token != nullptr &&
        state.Find<fsm::Token>(token->identity()) == nullptr &&
        !MayPurgeToken(*token, state, unix_ms))
      return absl::StrCat("the token ", token->identity(),
                          " was purged too early");
    if (std::string why = WrongVariableChange(*change, unix_ms); !why.empty())
      return why;
    const auto* const lock = change->Before<fsm::VariableLock>();
    if (lock != nullptr && change->As<fsm::VariableLock>() == nullptr) {
      const auto* const variable = state.Find<fsm::Variable>(lock->path());
      if (variable != nullptr && variable->modify_index() != state.index())
        return absl::StrCat("the lock of ", lock->path(),
                            " ended without a new index");
    }
    affects_keys |= change->Before<fsm::Variable>() != nullptr ||
                    change->Before<fsm::VariableKey>() != nullptr ||
                    change->As<fsm::VariableKey>() != nullptr;
  }
  return affects_keys ? WrongEncryptionKeys(state) : "";
}

}  // namespace jaco::sim::api
