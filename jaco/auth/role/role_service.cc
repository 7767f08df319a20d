#include "jaco/auth/role/role_service.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/auth/user/bcrypt.h"
#include "jaco/fsm/feature.h"
#include "jaco/fsm/resource.h"

namespace jaco::server {

void RoleService::Read(Done done) { node_->Read(std::move(done)); }

void RoleService::Change(const std::string& identity,
                         fsm::KeyAccessChange change, Done done) {
  fsm::Command command;
  const bool uses_bcrypt =
      (change.has_add_user() && fsm::UsesBcrypt(change.add_user())) ||
      (change.has_set_password() && fsm::UsesBcrypt(change.set_password()));
  command.set_needs_level(static_cast<uint32_t>(
      uses_bcrypt ? fsm::Feature::kEtcdPasswords : fsm::Feature::kKeys));
  const Caller caller{.identity =
                          identity.empty() ? std::string(kNobody) : identity};
  node_->Propose(
      caller, CommandWith(std::move(command), fsm::RoleState::kCommand, change),
      [done = std::move(done)](const absl::StatusOr<std::string>& result,
                               raft::LogIndex) mutable {
        done(result.status());
      });
}

}  // namespace jaco::server
