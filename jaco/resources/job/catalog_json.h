// Services and their checks as the APIs of Nomad and Consul show them.

#ifndef JACO_RESOURCES_JOB_CATALOG_JSON_H_
#define JACO_RESOURCES_JOB_CATALOG_JSON_H_

#include <string>

#include "jaco/jobs/state/catalog.h"

namespace jaco::net {

// The services that have instances and begin with `prefix`, with their tags.
std::string EncodeServices(const jobs::JobTables& tables,
                           const std::string& prefix);

// `instance` is of `allocation`, which may be a former one; it shows no checks
// when its version or its host is forgotten.
std::string EncodeInstance(const jobs::JobTables& tables,
                           const jobs::Allocation& allocation,
                           const jobs::Instance& instance);

// The checks by id; an allocation that has finished has none.
std::string EncodeChecks(const jobs::JobTables& tables,
                         const jobs::Allocation& allocation);

// These are Consul's forms of the first two. `datacenter` is empty for all.
std::string EncodeCatalog(const jobs::JobTables& tables,
                          const std::string& datacenter);
std::string EncodeHealth(const jobs::JobTables& tables,
                         const jobs::Allocation& allocation,
                         const jobs::Instance& instance);
// The checks of EncodeHealth whose status is `state`, or all for "any", with
// commas between them.
std::string EncodeHealthChecks(const jobs::JobTables& tables,
                               const jobs::Allocation& allocation,
                               const jobs::Instance& instance,
                               const std::string& state);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_JOB_CATALOG_JSON_H_
