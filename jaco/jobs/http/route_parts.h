// The route lists that JobRoutes combines. Each is defined in its own file.

#ifndef JACO_JOBS_HTTP_ROUTE_PARTS_H_
#define JACO_JOBS_HTTP_ROUTE_PARTS_H_

#include "absl/types/span.h"
#include "jaco/net/api/route.h"

namespace jaco::net {

absl::Span<const Route> RoutesOfAllocations();
absl::Span<const Route> RoutesOfDeployments();
absl::Span<const Route> RoutesOfEvaluations();
absl::Span<const Route> RoutesOfHosts();
absl::Span<const Route> RoutesOfIngress();
absl::Span<const Route> RoutesOfInspection();
absl::Span<const Route> RoutesOfJobChanges();
absl::Span<const Route> RoutesOfLabels();
absl::Span<const Route> RoutesOfLogs();
absl::Span<const Route> RoutesOfCatalog();
absl::Span<const Route> RoutesOfScaling();
absl::Span<const Route> RoutesOfSystem();
absl::Span<const Route> RoutesOfNamespaces();
absl::Span<const Route> RoutesOfUploads();
absl::Span<const Route> RoutesOfVolumes();

// Responds with Nomad's list of nodes. The path's argument selects a node pool.
void ListHosts(RouteCall call);

}  // namespace jaco::net

#endif  // JACO_JOBS_HTTP_ROUTE_PARTS_H_
