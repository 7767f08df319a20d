// Describes a run of your own servers: how to start them, what clients do, and
// which invariants must hold.

#ifndef JACO_SIM_PROCESS_TRIAL_H_
#define JACO_SIM_PROCESS_TRIAL_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "jaco/sim/custom_options.h"
#include "jaco/sim/process/process.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/trace.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

class ProcessWorld;

// One attempt by a client to perform an operation on one server.
struct Call {
  // Identifies the operation. It is the same in every attempt.
  uint64_t operation = 0;
  std::string what;  // The operation's name in its `ClientKind`.
  uint32_t client = 0;
  // The seed for the operation's random choices. It is the same in every
  // attempt.
  uint64_t draw = 0;
  int attempt = 1;
};

// An operator's request to add a server to the cluster or to remove it.
struct MembershipRequest {
  NodeNumber node = 1;
  bool add = true;
};

// The state of one run. It is destroyed after all processes and before the
// world.
class Trial {
 public:
  // Responds to a call. Pass true if the operation is complete, or false to
  // make the client retry, usually on another server. The client also retries
  // after SwarmOptions::client_timeout or when the server goes down. Returns
  // true if the client was still waiting; a client ignores the response to an
  // attempt that it has abandoned.
  using Done = absl::AnyInvocable<bool(bool over)>;

  virtual ~Trial() = default;

  // Starts a server, as the main() of the real program would.
  virtual std::unique_ptr<Process> Start(const ProcessContext& context) = 0;

  // Handles a client call to `server`, which `Start` created. `done` may be
  // called immediately, later or never.
  virtual void Handle(const Call& call, Process& server, Done done) = 0;

  // Called when a client stops waiting for the response to a call.
  virtual void OnAbandoned(const Call& /*call*/) {}

  // Passes a request to the leader, or to any server if there is no leader.
  // Requests are random, so the server must ignore those that make no sense,
  // such as removing the last member. Needs Plan::membership.
  virtual void ChangeMembership(const MembershipRequest& /*request*/,
                                Process& /*server*/) {}

  // Returns an operation that the first client must finish after the faults,
  // such as a read that would reveal a lost write. Only `what` and `draw` are
  // used. Called repeatedly until it returns nullopt.
  virtual std::optional<Operation> NextFinalOperation() { return std::nullopt; }

  // Checks invariants after each event of a server. Report violations to
  // ProcessWorld::findings().
  virtual void Check(NodeNumber /*node*/, Process& /*server*/) {}

  // Returns true if the system has recovered. Called once the faults have
  // stopped, all servers are up and every client has its response. It must
  // return true within SwarmOptions::liveness_time.
  virtual bool IsSettled() { return true; }

  // Runs final checks once, at the end of a run that had no violation.
  virtual void CheckFinal() {}
};

// Everything that the simulator needs to know about your servers.
struct Plan {
  std::string name;  // For example "bank accounts".
  // Returns the kinds of clients and their operations. Only append to the list,
  // so that existing seeds keep their meaning.
  std::function<std::vector<ClientKind>(const SwarmOptions&)> trades;
  // Creates the `Trial` for a run. The world outlives the trial.
  std::function<std::unique_ptr<Trial>(ProcessWorld&)> begin;
  // Adjusts the options generated for a seed. May be null.
  std::function<void(SwarmOptions&)> adjust;
  // Returns a human-readable description of a frame. May be null.
  Trace::FrameText frame_text = nullptr;
  // Your own options. Their values are in SwarmOptions::custom.
  std::vector<CustomOption> options = {};
  // Enables spare servers and the fault "reconfigure".
  bool membership = false;
  // Enables the faults that corrupt files; see ProcessWorld::Corrupt.
  bool corruption = false;
  // Makes clients also switch servers between operations, not only to retry.
  bool roaming_clients = false;
  // The number of further nodes, after the servers, that Trial::Start starts.
  int client_nodes = 0;
  // Makes every second client share the network faults of a server.
  bool client_link_faults = false;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_PROCESS_TRIAL_H_
