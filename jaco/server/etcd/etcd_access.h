// Judges requests by the accounts and roles in the replicated state.

#ifndef JACO_SERVER_ETCD_ETCD_ACCESS_H_
#define JACO_SERVER_ETCD_ETCD_ACCESS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "google/protobuf/message.h"
#include "jaco/env/clock.h"
#include "jaco/server/etcd/access.h"
#include "jaco/server/etcd/account.h"
#include "jaco/server/etcd/accounts.h"
#include "jaco/server/etcd/request_needs.h"
#include "jaco/server/keys/keys.h"

namespace jaco::server {

class EtcdAccess final : public Access {
 public:
  // All outlive it and the calls that it judges. With `always` it judges while
  // auth is not enabled, too.
  EtcdAccess(AccountStore* accounts, Keys* keys, const env::Clock* clock,
             bool always = false)
      : accounts_(accounts), keys_(keys), clock_(clock), always_(always) {}

  // A server that has not heard yet that auth was enabled goes on without.
  bool IsOpenToAll() const override;
  void Check(const CallMetadata& caller,
             const google::protobuf::Message& request, Done done) override;
  uint64_t judged_at() const override;

  // The user's name. kInvalidAuthToken; kUserNameEmpty for who does not say it.
  absl::StatusOr<std::string> Identify(const CallMetadata& caller) const;

 private:
  struct Question;

  Account AccountOf(const Question& question) const;
  void Judge(const std::shared_ptr<Question>& question);
  absl::Status JudgeRights(const Account& account,
                           const RequestNeeds& needs) const;
  // The keys of leases are asked for, one lease after the other.
  void JudgeLeases(const std::shared_ptr<Question>& question, size_t next);

  AccountStore* const accounts_;
  Keys* const keys_;
  const env::Clock* const clock_;
  const bool always_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_ETCD_ETCD_ACCESS_H_
