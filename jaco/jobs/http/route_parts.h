// The route lists that JobRoutes combines. Each is defined in its own file.

#ifndef JACO_JOBS_HTTP_ROUTE_PARTS_H_
#define JACO_JOBS_HTTP_ROUTE_PARTS_H_

#include "absl/types/span.h"
#include "jaco/net/api/route.h"

namespace jaco::jobs::http {

absl::Span<const net::Route> RoutesOfAllocations();
absl::Span<const net::Route> RoutesOfCopies();
absl::Span<const net::Route> RoutesOfDeployments();
absl::Span<const net::Route> RoutesOfEvaluations();
absl::Span<const net::Route> RoutesOfHosts();
absl::Span<const net::Route> RoutesOfImports();
absl::Span<const net::Route> RoutesOfIngress();
absl::Span<const net::Route> RoutesOfInspection();
absl::Span<const net::Route> RoutesOfJobChanges();
absl::Span<const net::Route> RoutesOfLabels();
absl::Span<const net::Route> RoutesOfLogs();
absl::Span<const net::Route> RoutesOfCatalog();
absl::Span<const net::Route> RoutesOfScaling();
absl::Span<const net::Route> RoutesOfSystem();
absl::Span<const net::Route> RoutesOfNamespaces();
absl::Span<const net::Route> RoutesOfUploads();
absl::Span<const net::Route> RoutesOfVolumes();

// Responds with Nomad's list of nodes. The path's argument selects a node pool.
void ListHosts(net::RouteCall call);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_ROUTE_PARTS_H_
