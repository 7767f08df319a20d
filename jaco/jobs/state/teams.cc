#include "jaco/jobs/state/teams.h"

#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/grants.h"

namespace jaco::jobs {

const Grants& GrantsOf(const JobTables& tables, absl::string_view name_space) {
  const Namespace* const row = tables.FindNamespace(std::string(name_space));
  return row == nullptr ? Grants::default_instance() : row->grants();
}

bool IsForeignTo(const JobTables& tables, absl::string_view name_space,
                 const std::string& host_id) {
  const Host* const host = tables.FindHost(host_id);
  if (host == nullptr || host->bound_pool().empty()) return false;
  const Grants& own = GrantsOf(tables, name_space);
  if (own.restricted()) return !GrantsPool(own, host->bound_pool());
  return absl::c_any_of(tables.namespaces(), [&](const auto& entry) {
    return ReservesPool(entry.second.grants(), host->bound_pool());
  });
}

bool OwnsPool(const JobTables& tables, absl::string_view name_space,
              absl::string_view pool) {
  return ReservesPool(GrantsOf(tables, name_space), pool);
}

// A pattern whose namespace has a wildcard names no row.
bool IsRepositoryOfPool(const JobTables& tables,
                        const BackupRepository& repository,
                        absl::string_view pool) {
  return !repository.volumes().empty() &&
         absl::c_all_of(repository.volumes(), [&](absl::string_view pattern) {
           return OwnsPool(tables, pattern.substr(0, pattern.find('/')), pool);
         });
}

}  // namespace jaco::jobs
