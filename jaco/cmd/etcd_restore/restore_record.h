#ifndef JACO_CMD_ETCD_RESTORE_RESTORE_RECORD_H_
#define JACO_CMD_ETCD_RESTORE_RESTORE_RECORD_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/env/file_system.h"
#include "jaco/ops/backup/etcd_restore_options.h"

namespace jaco::cmd {

// These store the options in jacod's `data_dir`, which is how jaco-etcd passes
// them on. Without a record, the options are empty. Both propagate file errors,
// and an invalid record gives data_loss.
absl::Status StoreEtcdRestore(env::FileSystem& fs, const std::string& data_dir,
                              const server::EtcdRestoreOptions& options);
absl::StatusOr<server::EtcdRestoreOptions> LoadEtcdRestore(
    env::FileSystem& fs, const std::string& data_dir);

}  // namespace jaco::cmd

#endif  // JACO_CMD_ETCD_RESTORE_RESTORE_RECORD_H_
