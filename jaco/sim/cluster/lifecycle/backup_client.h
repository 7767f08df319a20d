// Takes backups of a World during its faults, for the drill to restore.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_BACKUP_CLIENT_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_BACKUP_CLIENT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "jaco/fsm/cluster_state.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/lifecycle/scheduled_backups.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

// A backup and what it must contain.
struct WorldBackup {
  using Rows = std::vector<std::pair<std::string, std::string>>;

  std::string archive;
  raft::LogIndex index;
  Rows rows = {};  // RestorableRows of the committed log up to `index`.
  // The response to SampleKeysRequest at the backup's revision, if there was
  // one.
  std::optional<etcdserverpb::RangeResponse> keys = {};
};

// Returns the rows that a restore must not change.
WorldBackup::Rows RestorableRows(const fsm::ClusterState& state);
// Returns a request that counts all keys and reads the first few hundred.
ApiRequest SampleKeysRequest(int64_t revision);

// Checks that `backup` has the index and the revision that existed before it
// began. Returns its revision, or 0 if it has no keys.
int64_t CheckBackup(const WorldBackup& backup, raft::LogIndex committed,
                    int64_t revision_before, Findings& findings);

ClientKind BackupClientKind(const SwarmOptions& options);

class BackupClient {
 public:
  // `world` must outlive the client.
  BackupClient(World& world, const std::vector<Operation>& operations);

  // Starts no further backups.
  void Finish();
  void AfterEvent();
  // Waits for a scheduled backup, if there is a schedule, and then stops that.
  bool AwaitSchedule(Runner& runner);
  // Returns the last complete backup, if any.
  std::optional<WorldBackup> TakeResult();

 private:
  void Begin(NodeNumber server);
  void Schedule(NodeNumber server, Prng prng);
  void Download(NodeNumber server, int64_t revision_before);
  void ReadKeys(NodeNumber server, int64_t revision);

  World& world_;
  ApiClient client_;
  bool is_finished_ = false;
  std::optional<WorldBackup> backup_;
  std::optional<SimBackupSchedule> schedule_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_BACKUP_CLIENT_H_
