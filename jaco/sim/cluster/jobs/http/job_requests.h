// Translates operators' commands into the requests and responses of Nomad's
// API.

#ifndef JACO_SIM_CLUSTER_JOBS_HTTP_JOB_REQUESTS_H_
#define JACO_SIM_CLUSTER_JOBS_HTTP_JOB_REQUESTS_H_

#include <boost/json/value.hpp>
#include <cstdint>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/sim/cluster/world/http/api_client.h"

namespace jaco::sim {

ApiRequest JobPutRequest(std::string target, const boost::json::object& body);

// Returns the request that must put `command` into the log. For a registration,
// `job` is the job in JSON.
ApiRequest RequestForCommand(const jobs::Command& command,
                             const boost::json::value& job, Prng& prng);

// Returns the members that the response to a successful command must have.
boost::json::object PredictResponse(const jobs::Command& command,
                                    const jobs::Outcome& outcome,
                                    uint64_t index);

// Describes a member of `expected` that `actual` lacks or has with another
// value. Returns an empty string if there is none.
std::string MissingMember(const boost::json::value& expected,
                          const boost::json::value& actual);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_HTTP_JOB_REQUESTS_H_
