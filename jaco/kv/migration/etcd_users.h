// Converts users and roles between etcd's records and jaco's.

#ifndef JACO_KV_MIGRATION_ETCD_USERS_H_
#define JACO_KV_MIGRATION_ETCD_USERS_H_

#include "jaco/auth/role/role_state.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/kv/etcd_snapshot/snapshot_schema.h"

namespace jaco::kv {

// The users in the result still need a `server_key`.
fsm::KeyAccessSet KeyAccessOf(const EtcdAuth& auth);

// etcd cannot verify an Argon2id hash, so a user who has one gets a hash that
// no password matches.
EtcdAuth EtcdAuthOf(const fsm::RoleState& state);

}  // namespace jaco::kv

#endif  // JACO_KV_MIGRATION_ETCD_USERS_H_
