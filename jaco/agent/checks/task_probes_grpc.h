#ifndef JACO_AGENT_CHECKS_TASK_PROBES_GRPC_H_
#define JACO_AGENT_CHECKS_TASK_PROBES_GRPC_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/agent/env/processes.h"
#include "jaco/net/grpc/grpc_client_session.h"

namespace jaco::agent {

// One call of the standard gRPC health service, without any I/O.
class GrpcHealthCall {
 public:
  explicit GrpcHealthCall(const Probe& probe);

  // Takes bytes from the server. Returns the result once it is known.
  std::optional<ProbeResult> Feed(absl::string_view bytes);
  // Returns the bytes to send after a call of `Feed`. The first call, with no
  // bytes, produces the request.
  std::string TakeOutput();

 private:
  net::GrpcClientSession session_;
  size_t received_bytes_ = 0;
  std::string response_;
  std::string output_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_CHECKS_TASK_PROBES_GRPC_H_
