#include "jaco/sim/cluster/kv/model/access_rules.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/span.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/election.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/lock.pb.h"
#include "jaco/sim/cluster/kv/model/accounts.h"
#include "jaco/sim/cluster/kv/model/call_record.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/request_rules.h"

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
    return std::pair(add->name(),
                     add->options().no_password() ? "" : add->password());
  }
  if (const auto* set = As<pb::AuthUserChangePasswordRequest>(request)) {
    return std::pair(set->name(), set->password());
  }
  return std::nullopt;
}

// A certificate is valid whether or not its user exists.
bool MatchesPassword(const Token& token, const Accounts& accounts) {
  return token.IsOnlyCertificate() ||
         token.passwords.contains(accounts.PasswordOf(token.user));
}

// Returns true if `key` may be the key of a Lock or Campaign request.
bool ContendsWith(const Message& request, const std::string& key) {
  const auto matches = [&key](const auto* contender) {
    return contender != nullptr &&
           (contender->lease() == 0
                ? QueueOf(contender->name()).Contains(key)
                : ContenderKey(contender->name(), contender->lease()) == key);
  };
  return matches(As<v3lockpb::LockRequest>(request)) ||
         matches(As<v3electionpb::CampaignRequest>(request));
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

AccessRules::Verdict AccessRules::Authorize(const CallRecord& call,
                                            uint64_t entry) const {
  const Message& request = *call.request;
  Needs needs = NeedsOf(request);
  const bool is_renewal = Is<pb::LeaseKeepAliveRequest>(request);
  const std::optional<bool>& is_exempt = call.server.exempts_renewals;
  if (!needs.login || (is_renewal && is_exempt.value_or(false)))
    return {.may_pass = true};
  Window latest = model_.Since(call.committed);
  while (latest.back().index >= entry) latest.remove_suffix(1);
  const Window local = model_.Since(call.LocalIndex());
  const bool is_stale = (MayBeStale(request) && !needs.root) ||
                        Is<pb::MemberListRequest>(request);
  const auto versions = AccountsIn(is_stale ? local : latest);
  // These need no quorum while the member itself has auth disabled.
  const bool is_maintenance =
      Is<pb::DefragmentRequest, pb::HashRequest, pb::HashKVRequest,
         pb::SnapshotRequest, pb::MoveLeaderRequest, pb::DowngradeRequest>(
          request);
  const bool may_be_open =
      (is_renewal && !is_exempt.has_value()) ||
      !std::ranges::all_of(
          is_maintenance || is_renewal ? AccountsIn(local) : versions,
          &Accounts::enabled);

  Verdict verdict = {.may_pass = may_be_open};
  if (MayExhaustRetries(call)) verdict.errors.insert(Error::kAuthRevisionOld);
  if (std::ranges::none_of(versions, &Accounts::enabled)) {
    verdict.may_pass = true;
    return verdict;
  }
  if (call.token == nullptr) {
    verdict.errors.insert(Error::kUserNameEmpty);
    return verdict;
  }
  const Token& token = *call.token;
  const bool has_expired = HasExpired(call);
  for (const Accounts* accounts : versions) {
    const bool may_be_valid = MatchesPassword(token, *accounts) && !has_expired;
    if (!token.IsOnlyCertificate() &&
        (!may_be_valid || token.passwords.size() > 1 ||
         call.server.wall_until >= token.expires_from)) {
      verdict.errors.insert(Error::kInvalidAuthToken);
    }
    if (!may_be_valid) continue;
    if (Permits(*accounts, token.user, request)) {
      verdict.may_pass = true;
    } else {
      verdict.errors.insert(Error::kPermissionDenied);
    }
  }
  if (needs.all_leases) {
    for (const State& state : latest) {
      for (const auto& [id, lease] : *state.leases) needs.leases.insert(id);
    }
  }
  for (const int64_t lease : needs.leases) {
    AuthorizeLease(call, latest, lease, needs.lease_use, verdict);
  }
  for (const int64_t lease : call.leases_of_stream) {
    Verdict other;
    AuthorizeLease(call, latest, lease, needs.lease_use, other);
    verdict.errors.merge(other.errors);
  }
  verdict.may_pass |= may_be_open;
  return verdict;
}

// Each earlier call may have extended the token, unless renewals were exempt. A
// call without a result may have reached its server at any later time.
bool AccessRules::HasExpired(const CallRecord& call) const {
  absl::Time expiry = call.token->expires_by;
  if (call.server.wall_from < expiry) return false;
  if (call.server.exempts_renewals.value_or(false)) return true;
  for (const CallPtr& use : uses_.at(call.token->text)) {
    if (use.get() == &call) break;
    if (use->server.wall_from >= expiry) continue;
    if (!use->returned.has_value() || IsTransient(use->outcome)) return false;
    expiry = std::max(expiry, use->server.wall_until +
                                  absl::Nanoseconds(token_ttl_.nanoseconds()));
  }
  return call.server.wall_from >= expiry;
}

// The leader rejects a write if any cluster state has changed since its
// authorization. The member then retries for 250 ms by its own clock.
bool AccessRules::MayExhaustRetries(const CallRecord& call) const {
  if (*call.returned - call.invoked < Milliseconds(200)) return false;
  if (AccountChangeOf(*call.request).has_value()) return true;
  return was_enable_sent_ &&
         (!call.signature.empty() || !NeedsOf(*call.request).writes.empty());
}

CallPtr AccessRules::FindForbiddenWrite(const kv::Command& command,
                                        absl::Span<const CallPtr> calls,
                                        Instant now) const {
  const Accounts& accounts = *model_.latest().accounts;
  // Servers also compact by themselves.
  if (!accounts.enabled || command.has_compact()) return nullptr;
  std::vector<CallPtr> senders(calls.begin(), calls.end());
  if (const pb::TxnRequest& txn = command.txn();
      txn.compare_size() == 1 && txn.success_size() == 1) {
    for (const CallPtr& call : contenders_) {
      if (!ContendsWith(*call->request, txn.compare(0).key())) continue;
      if (txn.success(0).has_request_put()) {
        senders.push_back(call);
      } else if (call->outcome.response == nullptr) {
        return nullptr;  // A server removes the key of a failed contender.
      }
    }
  }
  std::erase_if(senders, [now](const CallPtr& call) {
    return call->returned.value_or(now) < now && !IsTransient(call->outcome);
  });
  const bool is_permitted =
      std::ranges::any_of(senders, [&](const CallPtr& call) {
        return call->token != nullptr &&
               MatchesPassword(*call->token, accounts) &&
               Permits(accounts, call->token->user, *call->request);
      });
  return is_permitted || senders.empty() ? nullptr : senders.back();
}

CallPtr AccessRules::FindLockout(absl::Span<const CallPtr> calls) const {
  const Accounts& accounts = *model_.latest().accounts;
  if (!accounts.enabled || accounts.HasRole(kRoot, kRoot)) return nullptr;
  return calls.empty() ? nullptr : calls.back();
}

void AccessRules::AuthorizeLease(const CallRecord& call, Window window,
                                 int64_t lease, authpb::Permission::Type use,
                                 Verdict& verdict) const {
  const auto versions = AccountsIn(window);
  const bool is_root =
      std::ranges::all_of(versions, [&](const Accounts* accounts) {
        return accounts->HasRole(call.token->user, kRoot);
      });
  if (is_root) return;
  std::set<std::vector<std::string>> attached;
  int64_t revision = 0;
  for (const State& state : window) {
    if (std::exchange(revision, state.revision) == state.revision) continue;
    attached.insert(model_.keys().AttachedTo(lease, state.revision));
  }
  // A lease whose time is up counts as gone before its expiry is committed.
  const auto until = call.leases_last_until.find(lease);
  bool may_pass =
      until == call.leases_last_until.end() || until->second <= *call.returned;
  for (const Accounts* accounts : versions) {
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

void AccessRules::OnInvoke(const CallPtr& call) {
  const Message& request = *call->request;
  if (Is<v3lockpb::LockRequest, v3electionpb::CampaignRequest>(request)) {
    contenders_.push_back(call);
  }
  if (call->token != nullptr) uses_[call->token->text].push_back(call);
  was_enable_sent_ |= Is<pb::AuthEnableRequest>(request);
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
