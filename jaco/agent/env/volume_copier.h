// The interfaces for the labels of a node's volumes, and for copies of them.

#ifndef JACO_AGENT_ENV_VOLUME_COPIER_H_
#define JACO_AGENT_ENV_VOLUME_COPIER_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/agent/env/processes.h"
#include "jaco/jobs/model/volume.pb.h"

namespace jaco::agent {

struct VolumeScan {
  // If a directory's label is missing or corrupt, only `directory` is set.
  std::vector<jobs::Volume> labels;
  // The directories that must count as missing, with the reasons.
  std::map<std::string, std::string> unusable = {};
  // The directories whose erasing has begun, and has left files behind.
  std::set<std::string> half_erased = {};
};

// The rules for threads and callbacks are those of TaskStorage.
class VolumeLabels {
 public:
  virtual ~VolumeLabels() = default;

  virtual void Scan(absl::AnyInvocable<void(VolumeScan)> done) = 0;
  // Durably replaces the label of a directory.
  virtual void Write(jobs::Volume label,
                     absl::AnyInvocable<void(absl::Status)> done) = 0;
};

// Copies the data of volumes between nodes and repositories. No work outlives
// the agent, and no task stays frozen after it. The rules for threads and
// callbacks are those of TaskStorage.
class VolumeCopier {
 public:
  // Returns the processes that may write to any of these directories.
  using FindWriters = absl::AnyInvocable<std::vector<ProcessId>(
      const std::vector<std::string>&)>;

  virtual ~VolumeCopier() = default;

  // Called before any other method, and with null when the agent shuts down.
  virtual void SetWriters(FindWriters find) = 0;

  // Carries out a step of any kind but ADOPT and IMPORT. Its directories exist,
  // and may hold the remains of an earlier attempt. A peer may get its grant a
  // little later. On success, the copy is durable. A BACKUP or a REFRESH has
  // all its volumes as of one instant, and the final step of a MOVE is exact.
  // Fails with kDataLoss only if the repository has missing or corrupt data.
  virtual void Run(
      jobs::VolumeStep step,
      absl::AnyInvocable<void(absl::StatusOr<jobs::VolumeResult>)> done) = 0;
  // Makes a running step finish soon.
  virtual void Cancel(const std::string& operation_id) = 0;
  // Returns `bytes_done` and `bytes_total` of a running step.
  virtual jobs::VolumeResult ProgressOf(const std::string& operation_id) = 0;

  // Stores the directories whose writers are owed a post-backup action, where
  // the next agent finds them. A power failure may undo the latest call.
  virtual void StoreOwedHooks(const std::vector<std::string>& directories) = 0;
  virtual std::vector<std::string> LoadOwedHooks() = 0;

  // Replaces what other nodes may do, and ends the transfers that lose their
  // grant. Often called with unchanged grants.
  virtual void Serve(std::vector<jobs::VolumeGrant> grants) = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_ENV_VOLUME_COPIER_H_
