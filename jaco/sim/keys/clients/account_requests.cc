#include "jaco/sim/keys/clients/account_requests.h"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/election.pb.h"
#include "jaco/sim/keys/clients/profile.h"
#include "jaco/sim/keys/clients/random_requests.h"
#include "jaco/sim/keys/model/accounts.h"
#include "jaco/sim/keys/model/call_checker.h"
#include "jaco/sim/keys/model/etcd_model.h"
#include "jaco/sim/keys/model/messages.h"
#include "jaco/sim/keys/model/request_rules.h"

namespace jaco::sim::key_api {
namespace {

std::string DrawUser(Prng& prng) { return prng.Chance(1, 2) ? "ann" : "bob"; }
std::string DrawRole(Prng& prng) { return prng.Chance(1, 2) ? "red" : "blue"; }

// Root keeps its password, so that clients can always disable auth.
std::string DrawPassword(const std::string& user, const Profile& profile,
                         Prng& prng) {
  constexpr size_t kBcryptBytes = 72;
  if (user != kRoot && profile.bcrypt && prng.Chance(1, 8)) return "";
  return absl::StrCat(user == kRoot ? 0 : prng.Below(3),
                      std::string(profile.bcrypt ? 1 : kBcryptBytes, 'p'));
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

MessagePtr GrantRole(const std::string& user, const std::string& role) {
  pb::AuthUserGrantRoleRequest request;
  request.set_user(user);
  return WithRole(std::move(request), role);
}

MessagePtr DrawGrant(const std::string& role, const Span& span, Prng& prng) {
  auto request = Named<pb::AuthRoleGrantPermissionRequest>(role);
  if (prng.Chance(1, 32)) return Share(std::move(request));
  *request.mutable_perm() = RequestFor<authpb::Permission>(span);
  request.mutable_perm()->set_permtype(
      static_cast<authpb::Permission::Type>(prng.Below(3)));
  return Share(std::move(request));
}

Span DrawPermittedSpan(const EtcdModel& model, const Profile& profile,
                       Prng& prng) {
  if (prng.Chance(1, 4)) {
    return {kLockKeys, prng.Chance(1, 2) ? kBulkKeys : NoEnd()};
  }
  return RandomRequests(model, profile, prng).DrawSpan();
}

// Returns a request with few parts, in any position that needs a permission.
MessagePtr DrawSmallRequest(RandomRequests& random, Prng& prng) {
  const uint64_t die = prng.Below(12);
  if (die < 2) return random.For(die == 0 ? "etcd-revoke" : "etcd-ttl");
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
  pb::TxnRequest& inner =
      prng.Chance(1, 3) ? *add_operation(txn)->mutable_request_txn() : txn;
  if (prng.Chance(1, 6)) {
    *inner.add_compare() = RequestFor<pb::Compare>(random.DrawSpan());
  }
  pb::RequestOp& op = *add_operation(inner);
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
    if (!accounts.users.contains(user)) {
      return WithPassword<pb::AuthUserAddRequest>(
          user, DrawPassword(user, profile, prng));
    }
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

}  // namespace

MessagePtr LoginOf(const std::string& user, const std::string& password) {
  return WithPassword<pb::AuthenticateRequest>(user, password);
}

MessagePtr DrawAccountSetup(const EtcdModel& model, const Profile& profile,
                            Prng& prng) {
  const Accounts& accounts = *model.latest().accounts;
  if (accounts.enabled) return nullptr;
  if (prng.Chance(1, 12)) return Share(pb::AuthEnableRequest());  // Too early.
  if (!accounts.users.contains(kRoot)) {
    return WithPassword<pb::AuthUserAddRequest>(
        kRoot, DrawPassword(kRoot, profile, prng));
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
  // Root is protected only while auth is enabled.
  if (prng.Chance(1, 8) && accounts.enabled && !profile.disables_auth) {
    role = kRoot;
    if (prng.Chance(1, 2)) user = kRoot;
  } else if (prng.Chance(1, 32)) {
    user = role = "";
  }
  Span span = DrawPermittedSpan(model, profile, prng);
  const uint64_t die = prng.Below(20);
  if (accounts.roles.contains(role) && !accounts.roles.at(role).empty() &&
      die > 13) {
    const Accounts::Role& granted = accounts.roles.at(role);
    span = std::next(granted.begin(),
                     static_cast<ptrdiff_t>(prng.Below(granted.size())))
               ->first;
  }
  const std::string password = DrawPassword(user, profile, prng);
  if (die == 0) return WithPassword<pb::AuthUserAddRequest>(user, password);
  if (die == 1) return Share(Named<pb::AuthUserDeleteRequest>(user));
  if (die == 2) return Share(Named<pb::AuthRoleAddRequest>(role));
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
  const uint64_t die = prng.Below(7);
  if (die < 2) return Share(Named<pb::AuthUserGetRequest>(DrawUser(prng)));
  if (die < 4) return WithRole(pb::AuthRoleGetRequest(), DrawRole(prng));
  if (die == 4) return Share(pb::AuthRoleListRequest());
  if (die == 5 && lists_users) return Share(pb::AuthUserListRequest());
  return Share(pb::AuthStatusRequest());
}

MessagePtr DrawAccountLogin(const Profile& profile, Prng& prng) {
  const std::string user = DrawUser(prng);
  return LoginOf(user, DrawPassword(user, profile, prng));
}

}  // namespace jaco::sim::key_api
