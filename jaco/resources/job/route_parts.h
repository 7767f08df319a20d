// The parts of JobRoutes, a file each.

#ifndef JACO_RESOURCES_JOB_ROUTE_PARTS_H_
#define JACO_RESOURCES_JOB_ROUTE_PARTS_H_

#include "absl/types/span.h"
#include "jaco/net/sansio/route.h"

namespace jaco::net {

absl::Span<const Route> RoutesOfAllocations();
absl::Span<const Route> RoutesOfDeployments();
absl::Span<const Route> RoutesOfEvaluations();
absl::Span<const Route> RoutesOfHosts();
absl::Span<const Route> RoutesOfJobChanges();
absl::Span<const Route> RoutesOfLogs();
absl::Span<const Route> RoutesOfCatalog();
absl::Span<const Route> RoutesOfSystem();

}  // namespace jaco::net

#endif  // JACO_RESOURCES_JOB_ROUTE_PARTS_H_
