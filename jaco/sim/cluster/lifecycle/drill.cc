#include "jaco/sim/cluster/lifecycle/drill.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/lifecycle/backup_client.h"
#include "jaco/sim/cluster/lifecycle/daemon/daemon_steps.h"
#include "jaco/sim/cluster/lifecycle/data_dir_steps.h"
#include "jaco/sim/cluster/lifecycle/drill_archives.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/lifecycle/drill_data.h"
#include "jaco/sim/cluster/lifecycle/drill_etcd_api.h"
#include "jaco/sim/cluster/lifecycle/drill_formation.h"
#include "jaco/sim/cluster/lifecycle/drill_idle.h"
#include "jaco/sim/cluster/lifecycle/drill_members.h"
#include "jaco/sim/cluster/lifecycle/drill_migration.h"
#include "jaco/sim/cluster/lifecycle/drill_operator.h"
#include "jaco/sim/cluster/lifecycle/drill_recovery.h"
#include "jaco/sim/cluster/lifecycle/drill_restore.h"
#include "jaco/sim/cluster/lifecycle/site.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/stream.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {
namespace {

struct DrillStep {
  ClientKind::Share share;
  void (*run)(DrillContext&, DrillCluster&);
};

constexpr DrillStep kDrillSteps[] = {
    {{"drill-add", 2}, AddServer},
    {{"drill-remove", 4}, RemoveServer},
    {{"drill-transfer", 2}, MoveLeadership},
    {{"drill-autopilot", 1}, ConfigureAutopilot},
    {{"drill-rotate-ca", 2}, ReplaceAuthority},
    {{"drill-move", 2}, MoveServers},
    {{"drill-restart", 2}, RestartCluster},
    {{"drill-long-off", 1}, OutliveCertificates},
    {{"drill-upgrade", 2}, UpgradeFromRelease},
    {{"drill-mistakes", 1}, MakeMistakes},
    {{"drill-etcd-members", 3}, EditEtcdMembers},
    {{"drill-etcd-limits", 1}, ProbeEtcdLimits},
    {{"drill-no-quorum", 2}, ServeWithoutQuorum},
    {{"drill-restore", 4}, RestoreBackup},
    {{"drill-restore-etcd", 3}, RestoreEtcdSnapshot},
    {{"drill-roll-back", 2}, RollBackCluster},
    {{"drill-import", 4}, ImportIntoCluster},
    {{"drill-follow", 2}, FollowCluster},
    {{"drill-recover", 3}, RecoverQuorum},
    {{"drill-scrub", 2}, CorruptRaftFile},
    {{"drill-diverge", 2}, DivergeClusterState},
    {{"drill-clone", 1}, CloneDataDirectory},
    {{"drill-settings", 3}, ValidateSettings},
    {{"drill-terminate", 3}, TerminateServer},
};

// Checks the result of a step, and that the cluster accepts writes.
void ConcludeDrillStep(DrillContext& drill, DrillCluster& cluster) {
  if (!AwaitQuiet(drill, cluster)) return;
  VerifyMembers(drill, cluster);
  VerifyData(drill, cluster);
  VerifyEtcdFileReader(drill, cluster.data.store);
  WriteData(drill, cluster);
}

}  // namespace

ClientKind DrillClientKind(const SwarmOptions& options) {
  ClientKind kind{"drill",
                  options.restore ? 1 : 0,
                  std::max(options.fault_time / 6, Microseconds(100)),
                  {}};
  for (const DrillStep& step : kDrillSteps) kind.shares.push_back(step.share);
  return kind;
}

Drill::Drill(World& world, const std::vector<Operation>& operations)
    : world_(world) {
  if (!world.options().restore) return;
  backups_.emplace(world, operations);
  const ClientKind kind = DrillClientKind(world.options());
  for (const Operation& operation : operations) {
    if (kind.Includes(operation.what)) steps_.push_back(operation);
  }
}

void Drill::Finish() {
  if (backups_.has_value()) backups_->Finish();
}

void Drill::Run(uint64_t last_event) {
  context_ = std::make_unique<DrillContext>(
      DrillSite::Start{StreamSeed(world_.seed(), Stream::kLifecycle),
                       world_.now(), world_.skipped(), last_event},
      world_.trace(), world_.findings());
  DrillContext& drill = *context_;
  drill.rocksdb = world_.options().rocksdb;
  DrillCluster cluster = PlanCluster(drill, drill.prng.Between(1, 3));
  FormCluster(drill, cluster);
  WriteKeys(drill, cluster);
  ConcludeDrillStep(drill, cluster);
  for (const Operation& operation : steps_) {
    drill.prng = Prng(operation.draw);
    for (const DrillStep& step : kDrillSteps) {
      if (step.share.what == operation.what && drill.site.ok())
        step.run(drill, cluster);
    }
    ConcludeDrillStep(drill, cluster);
  }
  if (world_.options().idle_days > 0 && drill.site.ok()) {
    LeaveIdle(drill, cluster, world_.options().idle_days);
    ConcludeDrillStep(drill, cluster);
  }
  // This comes last, so that the steps above do not depend on the world.
  const std::optional<WorldBackup> backup =
      backups_.has_value() ? backups_->TakeResult() : std::nullopt;
  DestroyCluster(drill, cluster);
  if (backup.has_value()) RestoreWorldBackup(drill, *backup);
}

}  // namespace jaco::sim
