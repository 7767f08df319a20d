// Authorizes requests against the users and roles in the replicated state.

#ifndef JACO_KV_ETCD_ETCD_ACCESS_H_
#define JACO_KV_ETCD_ETCD_ACCESS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "google/protobuf/message.h"
#include "jaco/auth/role/accounts.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/kv/etcd/access.h"
#include "jaco/kv/etcd/account.h"
#include "jaco/kv/etcd/required_permissions.h"
#include "jaco/kv/etcd/token_extensions.h"
#include "jaco/kv/service/kv_service.h"

namespace jaco::server {

class EtcdAccess final : public Access {
 public:
  // The arguments must outlive this object and the calls that it authorizes. If
  // `always` is set, requests are checked even while auth is disabled.
  EtcdAccess(AccountStore* accounts, KvService* keys, const env::Clock* clock,
             bool always = false)
      : accounts_(accounts), keys_(keys), clock_(clock), always_(always) {}

  // Refuses writes below `prefix` while `applies` returns true. The prefix must
  // end with a slash.
  void Reserve(std::string prefix, std::function<bool()> applies) {
    reserved_ = std::move(prefix);
    is_reserved_ = std::move(applies);
  }

  // Lets anybody renew leases while `applies` returns true, as 0.3.0 does.
  void ExemptRenewals(std::function<bool()> applies) {
    are_renewals_exempt_ = std::move(applies);
  }

  // Extends tokens in use by `lifetime`, while renewals depend on them.
  void ExtendTokens(Duration lifetime) {
    extensions_.emplace(absl::Nanoseconds(lifetime.nanoseconds()));
  }

  bool ChecksRenewals() const override;
  bool UseToken(const CallMetadata& caller) override;
  uint64_t revision() const override;
  absl::Status CheckReserved(
      const google::protobuf::Message& request) const override;
  // Describes this server's state, which may lag behind the cluster's.
  bool IsOpenToAll() const override;
  void Check(const CallMetadata& caller,
             const google::protobuf::Message& request, Done done) override;
  uint64_t authorized_at() const override;

 private:
  struct PendingRequest;

  // Returns the caller's user name. Fails with kInvalidAuthToken for a bad
  // token and with kUserNameEmpty for an unauthenticated client.
  absl::StatusOr<std::string> Identify(const CallMetadata& caller);
  Account AccountOf(const PendingRequest& query) const;
  // Checks the caller's credentials and permissions, apart from leases.
  absl::Status CheckCaller(PendingRequest& query);
  void Authorize(const std::shared_ptr<PendingRequest>& query);
  absl::Status CheckPermissions(const Account& account,
                                const RequiredPermissions& needs) const;
  // Checks the keys that are attached to the leases of the request.
  void AuthorizeLeases(const std::shared_ptr<PendingRequest>& query);

  AccountStore* const accounts_;
  KvService* const keys_;
  const env::Clock* const clock_;
  const bool always_;
  std::string reserved_;
  std::function<bool()> is_reserved_;
  std::function<bool()> are_renewals_exempt_;
  std::optional<TokenExtensions> extensions_;
};

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_ETCD_ACCESS_H_
