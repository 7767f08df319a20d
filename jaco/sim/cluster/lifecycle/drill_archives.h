// Downloads and opens backups and snapshots, as the commands do.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DRILL_ARCHIVES_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DRILL_ARCHIVES_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/etcd_snapshot/history.h"
#include "jaco/kv/etcd_snapshot/snapshot_reader.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/lifecycle/key_model.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::sim {

// Returns the same archive with gzip's compression turned off. Compressed sizes
// depend on the version of zlib, so they must not affect a run. `archive` must
// be valid.
std::string WithoutCompression(absl::string_view archive);

// Downloads one of jaco's archives from `route`, and retries until it is
// complete.
std::string DownloadArchive(DrillContext& drill, const DrillCluster& cluster,
                            const std::string& route);
// Does the same for the file of `etcdctl snapshot save`.
std::string DownloadEtcdSnapshot(DrillContext& drill,
                                 const DrillCluster& cluster);

// Returns that file, or half of the time what etcd would have saved instead.
// `saved` is a copy of the cluster's model, and is updated to match the file.
std::string SaveEtcdFile(DrillContext& drill, const DrillCluster& cluster,
                         KeyModel& saved);

// Returns nullptr and reports a violation if the file is invalid.
std::unique_ptr<kv::EtcdSnapshotReader> OpenEtcdFile(DrillContext& drill,
                                                     const std::string& bytes);
// Checks the reader on a file that etcd could have saved for `store`. This is
// much cheaper than a restore.
void VerifyEtcdFileReader(DrillContext& drill, KeyModel store);

// Returns the keys of a multi-part archive. `files` must outlive the result.
absl::StatusOr<std::unique_ptr<kv::History>> ReadArchiveKeys(
    SimFileSystem& files, const std::string& archive);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DRILL_ARCHIVES_H_
