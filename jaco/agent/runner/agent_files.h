// The files in which an agent stores its identity, its allocations and its view
// of the mesh.

#ifndef JACO_AGENT_RUNNER_AGENT_FILES_H_
#define JACO_AGENT_RUNNER_AGENT_FILES_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "jaco/agent/runner/record.pb.h"
#include "jaco/env/disk.h"

namespace jaco::agent {

// Operations take effect in the order in which they are called. A write is
// durable once its callback runs.
class AgentFiles {
 public:
  struct Content {
    Identity identity;  // Empty on the first start.
    std::vector<AllocationRecord> records;
    // The IDs of allocations whose record is corrupt.
    std::vector<std::string> damaged;
    // The IDs of allocations whose deletion was interrupted.
    std::vector<std::string> discarded;
    // Absent if the view is corrupt or could not be saved.
    std::optional<jobs::MeshView> view = jobs::MeshView();
  };

  // `disk` must outlive this object.
  AgentFiles(env::Disk* disk, std::string directory)
      : disk_(disk), directory_(std::move(directory)) {}

  // Loads all files. Fails with data_loss if the identity file is corrupt.
  void Load(absl::AnyInvocable<void(absl::StatusOr<Content>)> done);
  // Saving the identity works even on a full disk. Otherwise the agent could
  // not start, and so could not stop its tasks.
  void Save(const Identity& identity, env::Disk::Done done);
  void Save(const AllocationRecord& record, env::Disk::Done done);
  // Views are urgent, so this waits neither for the other operations nor for
  // the sync that follows it. After a failure, Load returns no older view.
  void Save(const jobs::MeshView& view, env::Disk::Done done);
  // Empties a record, which marks the allocation as being deleted and needs no
  // disk space.
  void Discard(const std::string& allocation_id, env::Disk::Done done);
  void Remove(const std::string& allocation_id);

 private:
  void SyncView();

  env::Disk* const disk_;
  const std::string directory_;
  int unsynced_views_ = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_AGENT_FILES_H_
