#ifndef JACO_RESOURCES_VARIABLE_VARIABLE_SERVICE_H_
#define JACO_RESOURCES_VARIABLE_VARIABLE_SERVICE_H_

#include <cstdint>
#include <string>

#include "jaco/resources/variable/variable_service_upkeep.h"
#include "jaco/resources/variable/variable_service_vault.h"
#include "jaco/resources/variable/variables.h"
#include "jaco/server/election_hold.h"
#include "jaco/server/lifecycle/node.h"
#include "jaco/server/row_waiters.h"

namespace jaco::server {

class VariableService final : public Variables {
 public:
  explicit VariableService(Node* node);

  const fsm::VariableState& state() const override {
    return node_->state().Get<fsm::VariableState>();
  }
  absl::StatusOr<Items> Open(const fsm::Variable& variable) const override {
    return vault_.Open(variable);
  }
  void Await(std::string path, bool is_prefix, const Wait& wait,
             Reply<uint64_t> reply) override;
  void Change(const Caller& caller, VariableWish wish,
              Reply<VariableChange> reply) override;
  void Rotate(const Caller& caller, Reply<fsm::VariableKey> reply) override;
  void EndWaits() override;
  void Collect(Metrics* metrics) override;

 private:
  struct Attempt {
    Caller caller;
    VariableWish wish;
    Reply<VariableChange> reply;
    int tries = 0;
  };

  uint64_t IndexOf(const RowTopic& topic) const;
  void Try(Attempt attempt);
  void TryAfterRead(Attempt attempt);
  void AddFirstKey(Attempt attempt);
  absl::StatusOr<fsm::VariableCommand> CommandOf(
      const VariableWish& wish) const;
  void Propose(const Caller& caller, const fsm::VariableCommand& command,
               Reply<VariableChange> reply);

  Node* const node_;
  const Vault vault_;
  Upkeep upkeep_;
  RowWaiters waiters_;
  ElectionHold hold_;
};

}  // namespace jaco::server

#endif  // JACO_RESOURCES_VARIABLE_VARIABLE_SERVICE_H_
