#ifndef JACO_AGENT_VOLUMES_ARTIFACT_STAGING_H_
#define JACO_AGENT_VOLUMES_ARTIFACT_STAGING_H_

#include <sys/types.h>

#include <atomic>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/volumes/storage_options.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/posix_clock.h"

namespace jaco::agent {

// The user and group of the tools if the agent is root. Debian and systemd do
// not assign this ID. Tasks run as `nobody`, and could read the credentials of
// a tool that did too.
inline constexpr uid_t kFetchUser = 65529;

// The subdirectory that receives the artifact's files.
inline constexpr char kStagedTree[] = "tree";

// A temporary directory in which unprivileged tools assemble one artifact.
class Staging {
 public:
  // The time limit starts now. `cancelled` must outlive this object.
  Staging(std::string path, const ArtifactLimits& limits,
          const std::atomic<bool>* cancelled);
  // Deletes the directory.
  ~Staging();
  Staging(const Staging&) = delete;
  Staging& operator=(const Staging&) = delete;

  // Creates the directory and kStagedTree.
  absl::Status Create() const;
  // Runs a tool in the directory. Also fails if the fetch is cancelled, exceeds
  // a limit, or fills the disk.
  absl::StatusOr<std::string> Run(ToolCall call);

  const std::string& path() const { return path_; }

 private:
  absl::Status Watch();
  absl::Status CheckSize() const;

  const std::string path_;
  const ArtifactLimits limits_;
  const std::atomic<bool>* const cancelled_;
  env::PosixClock clock_;
  const Instant deadline_;
  Instant next_size_check_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_VOLUMES_ARTIFACT_STAGING_H_
