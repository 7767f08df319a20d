// The template inputs that describe services and nodes.

#ifndef JACO_JOBS_SERVICE_LOOKUPS_CATALOG_INPUTS_H_
#define JACO_JOBS_SERVICE_LOOKUPS_CATALOG_INPUTS_H_

#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::server {

// Sets the mark and the data of `input`, unless its mark is current. Its kind
// must be KIND_SERVICE, KIND_SERVICES or KIND_NODES.
void UpdateCatalogInput(const jobs::JobTables& tables, const jobs::Host& host,
                        jobs::Input& input);

// Adds the catalog that `lookup` requests to `work`, if it has changed.
void AddNodeCatalog(const jobs::JobTables& tables, const jobs::Lookup& lookup,
                    jobs::Work& work);

}  // namespace jaco::server

#endif  // JACO_JOBS_SERVICE_LOOKUPS_CATALOG_INPUTS_H_
