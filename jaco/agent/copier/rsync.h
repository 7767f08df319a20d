// The two ends of an rsync transfer. Each node chooses its own options.

#ifndef JACO_AGENT_COPIER_RSYNC_H_
#define JACO_AGENT_COPIER_RSYNC_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/copier/worker.h"

namespace jaco::agent::copier {

// Sends the directory `path` to the peer on `connection`.
absl::Status SendWithRsync(const Worker& worker, int connection,
                           const std::string& path);

struct RsyncPass {
  std::string peer_directory;
  std::string path;
  // If false, `path` is updated in place. If true, `path`/new is created, with
  // hard links to the unchanged files of `path`/old.
  bool links = false;
  bool is_live = false;     // True if the source may change meanwhile.
  uint64_t bytes_done = 0;  // The step's progress before this pass.
};

// Returns true for the first line of `rsync --version` from 3.3.0 on. Earlier
// versions, given --sparse and --inplace, keep the old bytes where a file now
// ends with zeros.
bool CanUpdateInPlace(absl::string_view version_line);

// Returns false if a live pass has skipped files that changed under it.
absl::StatusOr<bool> ReceiveWithRsync(Worker& worker, const RsyncPass& pass);

}  // namespace jaco::agent::copier

#endif  // JACO_AGENT_COPIER_RSYNC_H_
