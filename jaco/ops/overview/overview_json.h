#ifndef JACO_OPS_OVERVIEW_OVERVIEW_JSON_H_
#define JACO_OPS_OVERVIEW_OVERVIEW_JSON_H_

#include <string>

#include "jaco/ops/overview/overview.h"

namespace jaco::net {

// Returns the response to GET /v1/cluster/overview, including the problems of
// `view`.
std::string EncodeOverview(const server::ClusterView& view);

}  // namespace jaco::net

#endif  // JACO_OPS_OVERVIEW_OVERVIEW_JSON_H_
