// Says what belongs to which team. A team's node has joined with a token for
// one pool, and root on that node is not trusted with the data of other teams.

#ifndef JACO_JOBS_STATE_TEAMS_H_
#define JACO_JOBS_STATE_TEAMS_H_

#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Returns the grants of a namespace, which are empty unless it is restricted.
const Grants& GrantsOf(const JobTables& tables, absl::string_view name_space);

// Returns true if a namespace with the grants `own` may use a domain, ports or
// a pool. One that is not restricted may use whatever no other has reserved.
template <typename Thing>
bool MayClaim(const JobTables& tables, const Grants& own, Thing thing,
              bool (*grants)(const Grants&, Thing),
              bool (*reserves)(const Grants&, Thing)) {
  if (own.restricted()) return grants(own, thing);
  return absl::c_none_of(tables.namespaces(), [&](const auto& entry) {
    return entry.second.has_grants() && reserves(entry.second.grants(), thing);
  });
}

// Returns true for a team's node if only an operator could put the namespace's
// jobs on it.
bool IsForeignTo(const JobTables& tables, absl::string_view name_space,
                 const std::string& host_id);

// Returns true if the copy or backup cannot be from an earlier namespace of the
// same name, which may have been another team's.
bool IsOfPresentNamespace(const JobTables& tables, const Volume& copy);
bool IsOfPresentNamespace(const JobTables& tables,
                          const VolumeOperation& operation);

// Returns why the node must not get a volume that no job ties to a pool, or an
// empty string. Only a restricted namespace cannot name any node it likes.
std::string WhyPoolIsWrong(const JobTables& tables,
                           absl::string_view name_space, const Host& host,
                           bool is_named);

// Sets the team fields of a repository that is being added or changed. Fails
// if a change would let a team's nodes read other backups.
absl::Status SetTeamPools(const JobTables& tables,
                          BackupRepository& repository);
// Returns true if the nodes of the pool may receive the repository's secrets.
bool IsRepositoryOfPool(const JobTables& tables,
                        const BackupRepository& repository,
                        const std::string& pool);
// Returns the options that limit a new repository to these namespaces.
std::string VolumesOptionsFor(const std::set<std::string>& namespaces);
// Returns why the namespace's backups do not belong in a team's repository, or
// an empty string.
std::string WhyNamespaceMayNotUse(const JobTables& tables,
                                  const std::string& name_space,
                                  const BackupRepository& repository);
// Returns why a location with the backups of these namespaces cannot become the
// repository, or an empty string.
std::string WhyBackupsAreForeign(const JobTables& tables,
                                 const BackupRepository& repository,
                                 const std::set<std::string>& namespaces);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_TEAMS_H_
