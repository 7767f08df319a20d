#include "jaco/sim/cluster/jobs/state_rollback.h"

#include <utility>

#include "absl/functional/any_invocable.h"
#include "jaco/ops/backup/backup_format.h"

namespace jaco::sim {

void AtLeader(World& world, absl::AnyInvocable<void(server::Server&)> call) {
  const NodeNumber leader = world.Leader();
  if (leader == kWorld) return;
  world.queue().Schedule(world.now(), kWorldOwner, {EventKind::kClient, leader},
                         [&world, leader, call = std::move(call)]() mutable {
                           if (server::Server* up = world.node(leader).server())
                             call(*up);
                         });
}

bool CompletesRestore(const fsm::Command& command) {
  const fsm::RestorePiece& piece = command.state_restore().piece();
  return piece.total() > 0 &&
         piece.offset() + piece.data().size() == piece.total();
}

void StateRollback::Save() {
  AtLeader(world_, [this](server::Server& leader) {
    leader.Get<server::BackupApi>().SaveSnapshot(
        server::Caller::Local(), /*stale=*/false,
        [this, restores = restores_](const auto& saved) {
          if (saved.ok()) Download(*saved, restores);
        });
  });
}

void StateRollback::Download(server::ArchiveResponse saved, int restores) {
  if (const auto parts = saved.parts) {
    return parts->Next([this, saved, restores](const auto& next) mutable {
      if (!next.ok()) return;
      if (next->empty()) saved.parts = nullptr;
      saved.archive += *next;
      Download(saved, restores);
    });
  }
  const auto content = server::DecodeBackup(saved.archive);
  if (!content.ok()) {
    return world_.findings().Report("backup_is_whole",
                                    content.status().ToString());
  }
  if (restores == restores_) archive_ = server::EncodeBackup(*content).value();
}

// An earlier request may still take effect, so a repetition uses its snapshot.
void StateRollback::Restore() {
  AtLeader(world_, [this](server::Server& leader) {
    if (restoring_.empty()) restoring_ = archive_;
    leader.Get<server::BackupApi>().RestoreSnapshot(
        server::Caller::Local(), {.archive = restoring_},
        [this](const auto& restored) { refusal_ = restored.status(); });
  });
}

void StateRollback::OnRestored() {
  ++restores_;
  if (!restoring_.empty()) archive_ = std::exchange(restoring_, "");
}

}  // namespace jaco::sim
