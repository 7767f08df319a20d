#include "jaco/sim/cluster/api/change_ledger.h"

#include <cstdint>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/auth/acl/acl_state.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/auth/user/user_state.h"
#include "jaco/variables/variable_state.h"

namespace jaco::sim::api {

namespace {

// Describes a change that neither a request nor background work may make.
std::string ForbiddenChange(const RowVersion& change) {
  const auto* const before = change.Before<fsm::Variable>();
  const auto* const after = change.As<fsm::Variable>();
  if (after != nullptr && after->modify_index() != change.index() &&
      (before == nullptr || before->modify_index() != after->modify_index())) {
    return absl::StrCat("the variable ", after->path(),
                        " went back to its value of index ",
                        after->modify_index());
  }
  const auto* const token = change.Before<fsm::Token>();
  if (token != nullptr && change.As<fsm::Token>() == nullptr &&
      token->revoked_at_unix_ms() == 0 && token->expires_at_unix_ms() == 0) {
    return absl::StrCat("the valid token ", token->identity(), " was purged");
  }
  return "";
}

}  // namespace

void ChangeLedger::OnResponse(const std::string& object, uint64_t index) {
  if (!ObjectsChangedAt(index).contains(object)) Settle(object);
}

void ChangeLedger::OnCommit(uint64_t index) {
  for (const RowVersion* change : history_.ChangesAt(index)) {
    if (violation_.empty()) violation_ = ForbiddenChange(*change);
  }
  for (const std::string& object : ObjectsChangedAt(index)) Settle(object);
}

// Leaves out what servers may do unasked: purge a token, re-encrypt a variable
// and release a lock.
std::set<std::string> ChangeLedger::ObjectsChangedAt(uint64_t index) const {
  std::set<std::string> objects;
  std::set<std::string> unlocked;
  for (const RowVersion* change : history_.ChangesAt(index)) {
    const auto* const token = change->As<fsm::Token>();
    if (token != nullptr && token->identity().starts_with(kOwnAclPrefix)) {
      objects.insert(TokenObject(token->identity()));
    }
    for (const auto* policy :
         {change->Before<fsm::Policy>(), change->As<fsm::Policy>()}) {
      if (policy != nullptr && policy->name().starts_with(kOwnAclPrefix)) {
        objects.insert(PolicyObject(policy->name()));
      }
    }
    for (const auto* user :
         {change->Before<fsm::User>(), change->As<fsm::User>()}) {
      if (user != nullptr && user->name().starts_with(kOwnAclPrefix)) {
        objects.insert(UserObject(user->name()));
      }
    }
    if (const auto* const lock = change->Before<fsm::VariableLock>()) {
      if (change->As<fsm::VariableLock>() == nullptr)
        unlocked.insert(lock->path());
    }
    const auto* variable = change->As<fsm::Variable>();
    if (variable == nullptr) {
      variable = change->Before<fsm::Variable>();
    } else if (variable->modify_index() != index ||
               unlocked.contains(variable->path())) {
      continue;
    }
    if (variable != nullptr &&
        variable->path().starts_with(kOwnVariablePrefix)) {
      objects.insert(VariableObject(variable->path()));
    }
  }
  return objects;
}

void ChangeLedger::Settle(const std::string& object) {
  if (--open_requests_[object] >= 0 || !violation_.empty()) return;
  violation_ = absl::StrCat("the ", object,
                            " changed more often than the requests that were "
                            "not refused can explain");
}

}  // namespace jaco::sim::api
