// A server that replicates a user-supplied state machine. It uses the same
// consensus, log, snapshot and recovery code as jacod.

#ifndef JACO_SIM_PROCESS_MACHINE_SERVER_H_
#define JACO_SIM_PROCESS_MACHINE_SERVER_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "jaco/fsm/state_machine.h"
#include "jaco/server/node/data_dir.h"
#include "jaco/server/replica/replica.h"
#include "jaco/sim/process/process.h"

namespace jaco::sim {

class MachineServer final : public Process {
 public:
  // `machine` must be in its initial state.
  MachineServer(const ProcessContext& context,
                std::unique_ptr<fsm::StateMachine> machine);

  // See server::Replica. Both fail with no_leader while the server is starting.
  void Propose(std::string command, server::ProposeDone done);
  void Read(server::Replica::ReadDone done);

  const fsm::StateMachine& machine() const { return *machine_; }
  // Returns the Raft node, or nullptr while the server is starting.
  const raft::Raft* raft() const {
    return replica_ == nullptr ? nullptr : &replica_->raft();
  }
  Standing standing() const override;

 private:
  absl::Status Resume(server::DataDir dir);

  const ProcessContext& context_;
  const std::unique_ptr<fsm::StateMachine> machine_;
  std::unique_ptr<server::Replica> replica_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_PROCESS_MACHINE_SERVER_H_
