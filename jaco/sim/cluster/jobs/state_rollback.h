// Saves and restores snapshots of the servers while agents run.

#ifndef JACO_SIM_CLUSTER_JOBS_STATE_ROLLBACK_H_
#define JACO_SIM_CLUSTER_JOBS_STATE_ROLLBACK_H_

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/ops/backup/backup_api.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

// Runs `call` in an event of the leader, if there is one.
void AtLeader(World& world, absl::AnyInvocable<void(server::Server&)> call);

// Returns true if the command is the last piece of a restore.
bool CompletesRestore(const fsm::Command& command);

// Both requests may fail, and are not repeated.
class StateRollback {
 public:
  // `world` must outlive this object, and must not run after it.
  explicit StateRollback(World& world) : world_(world) {}

  // Saves a snapshot without the key-value store, in place of the last one.
  void Save();
  void Restore();
  // Drops any snapshot of the history that a restore has just undone.
  void OnRestored();

  bool has_snapshot() const { return !archive_.empty(); }
  const absl::Status& refusal() const { return refusal_; }
  int restores() const { return restores_; }

 private:
  void Download(server::ArchiveResponse saved, int restores);

  World& world_;
  std::string archive_;
  std::string restoring_;
  absl::Status refusal_;
  int restores_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_STATE_ROLLBACK_H_
