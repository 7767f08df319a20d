// The sources of `jaco kv import`. Each is read and verified completely before
// the import starts. Large sources use temporary files in $TMPDIR.

#ifndef JACO_OPS_CLI_IMPORT_SOURCE_H_
#define JACO_OPS_CLI_IMPORT_SOURCE_H_

#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/cli/cli_world.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/etcd_snapshot/history.h"
#include "jaco/kv/etcd_snapshot/snapshot_reader.h"
#include "jaco/kv/store/store.h"
#include "jaco/ops/cli/archive_file.h"
#include "jaco/ops/cli/etcd_client.h"

namespace jaco::cmd {

struct ImportSource {
  std::unique_ptr<kv::History> history;
  kv::Revision revision = 0;  // The source's revision when it was read.
  std::string notes;          // Lines for the operator.
  kv::EtcdAuth auth;          // Only etcd's format has users and roles.
};

// Creates a file in $TMPDIR that disappears when it is closed.
absl::StatusOr<std::unique_ptr<env::File>> NewImportFile(const CliWorld& world);

// Saves and verifies the snapshot whose bytes `download` produces.
absl::StatusOr<ImportSource> DownloadSource(
    absl::FunctionRef<absl::Status(EtcdClient::TakeBytes)> download,
    const CliWorld& world);

// Opens and verifies an etcd snapshot. Returns null if `path` is not a regular
// file that starts like one.
absl::StatusOr<std::unique_ptr<kv::EtcdSnapshotReader>> OpenEtcdSnapshot(
    const std::string& path);

// Reads an etcd snapshot, or a backup or snapshot of jaco.
absl::StatusOr<ImportSource> ReadFileSource(const std::string& path,
                                            const PassphraseOptions& passphrase,
                                            const CliWorld& world);

// Reads a running etcd. Without a prefix, this downloads a snapshot. Otherwise,
// or if that fails, it reads only the latest rows.
absl::StatusOr<ImportSource> ReadEtcdSource(EtcdClient& etcd,
                                            const std::string& prefix,
                                            const CliWorld& world);

// Returns the current revision. Needs only the permission to read `prefix`.
absl::StatusOr<kv::Revision> ReadRevision(KvClient& client,
                                          const std::string& prefix);

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_IMPORT_SOURCE_H_
