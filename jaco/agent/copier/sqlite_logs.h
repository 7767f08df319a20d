// Finds the SQLite databases whose latest writes a copy would lack, because a
// task mounts the database's file without its directory.

#ifndef JACO_AGENT_COPIER_SQLITE_LOGS_H_
#define JACO_AGENT_COPIER_SQLITE_LOGS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/agent/copier/worker.h"

namespace jaco::agent::copier {

// Fails if one of these volumes has a database whose log no copy would have.
absl::Status CheckSqliteLogs(const Worker& worker,
                             const std::vector<std::string>& paths);
// Fails if a copy of this instant would need a journal that is in a container.
absl::Status CheckSqliteJournals(const Worker& worker,
                                 const std::vector<std::string>& paths);
// Calls CheckSqliteLogs and FlushVolumes. No file counts as settled while a
// database is in the middle of a commit, however old its file is.
absl::StatusOr<int64_t> BeginLivePass(const Worker& worker,
                                      const std::vector<std::string>& paths);

}  // namespace jaco::agent::copier

#endif  // JACO_AGENT_COPIER_SQLITE_LOGS_H_
