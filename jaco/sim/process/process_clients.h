// The clients of simulated processes. Each client runs one operation at a time
// and retries until it gets a response.

#ifndef JACO_SIM_PROCESS_PROCESS_CLIENTS_H_
#define JACO_SIM_PROCESS_PROCESS_CLIENTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/process/process_world.h"
#include "jaco/sim/process/trial.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

class ProcessClients {
 public:
  // The clients perform `operations`. `world` must outlive this object.
  ProcessClients(ProcessWorld& world, const std::vector<ClientKind>& trades,
                 const std::vector<Operation>& operations, bool roaming = false,
                 bool link_faults = false);
  ~ProcessClients();
  ProcessClients(const ProcessClients&) = delete;
  ProcessClients& operator=(const ProcessClients&) = delete;

  // Lets clients finish their current operations and start no new ones.
  void Finish() { finishing_ = true; }
  bool Idle() const;
  // Makes the first client perform one more operation.
  void DoOneMore();
  void Perform(const Operation& operation) {
    Begin(0, operation.what, operation.draw);
  }

  uint64_t calls() const { return calls_; }
  // Returns the number of operations that got a response.
  uint64_t completed() const { return completed_; }
  // Describes the operations still in progress, for error messages.
  std::string Unfinished() const;

 private:
  struct Client {
    size_t client_kind = 0;
    uint32_t number = 0;  // Index among the clients of its kind.
    Prng prng{0};         // Reseeded for each operation.
    NodeNumber server = 1;
    bool busy = false;
    bool delivered = false;  // The current attempt has reached its server.
    Call call;
    uint64_t attempt = 0;  // Unique number of the current attempt, or 0.
    EventId timeout = 0;
  };

  void Rest(size_t index);
  void Begin(size_t index, const std::string& what, uint64_t draw);
  void Attempt(size_t index);
  // Returns true if a message between the client and its server is lost.
  bool IsLost(Client& client, bool is_response);
  void Arrive(size_t index, uint64_t attempt);
  // Returns true if the client was still waiting for this attempt.
  bool OnAnswer(size_t index, uint64_t attempt, bool over);
  void Abandon(size_t index);
  void Retry(size_t index);
  void OnDown(NodeNumber server);

  ProcessWorld& world_;
  const EventOwner owner_;
  const std::vector<ClientKind> client_kinds_;
  const bool roaming_;                   // See Plan::roaming_clients.
  const bool link_faults_;               // See Plan::client_link_faults.
  std::vector<OperationQueue> agendas_;  // One for each kind of client.
  std::vector<Client> clients_;
  uint64_t operations_ = 0;
  uint64_t calls_ = 0;
  uint64_t completed_ = 0;
  bool finishing_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_PROCESS_PROCESS_CLIENTS_H_
