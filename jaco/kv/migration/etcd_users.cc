#include "jaco/kv/migration/etcd_users.h"

#include "jaco/auth/user/bcrypt.h"
#include "jaco/kv/proto/auth.pb.h"

namespace jaco::kv {

fsm::KeyAccessSet KeyAccessOf(const EtcdAuth& auth) {
  fsm::KeyAccessSet set;
  set.set_enabled(auth.enabled);
  for (const auto& [name, user] : auth.users) {
    fsm::KeyUser& row = *set.add_users();
    *row.mutable_user() = fsm::BcryptUser(
        name, user.options().no_password() ? "" : user.password());
    *row.mutable_roles() = user.roles();
  }
  for (const auto& [name, role] : auth.roles) {
    fsm::KeyRole& row = *set.add_roles();
    row.set_name(name);
    for (const authpb::Permission& granted : role.permissions()) {
      fsm::KeyPermission& permission = *row.add_permissions();
      permission.set_access(
          static_cast<fsm::KeyPermission::Access>(granted.permtype()));
      permission.set_key(granted.key());
      permission.set_range_end(granted.range_end());
    }
  }
  return set;
}

EtcdAuth EtcdAuthOf(const fsm::RoleState& state) {
  EtcdAuth auth{.enabled = state.enabled(), .revision = state.revision() + 1};
  for (const auto& [name, row] : state.users()) {
    EtcdUser& user = auth.users[name];
    user.set_name(name);
    user.set_password(fsm::UsesBcrypt(row.user()) ? row.user().stored_key()
                                                  : "*");
    user.mutable_options()->set_no_password(user.password().empty());
    *user.mutable_roles() = row.roles();
  }
  for (const auto& [name, row] : state.roles()) {
    EtcdRole& role = auth.roles[name];
    role.set_name(name);
    for (const fsm::KeyPermission& granted : row.permissions()) {
      authpb::Permission& permission = *role.add_permissions();
      permission.set_permtype(
          static_cast<authpb::Permission::Type>(granted.access()));
      permission.set_key(granted.key());
      permission.set_range_end(granted.range_end());
    }
  }
  return auth;
}

}  // namespace jaco::kv
