// The reference model of etcd's users and roles.

#ifndef JACO_SIM_CLUSTER_KV_MODEL_ACCOUNTS_H_
#define JACO_SIM_CLUSTER_KV_MODEL_ACCOUNTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "jaco/auth/role/role_state.pb.h"
#include "jaco/kv/proto/auth.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/sim/cluster/kv/model/messages.h"

namespace jaco::sim::key_api {

// The name of both the user and the role that may do everything.
inline constexpr char kRoot[] = "root";

struct Accounts {
  struct User {
    uint64_t password = 0;  // The log index at which the password was set.
    std::set<std::string> roles;
  };
  using Role = std::map<Span, authpb::Permission::Type>;

  bool enabled = false;
  uint64_t revision = 1;
  std::map<std::string, User> users;
  std::map<std::string, Role> roles;

  // Returns 0 if the user does not exist.
  uint64_t PasswordOf(const std::string& user) const;
  bool HasRole(const std::string& user, const std::string& role) const;
  // `use` is READ or WRITE.
  bool Permits(const std::string& user, authpb::Permission::Type use,
               const Span& span) const;

  // Returns the error for a client that asks for `change`, if any.
  std::optional<Error> Refusal(const fsm::KeyAccessChange& change) const;
  // Applies the change at `index` of the log. Returns false if it has no
  // effect, because a concurrent change has made it impossible.
  bool Apply(const fsm::KeyAccessChange& change, uint64_t index);
};

// Returns the change that `request` asks for, without password hashes, or
// nullopt for other kinds of request.
std::optional<fsm::KeyAccessChange> AccountChangeOf(const Message& request);

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_MODEL_ACCOUNTS_H_
