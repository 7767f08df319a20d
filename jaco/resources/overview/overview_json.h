#ifndef JACO_RESOURCES_OVERVIEW_OVERVIEW_JSON_H_
#define JACO_RESOURCES_OVERVIEW_OVERVIEW_JSON_H_

#include <string>

#include "jaco/resources/overview/overview.h"

namespace jaco::net {

// The answer of GET /v1/cluster/overview, with the problems of `view`.
std::string EncodeOverview(const server::ClusterView& view);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_OVERVIEW_OVERVIEW_JSON_H_
