// Gives the etcd API access to the key store's users and roles.

#ifndef JACO_AUTH_ROLE_ROLE_SERVICE_H_
#define JACO_AUTH_ROLE_ROLE_SERVICE_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/auth/role/accounts.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/server/node_handle.h"
#include "jaco/server/service.h"

namespace jaco::server {

class RoleService final : public Service, public AccountStore {
 public:
  static constexpr absl::string_view kName = "role";
  // The identity of unauthenticated clients in the audit log.
  static constexpr absl::string_view kNobody = "etcd";

  explicit RoleService(NodeHandle* node) : node_(node) {}

  // See AccountStore.
  const fsm::ClusterState& state() const override { return node_->state(); }
  void Read(Done done) override;
  void Change(const std::string& identity, fsm::KeyAccessChange change,
              Done done) override;

 private:
  NodeHandle* const node_;
};

}  // namespace jaco::server

#endif  // JACO_AUTH_ROLE_ROLE_SERVICE_H_
