#ifndef JACO_VARIABLES_VARIABLE_SERVICE_H_
#define JACO_VARIABLES_VARIABLE_SERVICE_H_

#include <cstdint>
#include <string>

#include "jaco/server/no_leader_retry.h"
#include "jaco/server/node_handle.h"
#include "jaco/server/row_waiters.h"
#include "jaco/variables/variable_cipher.h"
#include "jaco/variables/variable_service_upkeep.h"
#include "jaco/variables/variables.h"

namespace jaco::server {

class VariableService final : public Variables {
 public:
  // Returns true if the namespace exists.
  using NamespaceLookup = bool (*)(const fsm::ClusterState& state,
                                   absl::string_view name);

  VariableService(NodeHandle* node, NamespaceLookup has_namespace);

  const fsm::VariableState& state() const override {
    return node_->state().Get<fsm::VariableState>();
  }
  absl::StatusOr<Items> Open(const fsm::Variable& variable) const override {
    return cipher_.Open(variable);
  }
  void Await(std::string path, bool is_prefix, const Wait& wait,
             Reply<uint64_t> reply) override;
  void Change(const Caller& caller, VariableRequest request,
              Reply<VariableChange> reply) override;
  void Rotate(const Caller& caller, Reply<fsm::VariableKey> reply) override;
  absl::StatusOr<IdentityKeys> OpenIdentityKeys() const override {
    return cipher_.OpenIdentityKeys();
  }
  void SetIssuer(const Caller& caller, std::string issuer,
                 Reply<VariableChange> reply) override;
  void EndWaits() override;
  void Collect(Metrics* metrics) override;

 private:
  struct Attempt {
    Caller caller;
    VariableRequest request;
    Reply<VariableChange> reply;
    int tries = 0;
  };

  uint64_t IndexOf(const RowTopic& topic) const;
  void Try(Attempt attempt);
  void TryAfterRead(Attempt attempt);
  void AddFirstKey(Attempt attempt);
  absl::StatusOr<fsm::VariableCommand> CommandOf(
      const VariableRequest& request) const;
  void Propose(const Caller& caller, const fsm::VariableCommand& command,
               Reply<VariableChange> reply);

  NodeHandle* const node_;
  const NamespaceLookup has_namespace_;
  const VariableCipher cipher_;
  VariableMaintenance upkeep_;
  RowWaiters waiters_;
  NoLeaderRetry hold_;
};

}  // namespace jaco::server

#endif  // JACO_VARIABLES_VARIABLE_SERVICE_H_
