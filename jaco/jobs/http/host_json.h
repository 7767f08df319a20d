// Encodes nodes for Nomad's API.

#ifndef JACO_JOBS_HTTP_HOST_JSON_H_
#define JACO_JOBS_HTTP_HOST_JSON_H_

#include <string>
#include <vector>

#include "jaco/jobs/service/jobs.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/api.h"

namespace jaco::jobs::http {

// Lists the node's static volumes together with `volumes`.
std::string EncodeHost(const Host& host,
                       const std::vector<const Volume*>& volumes = {});

// Selects the optional members of an entry in the node list.
struct HostParts {
  bool resources = false;
  bool os = false;
};
// Includes the totals of the node's allocations unless `allocated` is null.
std::string EncodeHostStub(const Host& host, HostParts parts,
                           const Usage* allocated = nullptr);

// Encodes the response to any change of a node.
std::string EncodeHostOutcome(const Outcome& outcome);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_HOST_JSON_H_
