#ifndef JACO_JOBS_HTTP_CONSUL_CONSUL_WARNING_H_
#define JACO_JOBS_HTTP_CONSUL_CONSUL_WARNING_H_

#include <optional>
#include <string>

#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs::http {

// Returns a warning if a task seems to call a Consul agent and no node serves
// the catalog.
std::optional<std::string> ConsulWarning(const JobTables& tables,
                                         const Job& job);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_CONSUL_CONSUL_WARNING_H_
