// Accounts and roles of the key store, for who serves it.

#ifndef JACO_RESOURCES_ROLE_ROLE_SERVICE_H_
#define JACO_RESOURCES_ROLE_ROLE_SERVICE_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/resources/role/role_state.pb.h"
#include "jaco/server/etcd/accounts.h"
#include "jaco/server/lifecycle/node.h"
#include "jaco/server/service.h"

namespace jaco::server {

class RoleService final : public Service, public AccountStore {
 public:
  static constexpr absl::string_view kName = "role";
  // In the audit log, callers who do not say who they are.
  static constexpr absl::string_view kNobody = "etcd";

  explicit RoleService(Node* node) : node_(node) {}

  // See AccountStore.
  const fsm::ClusterState& state() const override { return node_->state(); }
  void Read(Done done) override;
  void Change(const std::string& identity, fsm::KeyAccessChange change,
              Done done) override;

 private:
  Node* const node_;
};

}  // namespace jaco::server

#endif  // JACO_RESOURCES_ROLE_ROLE_SERVICE_H_
