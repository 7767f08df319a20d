// The interface of a workload for `--exec`: its requests and its checker.

#ifndef JACO_CMD_SIM_EXEC_EXEC_WORKLOAD_H_
#define JACO_CMD_SIM_EXEC_EXEC_WORKLOAD_H_

#include <boost/json.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "jaco/base/time.h"
#include "jaco/cmd/sim/exec/node_line.h"
#include "jaco/sim/process/trial.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

// One attempt of a client. A retry is a new request with a new value to write,
// so servers need not detect duplicates.
struct ExecRequest {
  int64_t id = 0;  // The msg_id, which is unique in the run.
  Call call;
  std::string track;
  Instant sent;
};

class ExecWorkload {
 public:
  struct Invocation {
    boost::json::object body;
    std::string text;  // For the trace.
  };
  struct Completion {
    std::string text;
    bool retry = false;
  };

  virtual ~ExecWorkload() = default;

  virtual Invocation Invoke(const ExecRequest& request) = 0;
  // Checks a response. Returns nullopt for an error that is not a result of the
  // operation, such as a timeout.
  virtual std::optional<Completion> Complete(const ExecRequest& request,
                                             const ReplyLine& reply,
                                             Instant now) = 0;
  // Records that the server has promised never to execute the request.
  virtual void Reject(const ExecRequest& request, Instant now) = 0;

  // See Trial.
  virtual std::optional<Operation> NextFinalOperation() = 0;
  virtual void CheckFinal() {}
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_EXEC_EXEC_WORKLOAD_H_
