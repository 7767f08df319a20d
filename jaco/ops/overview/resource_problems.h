// The problems of nodes, volumes, certificates and backups. These are pure
// functions, whose results go to the overview and to the metrics.

#ifndef JACO_OPS_OVERVIEW_RESOURCE_PROBLEMS_H_
#define JACO_OPS_OVERVIEW_RESOURCE_PROBLEMS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "jaco/jobs/certificates/ingress.pb.h"
#include "jaco/jobs/inspect/full_disk.h"
#include "jaco/jobs/service/order_schedule.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/ops/monitor/daemon_status.h"
#include "jaco/ops/overview/overview.h"

namespace jaco::server {

// `restore_unix_ms` is when the servers were last restored, or 0.
std::optional<Problem> NodeProblem(const jobs::Host& host,
                                   int64_t restore_unix_ms);
std::optional<Problem> DrainedNodeProblem(const jobs::JobTables& tables,
                                          const jobs::Host& host);
// For a cluster with nodes.
std::optional<Problem> RestoreProblem(int64_t restore_unix_ms, absl::Time now);
std::optional<Problem> VolumeProblem(const jobs::JobTables& tables,
                                     const jobs::FullDisk& disk);
// `certificate` and `order` are null if the domain has none.
std::optional<Problem> IngressProblem(const std::string& domain,
                                      const jobs::HttpsDomain& use,
                                      const ingress::Certificate* certificate,
                                      const ingress::Order* order,
                                      absl::Time now);
// `name` is the name of the server.
std::optional<Problem> BackupProblem(const std::string& name,
                                     const BackupStatus& backup,
                                     absl::Time now);
std::optional<Problem> BrowserCertificateProblem(const std::string& name,
                                                 absl::Time expiry,
                                                 const std::string& error,
                                                 absl::Time now);

}  // namespace jaco::server

#endif  // JACO_OPS_OVERVIEW_RESOURCE_PROBLEMS_H_
