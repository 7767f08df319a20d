// Predicts the results of authentication and authorization.

#ifndef JACO_SIM_CLUSTER_KV_MODEL_ACCESS_RULES_H_
#define JACO_SIM_CLUSTER_KV_MODEL_ACCESS_RULES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/types/span.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/auth.pb.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/sim/cluster/kv/model/accounts.h"
#include "jaco/sim/cluster/kv/model/call_record.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/messages.h"

namespace jaco::sim::key_api {

class AccessRules {
 public:
  // A call that overlaps a change can have several correct results.
  struct Verdict {
    bool may_pass = false;
    std::set<Error> errors;
  };

  AccessRules(const EtcdModel& model, Duration token_ttl)
      : model_(model), token_ttl_(token_ttl) {}

  // `call` must have ended. `entry` is the index of its write, if known,
  // because a write must not be authorized by its own effect.
  Verdict Authorize(const CallRecord& call, uint64_t entry = UINT64_MAX) const;
  // Returns true if `user` may make `request`, apart from the keys of leases.
  static bool Permits(const Accounts& accounts, const std::string& user,
                      const Message& request);

  // These check the entry that the model has just applied, at time `now`.
  // `calls` have the entry's signature. They return a call that must not have
  // caused the entry, or nullptr. This also covers calls that never get a
  // response.
  CallPtr FindForbiddenWrite(const kv::Command& command,
                             absl::Span<const CallPtr> calls,
                             Instant now) const;
  CallPtr FindLockout(absl::Span<const CallPtr> calls) const;

  // The log has only password hashes. Until a response ties an entry to its
  // request, the entry may hold any password that was ever sent for the user.
  void OnInvoke(const CallPtr& call);
  void OnApplied(const Message& request, uint64_t index);
  std::set<std::string> PasswordsOf(const std::string& user,
                                    const Accounts& accounts) const;

  bool IsLoginCorrect(const CallRecord& login) const;
  // Returns the token from a successful Authenticate call.
  Token TokenOf(const CallRecord& login) const;

 private:
  // Returns true if the token of `call` has certainly expired.
  bool HasExpired(const CallRecord& call) const;
  // Returns true if the leader may have rejected all attempts of `call`.
  bool MayExhaustRetries(const CallRecord& call) const;
  // Adds the effect of the keys that are attached to `lease`.
  void AuthorizeLease(const CallRecord& call, Window window, int64_t lease,
                      authpb::Permission::Type use, Verdict& verdict) const;

  const EtcdModel& model_;
  const Duration token_ttl_;
  std::vector<CallPtr> contenders_;  // The Lock and Campaign calls.
  std::map<std::string, std::vector<CallPtr>> uses_;  // By token.
  bool was_enable_sent_ = false;
  std::map<std::string, std::set<std::string>> sent_;  // By user.
  std::map<uint64_t, std::string> passwords_;          // By log index.
};

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_MODEL_ACCESS_RULES_H_
