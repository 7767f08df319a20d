// Turns client operations into requests, and matches responses with them.

#ifndef JACO_CMD_SIM_EXEC_EXEC_CLIENTS_H_
#define JACO_CMD_SIM_EXEC_EXEC_CLIENTS_H_

#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/cmd/sim/exec/exec_workload.h"
#include "jaco/cmd/sim/exec/node_line.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/process/process_world.h"
#include "jaco/sim/process/trial.h"

namespace jaco::sim {

class ExecClients {
 public:
  // Returns the operations of the declared workloads, such as "kv-read".
  static std::vector<ClientKind::Share> OperationsOf(
      const NodeDescription& description);

  ExecClients(ProcessWorld& world, const NodeDescription& description);

  // Starts an attempt and returns the body of its request.
  boost::json::object Invoke(const Call& call, NodeNumber server,
                             Trial::Done done);
  // Handles a response, and ignores it if it is late or repeated. Returns
  // kInvalidArgument if it does not fit its request.
  absl::Status OnReply(NodeNumber server, const ReplyLine& reply);
  void OnAbandoned(const Call& call);

  // See Trial.
  std::optional<Operation> NextFinalOperation();
  void CheckFinal();

 private:
  struct Pending {
    ExecRequest request;
    std::string success_type;
    NodeNumber server = kWorld;
    Trial::Done done;
  };

  ExecWorkload& WorkloadOf(const Call& call);
  ExecWorkload::Completion Complete(const ExecRequest& request,
                                    const ReplyLine& reply);

  ProcessWorld& world_;
  std::map<std::string, std::unique_ptr<ExecWorkload>> workloads_;
  std::map<uint64_t, Pending> pending_;  // By Call::client.
  std::vector<uint64_t> senders_;        // Call::client, by request ID minus 1.
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_EXEC_EXEC_CLIENTS_H_
