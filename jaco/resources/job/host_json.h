// Hosts as Nomad's API shows its nodes.

#ifndef JACO_RESOURCES_JOB_HOST_JSON_H_
#define JACO_RESOURCES_JOB_HOST_JSON_H_

#include <string>

#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/api.h"
#include "jaco/server/jobs/jobs.h"

namespace jaco::net {

std::string EncodeHost(const jobs::Host& host);

// An element of the list of nodes, and its optional members.
struct HostParts {
  bool resources = false;
  bool os = false;
};
std::string EncodeHostStub(const jobs::Host& host, HostParts parts);

// Redis Enterprise's list of members. A member that has an agent gets the stub
// of its host before its own members.
std::string EncodeMembersWithHosts(const server::StatusResponse& status,
                                   const jobs::JobTables& tables);

// The answer to any change of a host.
std::string EncodeHostOutcome(const jobs::Outcome& outcome);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_JOB_HOST_JSON_H_
