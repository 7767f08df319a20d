#include "jaco/kv/etcd/etcd_access.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "google/protobuf/message.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/base/check.h"
#include "jaco/kv/etcd/account.h"
#include "jaco/kv/etcd/required_permissions.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/command_fence.h"
#include "jaco/kv/service/etcd_errors.h"

namespace jaco::server {

using etcd::Error;
using etcd::MakeError;
using fsm::RoleState;

// A request that is being authorized.
struct EtcdAccess::PendingRequest {
  CallMetadata caller;
  RequiredPermissions needs;
  Done done;
  std::string user;
};

bool EtcdAccess::IsOpenToAll() const {
  return !always_ && !accounts_->state().Get<RoleState>().enabled();
}

bool EtcdAccess::ChecksRenewals() const {
  return !IsOpenToAll() && !(are_renewals_exempt_ && are_renewals_exempt_());
}

uint64_t EtcdAccess::revision() const {
  return accounts_->state().Get<RoleState>().revision();
}

absl::Status EtcdAccess::CheckReserved(
    const google::protobuf::Message& request) const {
  if (!is_reserved_ || !is_reserved_()) return absl::OkStatus();
  const std::string end = reserved_.substr(0, reserved_.size() - 1) + '0';
  for (const kv::KeyRange& range : PermissionsFor(request).writes) {
    if (range.begin < end && (!range.end || *range.end > reserved_)) {
      return absl::PermissionDeniedError(absl::StrCat(
          "jaco: the keys below ", reserved_,
          " hold uploaded files and images; end the range before them"));
    }
  }
  return absl::OkStatus();
}

uint64_t EtcdAccess::authorized_at() const {
  return IsOpenToAll() ? kAuthWasDisabled
                       : accounts_->state().applied().value();
}

bool EtcdAccess::UseToken(const CallMetadata& caller) {
  if (caller.roles || caller.token.empty()) return true;
  return extensions_ && ChecksRenewals()
             ? extensions_->Use(caller.token, clock_->WallNow())
             : clock_->WallNow() < ExpiryOfAuthToken(caller.token);
}

absl::StatusOr<std::string> EtcdAccess::Identify(const CallMetadata& caller) {
  if (!caller.token.empty()) {
    std::string name = UserOfAuthToken(accounts_->state(), caller.token);
    if (name.empty() || !UseToken(caller))
      return MakeError(Error::kInvalidAuthToken);
    return name;
  }
  if (caller.certificate_name.empty()) return MakeError(Error::kUserNameEmpty);
  return caller.certificate_name;
}

void EtcdAccess::Check(const CallMetadata& caller,
                       const google::protobuf::Message& request, Done done) {
  const auto query = std::make_shared<PendingRequest>();
  query->caller = caller;
  query->needs = PermissionsFor(request);
  query->done = std::move(done);
  if (query->needs.who == RequiredPermissions::Who::kAnybody) {
    return query->done(absl::OkStatus());
  }
  if (query->needs.may_be_stale) return Authorize(query);
  // Read linearizably, so that a permission revoked through any server is also
  // revoked here.
  accounts_->Read([this, query](const absl::Status& read) {
    if (!read.ok()) return query->done(EtcdErrorOf(read));
    Authorize(query);
  });
}

Account EtcdAccess::AccountOf(const PendingRequest& query) const {
  if (!query.caller.roles) return FindAccount(accounts_->state(), query.user);
  return {.user = &fsm::User::default_instance(), .roles = *query.caller.roles};
}

absl::Status EtcdAccess::CheckCaller(PendingRequest& query) {
  if (!query.caller.roles) {
    absl::StatusOr<std::string> user = Identify(query.caller);
    if (!user.ok()) return user.status();
    query.user = *std::move(user);
  }
  return CheckPermissions(AccountOf(query), query.needs);
}

void EtcdAccess::Authorize(const std::shared_ptr<PendingRequest>& query) {
  if (IsOpenToAll()) return query->done(absl::OkStatus());
  const absl::Status rights = CheckCaller(*query);
  if (!rights.ok() || HasRole(AccountOf(*query), RoleState::kRootRole)) {
    return query->done(rights);
  }
  AuthorizeLeases(query);
}

absl::Status EtcdAccess::CheckPermissions(
    const Account& account, const RequiredPermissions& needs) const {
  const absl::Status denied = MakeError(Error::kPermissionDenied);
  if (account.user == nullptr) return denied;
  if (HasRole(account, RoleState::kRootRole)) return absl::OkStatus();
  if (needs.who == RequiredPermissions::Who::kRoot) {
    const bool is_own =
        (!needs.or_user.empty() && needs.or_user == account.user->name()) ||
        (!needs.or_holder.empty() && HasRole(account, needs.or_holder));
    return is_own ? absl::OkStatus() : denied;
  }
  const auto may = [&](KeyUse use) {
    return [this, &account, use](const kv::KeyRange& range) {
      return MayUse(accounts_->state(), account, use, range);
    };
  };
  const bool may_all =
      std::all_of(needs.reads.begin(), needs.reads.end(), may(KeyUse::kRead)) &&
      std::all_of(needs.writes.begin(), needs.writes.end(),
                  may(KeyUse::kWrite));
  return may_all ? absl::OkStatus() : denied;
}

// Looks for a forbidden key instead of checking each key, because a lease may
// have millions.
void EtcdAccess::AuthorizeLeases(const std::shared_ptr<PendingRequest>& query) {
  const RequiredPermissions& needs = query->needs;
  const bool writes = !needs.written_leases.empty();
  const bool reads = needs.reads_all_leases || !needs.read_leases.empty();
  if (!writes && !reads) return query->done(absl::OkStatus());
  JACO_CHECK(writes != reads);
  const auto forbidden = [this, query,
                          use = writes ? KeyUse::kWrite : KeyUse::kRead] {
    return ForbiddenRanges(accounts_->state(), AccountOf(*query), use);
  };
  std::optional<std::vector<int64_t>> leases;
  if (!needs.reads_all_leases)
    leases = writes ? needs.written_leases : needs.read_leases;
  const std::vector<kv::KeyRange> asked = forbidden();
  keys_->LeasesHaveKeyIn(
      std::move(leases), asked,
      [this, query, forbidden, asked](const absl::StatusOr<bool>& found) {
        if (!found.ok()) return query->done(found.status());
        // The password or the permissions may have changed in the meantime.
        if (forbidden() != asked) return Authorize(query);
        query->done(*found ? MakeError(Error::kPermissionDenied)
                           : CheckCaller(*query));
      });
}

}  // namespace jaco::server
