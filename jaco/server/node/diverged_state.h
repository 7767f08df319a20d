// Discards a cluster state that differs from that of the majority. The running
// server leaves a marker file and stops. At the next start, the state store and
// the snapshots are set aside, and the usual repair of a server that has lost
// them follows (decision 0008). Both functions block, and return the errors of
// the file system.

#ifndef JACO_SERVER_NODE_DIVERGED_STATE_H_
#define JACO_SERVER_NODE_DIVERGED_STATE_H_

#include <string>

#include "absl/status/status.h"
#include "jaco/env/file_system.h"

namespace jaco::server {

// Durably creates the marker in `data_dir`.
absl::Status MarkStateAsDiverged(env::FileSystem& fs,
                                 const std::string& data_dir);

// If the marker exists, renames `state` and `snapshots` to `state.diverged` and
// `snapshots.diverged`, and removes the marker. Must be called before either is
// opened. After a crash, the next call finishes the work.
absl::Status SetDivergedStateAside(env::FileSystem& fs,
                                   const std::string& data_dir);

}  // namespace jaco::server

#endif  // JACO_SERVER_NODE_DIVERGED_STATE_H_
