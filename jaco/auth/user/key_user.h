#ifndef JACO_AUTH_USER_KEY_USER_H_
#define JACO_AUTH_USER_KEY_USER_H_

#include <string>

#include "jaco/auth/user/password_hasher.h"
#include "jaco/env/entropy.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/server/api.h"

namespace jaco::server {

// Like PasswordHasher::MakeUser, but for a user of the key store. Uses bcrypt
// if the cluster and the password allow it, so that the password survives a
// move to etcd. If `password` is empty, no password matches.
void MakeKeyUser(const fsm::ClusterState& state, PasswordHasher& hasher,
                 const std::string& name, std::string password,
                 env::Entropy& entropy, Reply<fsm::User> reply);

}  // namespace jaco::server

#endif  // JACO_AUTH_USER_KEY_USER_H_
