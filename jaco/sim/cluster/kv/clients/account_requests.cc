#include "jaco/sim/cluster/kv/clients/account_requests.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/election.pb.h"
#include "jaco/kv/proto/lock.pb.h"
#include "jaco/sim/cluster/kv/clients/lock_client.h"
#include "jaco/sim/cluster/kv/clients/random_requests.h"
#include "jaco/sim/cluster/kv/model/access_rules.h"
#include "jaco/sim/cluster/kv/model/accounts.h"
#include "jaco/sim/cluster/kv/model/call_checker.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/request_rules.h"
#include "jaco/sim/cluster/world/profile.h"

namespace jaco::sim::key_api {
namespace {

// The rarer names begin with another name. One of them contains the separator
// of tokens, and its two kinds of base64 differ.
std::string DrawUser(Prng& prng) {
  if (prng.Chance(1, 6)) return prng.Chance(1, 2) ? "ann.b?" : "root2";
  return prng.Chance(1, 2) ? "ann" : "bob";
}
std::string DrawRole(Prng& prng) {
  if (prng.Chance(1, 6)) return prng.Chance(1, 2) ? "red2" : "root2";
  return prng.Chance(1, 2) ? "red" : "blue";
}

// Passwords differ only at their end. Root keeps its password, so that clients
// can always disable auth.
std::string DrawPassword(const std::string& user, const Profile& profile,
                         Prng& prng) {
  constexpr size_t kBcryptBytes = 72;
  constexpr const char* kEndings[] = {"a", "A", "a "};
  if (user != kRoot && profile.bcrypt && prng.Chance(1, 8)) return "";
  return absl::StrCat(std::string(profile.bcrypt ? 1 : kBcryptBytes, 'p'),
                      kEndings[user == kRoot ? 0 : prng.Below(3)]);
}

template <typename Request>
Request Named(const std::string& name) {
  Request request;
  request.set_name(name);
  return request;
}

template <typename Request>
MessagePtr WithRole(Request request, const std::string& role) {
  request.set_role(role);
  return Share(std::move(request));
}

template <typename Request>
MessagePtr WithPassword(const std::string& user, const std::string& password) {
  auto request = Named<Request>(user);
  request.set_password(password);
  return Share(std::move(request));
}

MessagePtr DrawUserAdd(const std::string& user, const Profile& profile,
                       Prng& prng) {
  auto request = Named<pb::AuthUserAddRequest>(user);
  request.set_password(DrawPassword(user, profile, prng));
  if (user != kRoot && prng.Chance(1, 4)) {
    request.mutable_options()->set_no_password(prng.Chance(1, 3));
  }
  return Share(std::move(request));
}

MessagePtr DrawRootRemoval(Prng& prng) {
  const uint64_t die = prng.Below(3);
  if (die == 0) return Share(Named<pb::AuthUserDeleteRequest>(kRoot));
  if (die == 1) return WithRole(pb::AuthRoleDeleteRequest(), kRoot);
  return WithRole(Named<pb::AuthUserRevokeRoleRequest>(kRoot), kRoot);
}

MessagePtr GrantRole(const std::string& user, const std::string& role) {
  pb::AuthUserGrantRoleRequest request;
  request.set_user(user);
  return WithRole(std::move(request), role);
}

MessagePtr DrawGrant(const std::string& role, const Span& span, Prng& prng) {
  auto request = Named<pb::AuthRoleGrantPermissionRequest>(role);
  if (prng.Chance(1, 32)) return Share(std::move(request));
  *request.mutable_perm() = RequestFor<authpb::Permission>(span);
  request.mutable_perm()->set_permtype(static_cast<authpb::Permission::Type>(
      prng.Chance(1, 32) ? 3 : prng.Below(3)));
  return Share(std::move(request));
}

Span DrawPermittedSpan(const EtcdModel& model, const Profile& profile,
                       Prng& prng) {
  if (prng.Chance(1, 4)) {
    return {kLockKeys, prng.Chance(1, 2) ? kBulkKeys : NoEnd()};
  }
  if (prng.Chance(1, 8)) {
    const Span unusual[] = {{"", NoEnd()},
                            {NoEnd(), NoEnd()},
                            {NoEnd()},
                            {kLockName},
                            QueueOf(kLockName),
                            QueueOf(kElectionName),
                            {QueueOf(kElectionName).key}};
    return unusual[prng.Below(std::size(unusual))];
  }
  return RandomRequests(model, profile, prng).DrawSpan();
}

// Returns the keys of a permission of `role`, or a range that shares one bound
// with them and takes its other bound from `other`.
Span DrawRelatedSpan(const Accounts::Role& role, const Span& other,
                     Prng& prng) {
  const Span& granted =
      std::next(role.begin(), static_cast<ptrdiff_t>(prng.Below(role.size())))
          ->first;
  const uint64_t die = prng.Below(8);
  if (die == 0) return {granted.key, other.end};
  if (die == 1) return {other.key, granted.end};
  if (die > 3) return granted;
  // The next range, directly or after a gap of one key.
  const std::string next =
      granted.end.empty() ? granted.key + '\0' : granted.end;
  return {die == 2 ? next : next + '\0', other.end};
}

// Returns a request that needs the root role and has no effect.
MessagePtr DrawUnknownMemberChange(Prng& prng) {
  constexpr uint64_t kUnknownMember = 987'654;
  const auto with_id = [](auto request) {
    request.set_id(kUnknownMember);
    return Share(std::move(request));
  };
  if (prng.Chance(1, 3)) return with_id(pb::MemberRemoveRequest());
  if (prng.Chance(1, 2)) return with_id(pb::MemberPromoteRequest());
  pb::MemberUpdateRequest update;
  update.add_peerurls("http://unknown:2380");
  return with_id(update);
}

// Returns a request with few parts, in any position that needs a permission.
MessagePtr DrawSmallRequest(RandomRequests& random, Prng& prng) {
  const uint64_t die = prng.Below(12);
  if (die < 2) return random.For(die == 0 ? "etcd-revoke" : "etcd-ttl");
  if (die == 2 && prng.Chance(1, 3)) {
    v3lockpb::UnlockRequest unlock;
    unlock.set_key(ContenderKey(kLockKeys, 1));
    return Share(std::move(unlock));
  }
  if (die == 2) {
    v3electionpb::ProclaimRequest proclaim;
    proclaim.mutable_leader()->set_key(ContenderKey(kLockKeys, 1));
    proclaim.mutable_leader()->set_rev(1);  // No key has this revision.
    proclaim.mutable_leader()->set_lease(random.DrawLease());
    v3electionpb::ResignRequest resign;
    *resign.mutable_leader() = proclaim.leader();
    return prng.Chance(1, 2) ? Share(proclaim) : Share(resign);
  }
  MessagePtr part = random.For(die < 8    ? "etcd-put"
                               : die < 11 ? "etcd-delete"
                                          : "etcd-range");
  if (prng.Chance(1, 3)) return part;
  pb::TxnRequest txn;
  const auto add_operation = [&prng](pb::TxnRequest& to) {
    return prng.Chance(1, 2) ? to.add_success() : to.add_failure();
  };
  pb::TxnRequest* inner = &txn;
  for (int depth = 0; depth < 3 && prng.Chance(1, 3); ++depth) {
    inner = add_operation(*inner)->mutable_request_txn();
  }
  for (int i = 0; i < 2 && prng.Chance(1, 5); ++i) {
    *inner->add_compare() = RequestFor<pb::Compare>(random.DrawSpan());
  }
  // An empty transaction needs no permission, and must not end the check.
  if (prng.Chance(1, 3)) add_operation(*inner)->mutable_request_txn();
  pb::RequestOp& op = *add_operation(*inner);
  if (Is<pb::PutRequest>(*part)) {
    op.mutable_request_put()->CopyFrom(*part);
  } else if (Is<pb::RangeRequest>(*part)) {
    op.mutable_request_range()->CopyFrom(*part);
  } else {
    op.mutable_request_delete_range()->CopyFrom(*part);
  }
  return Share(std::move(txn));
}

// Returns true if `user` has some but not all of what `request` needs.
bool IsPartlyPermitted(const EtcdModel& model, const std::string& user,
                       const Message& request) {
  const Needs needs = NeedsOf(request);
  std::set<bool> results;
  const auto test = [&](authpb::Permission::Type use, const Span& span) {
    results.insert(model.latest().accounts->Permits(user, use, span));
    results.insert(model.latest().accounts->Permits(user, use, {span.key}));
  };
  for (const Span& span : needs.reads) test(authpb::Permission::READ, span);
  for (const Span& span : needs.writes) test(authpb::Permission::WRITE, span);
  for (const int64_t lease : needs.leases) {
    for (const auto& key :
         model.keys().AttachedTo(lease, model.latest().revision)) {
      test(needs.lease_use, {key});
    }
  }
  return results.size() == 2;
}

// Returns a step that gives the ordinary users some permissions, or nullptr.
MessagePtr DrawMissingPart(const EtcdModel& model, const Profile& profile,
                           Prng& prng) {
  const Accounts& accounts = *model.latest().accounts;
  for (const auto& [user, role] :
       {std::pair<std::string, std::string>("ann", "red"), {"bob", "blue"}}) {
    if (!accounts.users.contains(user)) return DrawUserAdd(user, profile, prng);
    if (!accounts.roles.contains(role)) {
      return Share(Named<pb::AuthRoleAddRequest>(role));
    }
    if (accounts.roles.at(role).size() < 2) {
      return DrawGrant(role, DrawPermittedSpan(model, profile, prng), prng);
    }
    if (accounts.users.at(user).roles.empty()) return GrantRole(user, role);
  }
  return nullptr;
}

// A token consists of its expiry, its signature and its user, joined by dots.
std::string DrawAlteredToken(const Token& token, Prng& prng) {
  const std::string& text = token.text;
  const size_t last_dot = text.rfind('.');
  const std::string altered[] = {
      "1" + text,
      text.substr(0, last_dot + 1) +
          absl::WebSafeBase64Escape(token.user == kRoot ? "ann" : kRoot),
      text.substr(0, text.find('.') + 1) + text.substr(last_dot),
      text.substr(0, last_dot - 1) + text.substr(last_dot),
      text.substr(0, last_dot),
      text + ".",
      ".."};
  return altered[prng.Below(std::size(altered))];
}

}  // namespace

MessagePtr LoginOf(const std::string& user, const std::string& password) {
  return WithPassword<pb::AuthenticateRequest>(user, password);
}

MessagePtr DrawAccountSetup(const EtcdModel& model, const Profile& profile,
                            Prng& prng) {
  const Accounts& accounts = *model.latest().accounts;
  if (accounts.enabled) return nullptr;
  if (prng.Chance(1, 12)) return Share(pb::AuthEnableRequest());  // Too early.
  if (!accounts.users.contains(kRoot)) return DrawUserAdd(kRoot, profile, prng);
  if (!accounts.roles.contains(kRoot) && prng.Chance(1, 12)) {
    return Share(Named<pb::AuthRoleAddRequest>(kRoot));
  }
  if (MessagePtr part = DrawMissingPart(model, profile, prng)) return part;
  if (!accounts.HasRole(kRoot, kRoot)) return GrantRole(kRoot, kRoot);
  return Share(pb::AuthEnableRequest());
}

MessagePtr DrawAccountChange(const EtcdModel& model, const Profile& profile,
                             Prng& prng) {
  const Accounts& accounts = *model.latest().accounts;
  if (prng.Chance(1, 2)) {
    if (MessagePtr part = DrawMissingPart(model, profile, prng)) return part;
  }
  std::string user = DrawUser(prng);
  std::string role = DrawRole(prng);
  if (prng.Chance(1, 6)) {
    if (prng.Chance(2, 3)) role = kRoot;
    if (prng.Chance(1, 2)) user = kRoot;
  } else if (prng.Chance(1, 32)) {
    user = role = "";
  }
  Span span = DrawPermittedSpan(model, profile, prng);
  const uint64_t die = prng.Below(20);
  if (accounts.roles.contains(role) && !accounts.roles.at(role).empty() &&
      die > 12) {
    span = DrawRelatedSpan(accounts.roles.at(role), span, prng);
  }
  const std::string password = DrawPassword(user, profile, prng);
  if (die == 0 || (!accounts.users.contains(user) && prng.Chance(1, 2))) {
    return DrawUserAdd(user, profile, prng);
  }
  if (die == 1) return Share(Named<pb::AuthUserDeleteRequest>(user));
  if (die == 2 || (!accounts.roles.contains(role) && prng.Chance(1, 2))) {
    return Share(Named<pb::AuthRoleAddRequest>(role));
  }
  if (die == 3) return WithRole(pb::AuthRoleDeleteRequest(), role);
  if (die < 6) {
    return WithPassword<pb::AuthUserChangePasswordRequest>(user, password);
  }
  if (die < 8) return GrantRole(user, role);
  if (die < 10) {
    return WithRole(Named<pb::AuthUserRevokeRoleRequest>(user), role);
  }
  if (die > 10 && die < 16) return DrawGrant(role, span, prng);
  return WithRole(RequestFor<pb::AuthRoleRevokePermissionRequest>(span), role);
}

MessagePtr DrawAlmostPermitted(const EtcdModel& model, const Profile& profile,
                               const std::string& user, Prng& prng) {
  RandomRequests random(model, profile, prng);
  for (int tries = 12;; --tries) {
    MessagePtr request = DrawSmallRequest(random, prng);
    if (tries == 0 || IsPartlyPermitted(model, user, *request)) return request;
  }
}

MessagePtr DrawAccountRead(bool lists_users, Prng& prng) {
  const uint64_t die = prng.Below(9);
  if (die == 8) return DrawUnknownMemberChange(prng);
  if (die == 7) {
    const std::string name = prng.Chance(1, 2) ? kRoot : "";
    return prng.Chance(1, 2) ? Share(Named<pb::AuthUserGetRequest>(name))
                             : WithRole(pb::AuthRoleGetRequest(), name);
  }
  if (die < 2) return Share(Named<pb::AuthUserGetRequest>(DrawUser(prng)));
  if (die < 4) return WithRole(pb::AuthRoleGetRequest(), DrawRole(prng));
  if (die == 4) return Share(pb::AuthRoleListRequest());
  if (die == 5 && lists_users) return Share(pb::AuthUserListRequest());
  return Share(pb::AuthStatusRequest());
}

MessagePtr DrawAccountLogin(const Profile& profile, Prng& prng) {
  const std::string user = DrawUser(prng);
  if (prng.Chance(1, 6)) return LoginOf(user, "");
  const std::string password = DrawPassword(user, profile, prng);
  return LoginOf(prng.Chance(1, 6) ? kRoot : user, password);
}

UserRequest DrawAffectedRequest(const EtcdModel& model, const Profile& profile,
                                const MessagePtr& change, Prng& prng) {
  const Accounts& before = *model.latest().accounts;
  Accounts after = before;
  if (!after.Apply(*AccountChangeOf(*change), UINT64_MAX)) return {};
  RandomRequests random(model, profile, prng);
  const auto draw_request = [&] {
    if (prng.Chance(1, 8)) return DrawAccountRead(false, prng);
    if (prng.Chance(1, 8)) return random.For("etcd-range");
    if (prng.Chance(7, 8)) return DrawSmallRequest(random, prng);
    auto lock =
        Named<v3lockpb::LockRequest>(absl::StrCat(kLockKeys, prng.Next()));
    lock.set_lease(random.DrawLease());
    return Share(std::move(lock));
  };
  if (before.enabled != after.enabled) {
    return {"", prng.Chance(1, 3) ? DrawRootRemoval(prng) : draw_request()};
  }
  if (!before.enabled && before.HasRole(kRoot, kRoot) &&
      !after.HasRole(kRoot, kRoot)) {
    return {"", Share(pb::AuthEnableRequest())};
  }
  if (prng.Chance(1, 8)) return {kRoot, change};
  for (int tries = 0; before.enabled && tries < 8; ++tries) {
    const MessagePtr request = draw_request();
    for (const auto& [user, account] : before.users) {
      const bool keeps_password = account.password == after.PasswordOf(user);
      if (!keeps_password && prng.Chance(1, 4)) {
        return {"", LoginOf(user, DrawPassword(user, profile, prng))};
      }
      if (AccessRules::Permits(before, user, *request) !=
          (keeps_password && AccessRules::Permits(after, user, *request))) {
        return {user, request};
      }
    }
  }
  return {};
}

Credentials DrawCredentials(
    const std::vector<std::shared_ptr<const Token>>& issued, Prng& prng) {
  const uint64_t die = prng.Below(32);
  const std::string user = prng.Chance(3, 7) ? kRoot : DrawUser(prng);
  if (die < 25) return {user, nullptr};
  if (die == 25 || issued.empty()) return {};
  auto token = std::make_shared<Token>();
  if (die < 28) {
    token->user = token->certificate = user;
    return {"", token};
  }
  *token = *issued[issued.size() - 1 -
                   prng.Below(std::min<uint64_t>(issued.size(), 6))];
  // A token takes precedence over a certificate, even if it is invalid.
  if (prng.Chance(1, 3)) token->certificate = user;
  if (die == 28) {
    token->text = DrawAlteredToken(*token, prng);
    token->user = "the holder of an altered token";
    token->passwords.clear();
  }
  return {"", token};
}

}  // namespace jaco::sim::key_api
