// Encodes nodes for Nomad's API.

#ifndef JACO_JOBS_HTTP_HOST_JSON_H_
#define JACO_JOBS_HTTP_HOST_JSON_H_

#include <string>
#include <vector>

#include "jaco/jobs/service/jobs.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/api.h"

namespace jaco::net {

// Lists the node's static volumes together with `volumes`.
std::string EncodeHost(const jobs::Host& host,
                       const std::vector<const jobs::Volume*>& volumes = {});

std::string EncodeDrainPlan(const std::vector<std::string>& warnings);

// Selects the optional members of an entry in the node list.
struct HostParts {
  bool resources = false;
  bool os = false;
};
// Includes the totals of the node's allocations unless `allocated` is null.
std::string EncodeHostStub(const jobs::Host& host, HostParts parts,
                           const jobs::Usage* allocated = nullptr);

// Encodes the response to any change of a node.
std::string EncodeHostOutcome(const jobs::Outcome& outcome);

}  // namespace jaco::net

#endif  // JACO_JOBS_HTTP_HOST_JSON_H_
