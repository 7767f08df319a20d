// Generates requests for users and roles.

#ifndef JACO_SIM_CLUSTER_KV_CLIENTS_ACCOUNT_REQUESTS_H_
#define JACO_SIM_CLUSTER_KV_CLIENTS_ACCOUNT_REQUESTS_H_

#include <memory>
#include <string>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/kv/model/call_record.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/world/profile.h"

namespace jaco::sim::key_api {

MessagePtr LoginOf(const std::string& user, const std::string& password);

// Returns the next step towards a cluster with users and with auth enabled, or
// nullptr once auth is enabled.
MessagePtr DrawAccountSetup(const EtcdModel& model, const Profile& profile,
                            Prng& prng);
MessagePtr DrawAccountChange(const EtcdModel& model, const Profile& profile,
                             Prng& prng);
// Tries to return a request for which `user` lacks only a part of the
// permissions. Most random requests would be denied for several reasons at
// once.
MessagePtr DrawAlmostPermitted(const EtcdModel& model, const Profile& profile,
                               const std::string& user, Prng& prng);
// `lists_users` must be false if the cluster may have operator users.
MessagePtr DrawAccountRead(bool lists_users, Prng& prng);
// The password is often wrong.
MessagePtr DrawAccountLogin(const Profile& profile, Prng& prng);

struct UserRequest {
  std::string user;  // Empty for a call without credentials.
  MessagePtr request;
};

// Returns a request whose result depends on whether it precedes or follows
// `change`. The request is null if none was found.
UserRequest DrawAffectedRequest(const EtcdModel& model, const Profile& profile,
                                const MessagePtr& change, Prng& prng);

// A user who logs in, or else a token that is sent as it is, or neither.
struct Credentials {
  std::string user;
  std::shared_ptr<const Token> token;
};

// `issued` has all tokens of the run, oldest first.
Credentials DrawCredentials(
    const std::vector<std::shared_ptr<const Token>>& issued, Prng& prng);

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_CLIENTS_ACCOUNT_REQUESTS_H_
