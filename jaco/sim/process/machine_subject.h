// Simulated clusters that replicate your own state machine.

#ifndef JACO_SIM_PROCESS_MACHINE_SUBJECT_H_
#define JACO_SIM_PROCESS_MACHINE_SUBJECT_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "jaco/fsm/state_machine.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/process/trial.h"
#include "jaco/sim/subject.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

// Defines, for one run, what clients ask of the state machine and which
// invariants must hold. The simulator itself checks that servers that have
// applied the same commands have equal digests.
class MachineTrial {
 public:
  virtual ~MachineTrial() = default;

  // Returns a state machine in its initial state. Called on each server start.
  virtual std::unique_ptr<fsm::StateMachine> MakeMachine() = 0;

  // Returns the command that a client proposes for its operation, or nullopt
  // for a read. Called at the start of each attempt. An earlier attempt may
  // already have taken effect, or may still do so.
  virtual std::optional<std::string> CommandOf(const Call& call) = 0;

  // Called when a client receives the result of its command. Report incorrect
  // results to `findings`.
  virtual void OnReply(const Call& /*call*/, const fsm::ApplyResult& /*result*/,
                       Findings& /*findings*/) {}
  // Called for a linearizable read. `machine` has applied every command whose
  // result any client received before the call.
  virtual void OnRead(const Call& /*call*/,
                      const fsm::StateMachine& /*machine*/,
                      Findings& /*findings*/) {}
  // Checks invariants. Called for each state of each server.
  virtual void Check(const fsm::StateMachine& /*machine*/,
                     Findings& /*findings*/) {}
  // Called at the end of the run, when every client has its response and all
  // servers have the same state.
  virtual void CheckFinal(const fsm::StateMachine& /*machine*/,
                          Findings& /*findings*/) {}
};

// Returns a subject that simulates your state machine. `name` describes it, for
// example "bank accounts". `operations` lists the client operations with their
// weights. `begin` creates the MachineTrial for each run.
std::unique_ptr<Subject> SimulateMachine(
    std::string name, std::vector<ClientKind::Share> operations,
    std::function<std::unique_ptr<MachineTrial>()> begin);

}  // namespace jaco::sim

#endif  // JACO_SIM_PROCESS_MACHINE_SUBJECT_H_
