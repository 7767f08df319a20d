#ifndef JACO_CMD_REPAIR_OFFLINE_RESTORE_H_
#define JACO_CMD_REPAIR_OFFLINE_RESTORE_H_

#include <functional>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/ops/backup/backup_api.h"
#include "jaco/server/api.h"

namespace jaco::cmd {

// What the command line says of a restore.
struct RestoreOptions {
  std::string name;      // of the node that is restored; empty: any
  std::string data_dir;  // not empty: without jacod
  std::string config;    // of jacod; empty: as jacod finds it
};

// Gives the next bytes of an archive, none at the end.
using ArchivePieces = std::function<absl::StatusOr<std::string>()>;

// Makes the data directory of a jacod that does not run that of the cluster
// whose backup `archive` gives, by the configuration that jacod will run with,
// and says in `data_dir` which it is. conflict when one runs, or when it has
// agreed with others on who founds a cluster; config_mismatch when its
// node_name is not `options.name`; and as of server::BackupApi::Restore.
absl::StatusOr<server::RestoreResponse> RestoreOffline(
    const RestoreOptions& options,
    const std::function<std::optional<std::string>(const char*)>& environment,
    const ArchivePieces& archive, std::string* data_dir);

// --name is another node's.
absl::Status NameMismatch(const std::string& name,
                          const std::string& node_name);

}  // namespace jaco::cmd

#endif  // JACO_CMD_REPAIR_OFFLINE_RESTORE_H_
