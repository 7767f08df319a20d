#include "jaco/jobs/state/teams.h"

#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/grants.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::jobs {
namespace {

bool MayUsePool(const JobTables& tables, absl::string_view name_space,
                absl::string_view pool) {
  return MayClaim(tables, GrantsOf(tables, name_space), pool, GrantsPool,
                  ReservesPool);
}

// A namespace with a wildcard has no row, and thus no grants.
std::set<std::string> NamespacesNamedBy(const BackupRepository& repository) {
  std::set<std::string> names;
  for (const std::string& pattern : repository.volumes())
    names.insert(pattern.substr(0, pattern.find('/')));
  if (names.empty() || repository.backs_up_cluster()) names.insert("*");
  return names;
}

bool AllReserve(const JobTables& tables,
                const std::set<std::string>& namespaces,
                absl::string_view pool) {
  return absl::c_all_of(namespaces, [&](const std::string& name) {
    return ReservesPool(GrantsOf(tables, name), pool);
  });
}

// Returns the pools that each of the namespaces has reserved.
std::vector<std::string> CommonPools(const JobTables& tables,
                                     const std::set<std::string>& namespaces) {
  std::vector<std::string> pools;
  if (namespaces.empty()) return pools;
  for (const std::string& pool :
       GrantsOf(tables, *namespaces.begin()).node_pools()) {
    if (AllReserve(tables, namespaces, pool)) pools.push_back(pool);
  }
  return pools;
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

// A namespace cannot be deleted while it has a current volume. A row has a
// `directory` if an agent has found it, so its index does not date its data.
bool IsOfPresentNamespace(const JobTables& tables, const Volume& copy) {
  if (copy.name_space() == kDefaultNamespace) return true;
  const Namespace* space = tables.FindNamespace(copy.name_space());
  for (const auto& [id, row] : tables.copies().NamedLike(copy)) {
    const bool is_newer = space != nullptr && row->directory().empty() &&
                          row->create_index() > space->create_index();
    if (OriginOf(*row) == OriginOf(copy) && (IsCurrent(*row) || is_newer))
      return true;
  }
  return false;
}

bool IsOfPresentNamespace(const JobTables& tables,
                          const VolumeOperation& operation) {
  const Namespace* space = tables.FindNamespace(operation.name_space());
  return operation.name_space() == kDefaultNamespace ||
         (space != nullptr && operation.create_index() > space->create_index());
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
  repository.clear_team_namespaces();
  std::set<std::string> owners = NamespacesNamedBy(repository);
  const BackupRepository* known = tables.FindRepository(repository.name());
  if (known == nullptr) {
    for (const std::string& pool : CommonPools(tables, owners))
      repository.add_team_pools(pool);
  } else {
    for (const std::string& pool : known->team_pools()) {
      if (AllReserve(tables, owners, pool) &&
          IsRepositoryOfPool(tables, *known, pool))
        continue;
      return MakeError(
          ErrorCode::kConflict,
          absl::StrCat(
              "the nodes of the pool ", pool, " can read repository ",
              repository.name(),
              ", so it cannot have --cluster, and all its present and "
              "former --volumes must be of namespaces that are granted "
              "that pool; add another repository for the rest"));
    }
    *repository.mutable_team_pools() = known->team_pools();
    owners.insert(known->team_namespaces().begin(),
                  known->team_namespaces().end());
  }
  if (!repository.team_pools().empty())
    repository.mutable_team_namespaces()->Assign(owners.begin(), owners.end());
  return known == nullptr ? CheckOwnLocation(tables, repository)
                          : absl::OkStatus();
}

bool IsRepositoryOfPool(const JobTables& tables,
                        const BackupRepository& repository,
                        const std::string& pool) {
  // A team may delete some of its namespaces.
  std::set<std::string> owners;
  for (const std::string& name : repository.team_namespaces()) {
    if (tables.FindNamespace(name) != nullptr) owners.insert(name);
  }
  return absl::c_linear_search(repository.team_pools(), pool) &&
         !owners.empty() && AllReserve(tables, owners, pool);
}

std::string VolumesOptionsFor(const std::set<std::string>& namespaces) {
  return absl::StrCat("--volumes '",
                      absl::StrJoin(namespaces, "/*' --volumes '"), "/*'");
}

std::string WhyNamespaceMayNotUse(const JobTables& tables,
                                  const std::string& name_space,
                                  const BackupRepository& repository) {
  for (const std::string& pool : repository.team_pools()) {
    if (ReservesPool(GrantsOf(tables, name_space), pool) &&
        IsRepositoryOfPool(tables, repository, pool))
      continue;
    return absl::StrCat(
        "repository ", repository.name(), " is for the nodes that namespace ",
        absl::StrJoin(repository.team_namespaces(), " and "),
        " had in the pool ", pool, ", so it cannot have backups of namespace ",
        name_space, "; use another repository with another passphrase");
  }
  return "";
}

std::string WhyBackupsAreForeign(const JobTables& tables,
                                 const BackupRepository& repository,
                                 const std::set<std::string>& namespaces) {
  for (const std::string& name_space : namespaces) {
    std::string why = WhyNamespaceMayNotUse(tables, name_space, repository);
    if (!why.empty()) return why;
  }
  if (!repository.team_pools().empty() ||
      CommonPools(tables, namespaces).empty())
    return "";
  return absl::StrCat(
      "it has only the backups of a team, whose nodes may know its passphrase; "
      "add it with `",
      VolumesOptionsFor(namespaces), "`, which lets those nodes use it");
}

}  // namespace jaco::jobs
