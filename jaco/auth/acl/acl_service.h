#ifndef JACO_AUTH_ACL_ACL_SERVICE_H_
#define JACO_AUTH_ACL_ACL_SERVICE_H_

#include <array>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/auth/acl/acl.h"
#include "jaco/server/node_handle.h"
#include "jaco/server/row_waiters.h"

namespace jaco::server {

class AclService final : public Acl {
 public:
  explicit AclService(NodeHandle* node);

  const fsm::TokenState& tokens() const override {
    return node_->state().Get<fsm::TokenState>();
  }
  const fsm::AclState& policies() const override {
    return node_->state().Get<fsm::AclState>();
  }
  void Await(Topic topic, const Wait& wait, Reply<uint64_t> reply) override;
  void Bootstrap(const Caller& caller, std::string secret,
                 Reply<SavedToken> reply) override;
  void SaveToken(const Caller& caller, TokenRequest request,
                 Reply<SavedToken> reply) override;
  void DeleteToken(const Caller& caller, std::string accessor,
                   Reply<uint64_t> reply) override;
  void ChangePolicy(const Caller& caller, const fsm::PolicyChange& change,
                    Reply<uint64_t> reply) override;
  void SaveRole(const Caller& caller, fsm::AclRole role,
                std::optional<uint64_t> expected_index,
                Reply<fsm::AclRole> reply) override;
  void EndWaits() override;

 private:
  // The blocking queries on one table. Any change of the table wakes all of
  // them.
  struct Watched {
    Watched(NodeHandle* node, absl::string_view table);

    uint64_t changed = 0;  // index of the last change; 0 if none since startup
    RowWaiters waiters;
  };

  absl::StatusOr<const fsm::Token*> TokenToChange(
      const Caller& caller, const std::string& accessor) const;
  absl::StatusOr<fsm::Command> IssueOf(const Caller& caller,
                                       const TokenRequest& request,
                                       const std::string& secret) const;
  absl::StatusOr<fsm::Command> UpdateOf(const Caller& caller,
                                        const TokenRequest& request) const;
  void Save(const Caller& caller, absl::StatusOr<fsm::Command> command,
            std::string secret, Reply<SavedToken> reply);
  void Propose(const Caller& caller, fsm::Command command,
               Reply<uint64_t> reply);

  NodeHandle* const node_;
  std::array<Watched, 3> watched_;  // indexed by `Topic`
};

}  // namespace jaco::server

#endif  // JACO_AUTH_ACL_ACL_SERVICE_H_
