// Reads, checks and describes the parameters with which a client asks for more
// than Nomad's exec: a user, variables, a copy of files or forwarded ports.

#ifndef JACO_JOBS_HTTP_EXEC_PARAMETERS_H_
#define JACO_JOBS_HTTP_EXEC_PARAMETERS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/auth/session/access_audit.h"
#include "jaco/jobs/exec/exec_spec.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/net/api/query.h"
#include "jaco/server/api.h"

namespace jaco::jobs::http {

struct ExecParameters {
  ExecSpec spec;                   // Without its ports.
  std::vector<std::string> ports;  // Numbers or labels.
  bool is_plain = true;            // True if Nomad could do the same.
};

// Fails with validation_failed.
absl::StatusOr<ExecParameters> ReadExecParameters(const net::Query& query);

// Returns OK if a caller who may run commands in the task may also use `spec`.
absl::Status AuthorizeExecSpec(const server::Caller& caller,
                               const std::string& job_key, const Task& task,
                               const ExecSpec& spec);

// Fails with not_found for a label that the allocation does not have.
absl::StatusOr<std::vector<ForwardedPort>> ResolveForwardedPorts(
    const std::vector<std::string>& names, const Allocation& allocation,
    const HostFacts& facts);

// Returns what the audit log records. That omits the values of variables.
server::AccessAudit::Details AuditDetailsOf(const ExecParameters& parameters);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_EXEC_PARAMETERS_H_
