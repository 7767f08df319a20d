#include "jaco/jobs/state/teams.h"

#include <string>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/grants.h"

namespace jaco::jobs {
namespace {

bool MayUsePool(const JobTables& tables, absl::string_view name_space,
                absl::string_view pool) {
  return MayClaim(tables, GrantsOf(tables, name_space), pool, GrantsPool,
                  ReservesPool);
}

// A namespace with a wildcard has no row, and thus no grants.
const Grants& GrantsOfPattern(const JobTables& tables,
                              absl::string_view pattern) {
  return GrantsOf(tables, pattern.substr(0, pattern.find('/')));
}

bool TakesOnlyOwnersOf(const JobTables& tables,
                       const BackupRepository& repository,
                       absl::string_view pool) {
  return !repository.backs_up_cluster() && !repository.volumes().empty() &&
         absl::c_all_of(repository.volumes(), [&](absl::string_view pattern) {
           return ReservesPool(GrantsOfPattern(tables, pattern), pool);
         });
}

// A repository on a node has no location, but a directory of its own.
absl::Status CheckOwnLocation(const JobTables& tables,
                              const BackupRepository& added) {
  if (added.location().empty()) return absl::OkStatus();
  for (const auto& [name, other] : tables.repositories()) {
    if ((added.team_pools().empty() && other.team_pools().empty()) ||
        absl::StripSuffix(other.location(), "/") !=
            absl::StripSuffix(added.location(), "/"))
      continue;
    return MakeError(ErrorCode::kConflict,
                     absl::StrCat("repository ", name,
                                  " has this location, and a team's repository "
                                  "needs one of its own"));
  }
  return absl::OkStatus();
}

}  // namespace

const Grants& GrantsOf(const JobTables& tables, absl::string_view name_space) {
  const Namespace* const row = tables.FindNamespace(std::string(name_space));
  return row == nullptr ? Grants::default_instance() : row->grants();
}

bool IsForeignTo(const JobTables& tables, absl::string_view name_space,
                 const std::string& host_id) {
  const Host* const host = tables.FindHost(host_id);
  return host != nullptr && !host->bound_pool().empty() &&
         !MayUsePool(tables, name_space, host->bound_pool());
}

std::string WhyPoolIsWrong(const JobTables& tables,
                           absl::string_view name_space, const Host& host,
                           bool is_named) {
  const absl::string_view pool = PoolOf(host.facts());
  if ((is_named && !GrantsOf(tables, name_space).restricted()) ||
      MayUsePool(tables, name_space, pool))
    return "";
  return absl::StrCat("is in the pool ", pool, ", which namespace ", name_space,
                      " is not granted");
}

absl::Status SetTeamPools(const JobTables& tables,
                          BackupRepository& repository) {
  repository.clear_team_pools();
  const BackupRepository* known = tables.FindRepository(repository.name());
  if (known == nullptr) {
    const absl::string_view pattern = repository.volumes().empty()
                                          ? absl::string_view("*")
                                          : repository.volumes(0);
    for (const std::string& pool :
         GrantsOfPattern(tables, pattern).node_pools()) {
      if (TakesOnlyOwnersOf(tables, repository, pool))
        repository.add_team_pools(pool);
    }
    return CheckOwnLocation(tables, repository);
  }
  *repository.mutable_team_pools() = known->team_pools();
  for (const std::string& pool : known->team_pools()) {
    if (TakesOnlyOwnersOf(tables, repository, pool)) continue;
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat(
            "the nodes of the pool ", pool, " can read repository ",
            repository.name(),
            ", so it cannot have --cluster, and --volumes must name "
            "namespaces that are granted that pool; add another repository "
            "for the rest"));
  }
  return absl::OkStatus();
}

bool IsRepositoryOfPool(const JobTables& tables,
                        const BackupRepository& repository,
                        const std::string& pool) {
  return absl::c_linear_search(repository.team_pools(), pool) &&
         TakesOnlyOwnersOf(tables, repository, pool);
}

std::string WhyNamespaceMayNotUse(const JobTables& tables,
                                  const std::string& name_space,
                                  const BackupRepository& repository) {
  for (const std::string& pool : repository.team_pools()) {
    if (ReservesPool(GrantsOf(tables, name_space), pool)) continue;
    return absl::StrCat("repository ", repository.name(),
                        " is for the nodes of the pool ", pool,
                        ", so it cannot have backups of namespace ", name_space,
                        "; use another repository");
  }
  return "";
}

bool NamesNamespace(const BackupRepository& repository,
                    const std::string& name_space) {
  return absl::c_any_of(repository.volumes(), [&](const std::string& pattern) {
    return pattern.starts_with(name_space + "/");
  });
}

}  // namespace jaco::jobs
