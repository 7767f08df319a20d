// Encodes services and checks for the Nomad and Consul APIs.

#ifndef JACO_JOBS_HTTP_CATALOG_JSON_H_
#define JACO_JOBS_HTTP_CATALOG_JSON_H_

#include <string>

#include "jaco/jobs/state/catalog.h"

namespace jaco::jobs::http {

class NamespaceFilter;

// Encodes the names and tags of the services that start with `prefix` and have
// instances, grouped by namespace.
std::string EncodeServices(const JobTables& tables,
                           const NamespaceFilter& namespaces,
                           const std::string& prefix);

// Encodes an instance of `allocation`. The allocation may be an outdated copy;
// if its version or node has been garbage-collected, the checks are omitted.
std::string EncodeInstance(const JobTables& tables,
                           const Allocation& allocation,
                           const Instance& instance);

// Encodes the allocation's checks, keyed by ID. A finished allocation has none.
std::string EncodeChecks(const JobTables& tables, const Allocation& allocation);

// Consul's equivalents of EncodeServices and EncodeInstance. An empty
// `datacenter` means all datacenters.
std::string EncodeCatalog(const JobTables& tables,
                          const NamespaceFilter& namespaces,
                          const std::string& datacenter);
std::string EncodeHealth(const JobTables& tables, const Allocation& allocation,
                         const Instance& instance);
// Returns the checks of EncodeHealth that have the status `state`, or all of
// them for "any", separated by commas.
std::string EncodeHealthChecks(const JobTables& tables,
                               const Allocation& allocation,
                               const Instance& instance,
                               const std::string& state);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_CATALOG_JSON_H_
