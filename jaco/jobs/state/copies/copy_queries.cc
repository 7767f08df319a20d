#include "jaco/jobs/state/copies/copy_queries.h"

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/grants.h"
#include "jaco/jobs/state/teams.h"

namespace jaco::jobs {

std::string HostNameOf(const JobTables& tables, const std::string& host_id) {
  const Host* host = tables.FindHost(host_id);
  return host == nullptr ? host_id : host->facts().name();
}

bool IsHostReady(const JobTables& tables, const std::string& host_id) {
  const Host* host = tables.FindHost(host_id);
  return host != nullptr && IsReady(*host);
}

std::string WhyHostCannotCopy(const JobTables& tables,
                              const std::string& host_id) {
  const Host* host = tables.FindHost(host_id);
  if (host == nullptr) return "node " + host_id + " is not in the cluster";
  if (!IsReady(*host)) return "node " + host->facts().name() + " is down";
  if (HasLevel10Agent(*host)) return "";
  return "the agent of node " + host->facts().name() +
         " is too old; upgrade it";
}

// The cluster's backups remain in a repository that gets no new ones.
std::string WhyHostMayNotOpen(const JobTables& tables,
                              const std::string& host_id,
                              const BackupRepository& repository) {
  const Host* host = tables.FindHost(host_id);
  if (host == nullptr || !host->server_address().empty()) return "";
  const std::string& pool = host->bound_pool();
  if (!pool.empty() && !IsRepositoryOfPool(tables, repository, pool)) {
    std::set<std::string> team;
    for (const auto& [name, row] : tables.namespaces()) {
      if (ReservesPool(row.grants(), pool)) team.insert(name);
    }
    return absl::StrCat("repository ", repository.name(),
                        " can hold the backups of other teams, and node ",
                        host->facts().name(), " belongs to the pool ", pool,
                        "; add a new repository with another passphrase and ",
                        team.empty() ? "`--volumes 'NAMESPACE/*'`, for a "
                                       "namespace that is granted that pool"
                                     : "`" + VolumesOptionsFor(team) + "`");
  }
  if (!pool.empty() && host_id != repository.host_id() &&
      StatusOf(repository.statuses(), COPY_KIND_OPEN).success_unix_ms() == 0) {
    return absl::StrCat(
        "a node that belongs to no team must first check whose "
        "backups repository ",
        repository.name(), " has");
  }
  const CopyStatus& last =
      StatusOf(repository.statuses(), COPY_KIND_CLUSTER_BACKUP);
  if (!repository.backs_up_cluster() && last.kind() != COPY_KIND_CLUSTER_BACKUP)
    return "";
  return absl::StrCat("repository ", repository.name(),
                      " has the cluster's keys, and node ",
                      host->facts().name(),
                      " is not a server; add a second repository with another "
                      "passphrase for that node's volumes");
}

// Volumes from before level 10 lack the flag.
bool IsPerNode(const JobTables& tables, const Volume& volume) {
  return volume.per_node() ||
         (volume.implicit() &&
          absl::c_any_of(tables.UsersOf(volume), [](const Allocation* user) {
            return user->host_seat() != 0;
          }));
}

std::vector<const Volume*> CopiesOf(const JobTables& tables, const Volume& copy,
                                    VolumeState state) {
  std::vector<const Volume*> found;
  for (const auto& [id, other] : tables.copies().NamedLike(copy)) {
    if (other->state() == state && !other->deleting() &&
        OriginOf(*other) == OriginOf(copy))
      found.push_back(other);
  }
  return found;
}

const Volume* ReplacedBy(const JobTables& tables, const Volume& copy) {
  const VolumesByHost& rows =
      tables.VolumesNamed(copy.name_space(), copy.name());
  for (const auto& [host_id, row] : rows) {
    if (OriginOf(*row) == OriginOf(copy)) return row;
  }
  if (const auto here = rows.find(copy.host_id()); here != rows.end())
    return here->second;
  if (rows.size() != 1) return nullptr;
  const Volume* only = rows.begin()->second;
  return (only->implicit() || copy.implicit()) && !copy.per_node() &&
                 !IsPerNode(tables, *only)
             ? only
             : nullptr;
}

bool HasExpired(const JobTables& tables, const Volume& copy, int64_t now_ms) {
  if (copy.expire_unix_ms() == 0 || copy.expire_unix_ms() > now_ms ||
      copy.deleting() ||
      tables.copies().OperationOn(copy.name_space(), copy.name()) != nullptr) {
    return false;
  }
  return copy.state() == VOLUME_STATE_DELETED ||
         absl::c_any_of(CopiesOf(tables, copy, VOLUME_STATE_CURRENT),
                        [&](const Volume* current) {
                          return !current->missing() &&
                                 IsHostReady(tables, current->host_id());
                        });
}

std::string WhyVolumeIsPaused(const JobTables& tables,
                              absl::string_view name_space,
                              absl::string_view name) {
  const VolumeOperation* operation =
      tables.copies().OperationOn(name_space, name);
  if (operation == nullptr ||
      operation->phase() == VolumeOperation::PHASE_COPYING)
    return "";
  return "is switching to its copy on node " +
         HostNameOf(tables, operation->host_id());
}

std::string WhyNotEmpty(const JobTables& tables, const Volume& volume) {
  // Other kinds of volume may have the same name on each node.
  const bool is_unique = volume.implicit() && !volume.per_node();
  std::string why;
  for (const auto& [id, copy] : tables.copies().NamedLike(volume)) {
    if (IsCurrent(*copy) || copy->deleting() ||
        copy->state() == VOLUME_STATE_DELETED)
      continue;
    const bool is_unclaimed =
        !volume.per_node() && copy->state() == VOLUME_STATE_FOUND;
    if (!is_unique && !is_unclaimed && copy->host_id() != volume.host_id() &&
        OriginOf(*copy) != OriginOf(volume))
      continue;
    const std::string node = HostNameOf(tables, copy->host_id());
    if (copy->state() == VOLUME_STATE_INCOMING) {
      if (why.empty())
        why = absl::StrCat("has an unfinished restore or import on node ", node,
                           "; repeat it, or run `jaco volume delete ",
                           id.substr(0, 8), "`");
      continue;
    }
    why = absl::StrCat("has data on node ", node,
                       " that is not in use; run `jaco volume adopt ",
                       volume.name(), "`, or delete that data");
    if (copy->state() == VOLUME_STATE_FOUND) break;
  }
  if (!why.empty() || !is_unique) return why;
  for (const auto& [name, repository] : tables.repositories()) {
    if (!absl::c_linear_search(repository.unrestored(), FullNameOf(volume)))
      continue;
    return absl::StrCat("has backups in repository ", name,
                        "; run `jaco volume restore ", volume.name(),
                        "`, or create the volume to start empty");
  }
  for (const auto& [name, repository] : tables.repositories()) {
    if (!absl::c_linear_search(repository.unrestored(), kUnlistedVolumes))
      continue;
    return absl::StrCat("may have backups in repository ", name,
                        ", which has too many volumes to list; restore them, "
                        "then add the repository again with a schedule");
  }
  return "";
}

bool IsArriving(const JobTables& tables, const Volume& copy) {
  const VolumeOperation* operation =
      tables.copies().OperationOn(copy.name_space(), copy.name());
  return operation != nullptr && operation->kind() != COPY_KIND_REFRESH &&
         absl::c_any_of(operation->items(), [&](const auto& item) {
           return item.target_id() == copy.id();
         });
}

std::vector<const Volume*> VolumesToDrain(const JobTables& tables,
                                          const Host& host) {
  std::vector<const Volume*> left;
  if (!host.drain().moves_volumes()) return left;
  for (const auto& [directory, copy] : tables.copies().On(host.id())) {
    const bool is_leaving =
        copy->state() == VOLUME_STATE_RETIRED &&
        !WhyVolumeIsPaused(tables, copy->name_space(), copy->name()).empty();
    const bool is_here = IsCurrent(*copy) || IsArriving(tables, *copy);
    if (is_leaving || (is_here && !IsPerNode(tables, *copy)))
      left.push_back(copy);
  }
  return left;
}

}  // namespace jaco::jobs
