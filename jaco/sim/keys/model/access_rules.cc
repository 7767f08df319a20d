#include "jaco/sim/keys/model/access_rules.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/sim/keys/model/accounts.h"
#include "jaco/sim/keys/model/call_record.h"
#include "jaco/sim/keys/model/etcd_model.h"
#include "jaco/sim/keys/model/messages.h"
#include "jaco/sim/keys/model/request_rules.h"

namespace jaco::sim::key_api {
namespace {

std::vector<const Accounts*> AccountsIn(Window window) {
  std::vector<const Accounts*> versions;
  for (const State& state : window) {
    if (versions.empty() || versions.back() != state.accounts.get()) {
      versions.push_back(state.accounts.get());
    }
  }
  return versions;
}

// Returns the user and the password that `request` sets, if any.
std::optional<std::pair<std::string, std::string>> NewPasswordIn(
    const Message& request) {
  if (const auto* add = As<pb::AuthUserAddRequest>(request)) {
    return std::pair(add->name(), add->password());
  }
  if (const auto* set = As<pb::AuthUserChangePasswordRequest>(request)) {
    return std::pair(set->name(), set->password());
  }
  return std::nullopt;
}

}  // namespace

bool AccessRules::Permits(const Accounts& accounts, const std::string& user,
                          const Message& request) {
  if (accounts.HasRole(user, kRoot)) return true;
  if (!accounts.users.contains(user)) return false;
  if (const auto* get = As<pb::AuthUserGetRequest>(request)) {
    return get->name() == user;
  }
  if (const auto* get = As<pb::AuthRoleGetRequest>(request)) {
    return accounts.HasRole(user, get->role());
  }
  const Needs needs = NeedsOf(request);
  const auto permits = [&](authpb::Permission::Type use,
                           const std::vector<Span>& spans) {
    return std::ranges::all_of(spans, [&](const Span& span) {
      return accounts.Permits(user, use, span);
    });
  };
  return !needs.root && permits(authpb::Permission::READ, needs.reads) &&
         permits(authpb::Permission::WRITE, needs.writes);
}

// A member decides from its own state whether auth is enabled. It then reads
// the latest permissions, unless the request may be stale.
AccessRules::Verdict AccessRules::Authorize(const CallRecord& call,
                                            uint64_t entry) const {
  const auto local = AccountsIn(model_.Since(call.LocalIndex()));
  Verdict verdict;
  Needs needs = NeedsOf(*call.request);
  if (!needs.login || std::ranges::none_of(local, &Accounts::enabled)) {
    verdict.may_pass = true;
    return verdict;
  }
  verdict.is_checked = std::ranges::all_of(local, &Accounts::enabled);
  if (call.token == nullptr) {
    verdict.errors = {Error::kUserNameEmpty};
    verdict.may_pass = !verdict.is_checked;
    return verdict;
  }

  const Token& token = *call.token;
  Window latest = model_.Since(call.committed);
  while (latest.back().index >= entry) latest.remove_suffix(1);
  const bool is_stale = MayBeStale(*call.request) && !needs.root;
  for (const Accounts* accounts : is_stale ? local : AccountsIn(latest)) {
    const bool may_be_valid =
        token.passwords.contains(accounts->PasswordOf(token.user)) &&
        call.server.wall_from < token.expires_by;
    if (!may_be_valid || token.passwords.size() > 1 ||
        call.server.wall_until >= token.expires_from) {
      verdict.errors.insert(Error::kInvalidAuthToken);
    }
    if (Permits(*accounts, token.user, *call.request)) {
      verdict.may_pass |= may_be_valid;
    } else {
      verdict.errors.insert(Error::kPermissionDenied);
    }
  }
  // The leader rejects a write if any cluster state has changed since its
  // authorization, and a member retries only a few times.
  if (!call.signature.empty()) verdict.errors.insert(Error::kAuthRevisionOld);
  if (needs.all_leases) {
    for (const State& state : latest) {
      for (const auto& [id, lease] : *state.leases) needs.leases.insert(id);
    }
  }
  for (const int64_t lease : needs.leases) {
    AuthorizeLease(call, latest, lease, needs.lease_use, verdict);
  }
  verdict.may_pass |= !verdict.is_checked;
  return verdict;
}

void AccessRules::AuthorizeLease(const CallRecord& call, Window window,
                                 int64_t lease, authpb::Permission::Type use,
                                 Verdict& verdict) const {
  std::set<std::vector<std::string>> attached;
  for (const State& state : window) {
    attached.insert(model_.keys().AttachedTo(lease, state.revision));
  }
  // A lease whose time is up counts as gone before its expiry is committed.
  const auto until = call.leases_last_until.find(lease);
  bool may_pass =
      until == call.leases_last_until.end() || until->second <= *call.returned;
  for (const Accounts* accounts : AccountsIn(window)) {
    for (const std::vector<std::string>& keys : attached) {
      const bool permits =
          std::ranges::all_of(keys, [&](const std::string& key) {
            return accounts->Permits(call.token->user, use, {key});
          });
      may_pass |= permits;
      if (!permits) verdict.errors.insert(Error::kPermissionDenied);
    }
  }
  verdict.may_pass &= may_pass;
}

void AccessRules::OnRequest(const Message& request) {
  if (const auto sent = NewPasswordIn(request)) {
    sent_[sent->first].insert(sent->second);
  }
}

void AccessRules::OnApplied(const Message& request, uint64_t index) {
  if (const auto sent = NewPasswordIn(request)) {
    passwords_[index] = sent->second;
  }
}

std::set<std::string> AccessRules::PasswordsOf(const std::string& user,
                                               const Accounts& accounts) const {
  const uint64_t index = accounts.PasswordOf(user);
  if (index == 0 || !sent_.contains(user)) return {};
  if (passwords_.contains(index)) return {passwords_.at(index)};
  return sent_.at(user);
}

bool AccessRules::IsLoginCorrect(const CallRecord& login) const {
  const auto& request =
      static_cast<const pb::AuthenticateRequest&>(*login.request);
  const auto versions = AccountsIn(model_.Since(login.committed));
  if (login.outcome.FailedWith(Error::kAuthNotEnabled)) {
    return !std::ranges::all_of(versions, &Accounts::enabled);
  }
  if (std::ranges::none_of(versions, &Accounts::enabled)) return false;
  if (login.outcome.ok()) return !TokenOf(login).passwords.empty();
  // A login also fails if the salt changes while the password is being hashed.
  return login.outcome.FailedWith(Error::kAuthenticationFailed) &&
         (request.password().empty() ||
          versions.front()->PasswordOf(request.name()) !=
              versions.back()->PasswordOf(request.name()) ||
          PasswordsOf(request.name(), *versions.front()) !=
              std::set<std::string>{request.password()});
}

Token AccessRules::TokenOf(const CallRecord& login) const {
  const auto& request =
      static_cast<const pb::AuthenticateRequest&>(*login.request);
  Token token;
  token.text = login.outcome.Get<pb::AuthenticateResponse>().token();
  token.user = request.name();
  for (const Accounts* accounts : AccountsIn(model_.Since(login.committed))) {
    // A user without a password cannot log in.
    if (!request.password().empty() &&
        PasswordsOf(token.user, *accounts).contains(request.password())) {
      token.passwords.insert(accounts->PasswordOf(token.user));
    }
  }
  // The expiry is rounded down to whole seconds.
  const absl::Duration ttl = absl::Nanoseconds(token_ttl_.nanoseconds());
  token.expires_from = login.server.wall_from + ttl - absl::Seconds(1);
  token.expires_by = login.server.wall_until + ttl;
  return token;
}

}  // namespace jaco::sim::key_api
