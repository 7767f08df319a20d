// The parts of Consul's API that servers and agents share.

#ifndef JACO_JOBS_HTTP_CONSUL_CONSUL_FORMAT_H_
#define JACO_JOBS_HTTP_CONSUL_CONSUL_FORMAT_H_

#include <boost/json.hpp>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs::http {

// Returns the tags that the query requires, and stores the first error in
// `status`. The only supported filter expression is the one that Traefik sends:
// Tags contains "TAG".
std::vector<std::string> WantedTags(const net::Query& query,
                                    absl::Status* status);

// Fails if the query has a parameter of Consul that jaco does not support.
absl::Status CheckConsulQuery(const net::Query& query);

boost::json::object ConsulCheck(const Instance& instance,
                                boost::json::string_view id,
                                boost::json::string_view name, bool passes,
                                boost::json::string_view output);
// Returns the check that reports the instance's overall health. Consul's
// clients decide health from checks alone.
boost::json::object ConsulOverallCheck(const Instance& instance);

// Returns an entry of /v1/health/service/NAME.
boost::json::object ConsulHealthEntry(const Instance& instance,
                                      boost::json::array checks);
// Returns an entry of /v1/catalog/service/NAME.
boost::json::object ConsulCatalogEntry(const Instance& instance);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_CONSUL_CONSUL_FORMAT_H_
