// Takes operations on volumes through their phases.

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/restore_event.h"
#include "jaco/jobs/state/copies/copy_change.h"
#include "jaco/jobs/state/teams.h"

namespace jaco::jobs {
namespace {

// Requested and scheduled operations are counted separately, so that frequent
// backups do not remove a result before its client has read it.
constexpr size_t kFinishedOperationsKept = kActiveOperationsMax;

// An agent labels a copy as retired only after its tasks have exited.
bool AreSourcesOutOfUse(const JobTables& tables,
                        const VolumeOperation& operation) {
  return absl::c_all_of(operation.items(), [&](const auto& item) {
    const Volume* source = tables.FindVolume(item.source_id());
    return source == nullptr || !IsHostReady(tables, source->host_id()) ||
           (tables.UsersOf(*source).empty() &&
            (IsLabelled(*source) || source->missing()));
  });
}

// Returns the found copies whose tasks must exit before the operation switches.
std::vector<const Volume*> FoundRivalsOf(const JobTables& tables,
                                         const VolumeOperation& operation) {
  std::vector<const Volume*> rivals;
  if (operation.kind() == COPY_KIND_MOVE) return rivals;
  for (const VolumeOperation::Item& item : operation.items()) {
    for (const auto& [id, copy] :
         tables.copies().Named(operation.name_space(), item.name())) {
      if (id != item.target_id() && copy->state() == VOLUME_STATE_FOUND &&
          !copy->missing() &&
          WhyHostCannotCopy(tables, copy->host_id()).empty())
        rivals.push_back(copy);
    }
  }
  return rivals;
}

bool AreRivalsOutOfUse(const JobTables& tables,
                       const VolumeOperation& operation) {
  return absl::c_all_of(FoundRivalsOf(tables, operation),
                        [](const Volume* one) { return IsLabelled(*one); });
}

void SetCopyStatus(const VolumeOperation& operation, int64_t now_ms,
                   const std::string& repository, CopyStatuses& statuses) {
  CopyStatus& status = MutableStatusOf(statuses, operation.kind(), repository);
  const bool failed = operation.phase() == VolumeOperation::PHASE_FAILED;
  status.set_error(operation.result().error());
  status.set_failure_unix_ms(failed ? now_ms : 0);
  status.set_is_damaged(
      failed && operation.kind() == COPY_KIND_PRUNE &&
      (status.is_damaged() || operation.result().found_damage()));
  if (failed) return;
  status.set_success_unix_ms(operation.create_unix_ms());
  status.set_is_partial(operation.is_partial());
}

constexpr char kDamageFound[] =
    "a backup, restore or check has found missing or corrupt data, so backups "
    "may be lost";

// Returns the running checks that must not pass, because they may have read or
// skipped the data that `finder` has found to be corrupt.
std::vector<VolumeOperation> ChecksThatMissDamage(
    const JobTables& tables, const VolumeOperation& finder) {
  std::vector<VolumeOperation> checks;
  if (!finder.result().found_damage()) return checks;
  for (const auto& [id, one] : tables.copies().active) {
    if (one->kind() != COPY_KIND_PRUNE || id == finder.id() ||
        one->repository() != finder.repository())
      continue;
    // Its own failure must not fail `finder` in turn.
    checks.emplace_back(*one).mutable_result()->clear_found_damage();
  }
  return checks;
}

// Records damage that a backup or restore has found as a failed check, which
// only a successful one clears. It does so once, or the retry would be
// postponed.
void NoteDamage(const VolumeOperation& operation, int64_t now_ms,
                JobTables& tables) {
  const BackupRepository* known = tables.FindRepository(operation.repository());
  if (known == nullptr || operation.kind() == COPY_KIND_PRUNE ||
      !operation.result().found_damage() || IsDamaged(*known))
    return;
  VolumeOperation check;
  check.set_kind(COPY_KIND_PRUNE);
  check.set_phase(VolumeOperation::PHASE_FAILED);
  check.mutable_result()->set_found_damage(true);
  check.mutable_result()->set_error(kDamageFound);
  BackupRepository repository = *known;
  SetCopyStatus(check, now_ms, "", *repository.mutable_statuses());
  tables.Put(std::move(repository));
}

// The status reserves the repository for servers; see WhyHostMayNotOpen.
void NoteClusterBackups(const VolumeResult& listing, CopyStatuses& statuses) {
  if (absl::c_any_of(listing.snapshots(), [](const VolumeSnapshot& one) {
        return !one.id().empty() && !one.has_volume();
      }))
    MutableStatusOf(statuses, COPY_KIND_CLUSTER_BACKUP);
}

// A team's repository must not start out with the backups of others, nor a
// shared one with only those of a team.
std::string WhyListingIsForeign(const JobTables& tables,
                                const VolumeOperation& operation,
                                const BackupRepository& repository) {
  if (operation.kind() != COPY_KIND_OPEN ||
      StatusOf(repository.statuses(), COPY_KIND_OPEN).success_unix_ms() != 0)
    return "";
  std::set<std::string> owners;
  for (const VolumeSnapshot& one : operation.result().snapshots()) {
    if (one.has_volume()) {
      owners.insert(one.volume().name_space());
    } else if (!one.id().empty() && repository.team_pools().empty()) {
      return "";  // No team's node can use one with the cluster's backups.
    }
  }
  const std::string why = WhyBackupsAreForeign(tables, repository, owners);
  return why.empty() ? "" : "the location is in use: " + why;
}

bool IsUnlistedMark(const std::string& name) { return name.ends_with("/*"); }

// Returns kUnlistedVolumes if the listing of an OPEN leaves out volumes. Also
// returns "NAMESPACE/*" for each namespace, if the listing has them all. It has
// if one occurs twice, because agents first list one backup of each.
std::set<std::string> UnlistedMarksOf(const VolumeResult& listing) {
  std::set<std::string> marks;
  bool is_incomplete = false, has_all_namespaces = false;
  for (const VolumeSnapshot& one : listing.snapshots()) {
    if (one.has_volume()) {
      has_all_namespaces |=
          !marks.insert(one.volume().name_space() + "/*").second;
    } else {
      is_incomplete |= one.id().empty();
    }
  }
  if (!is_incomplete || !has_all_namespaces) marks.clear();
  if (is_incomplete) marks.insert(kUnlistedVolumes);
  return marks;
}

// If the target is on the standby's node, the two nodes swap their roles.
void MoveStandby(Volume& source, Volume& target) {
  if (source.has_standby()) *target.mutable_standby() = source.standby();
  if (target.standby().host_id() == target.host_id())
    target.mutable_standby()->set_host_id(source.host_id());
  source.clear_standby();
}

std::string DescribeArrival(const JobTables& tables,
                            const VolumeOperation& operation,
                            const std::string& name) {
  if (operation.kind() == COPY_KIND_MOVE)
    return "Moved from node " + HostNameOf(tables, operation.peer_id());
  if (operation.kind() != COPY_KIND_RESTORE)
    return operation.kind() == COPY_KIND_IMPORT ? kImportedEvent : "Adopted";
  for (const VolumeSnapshot& backup : operation.result().snapshots()) {
    if (backup.volume().name() == name)
      return DescribeRestore(backup, operation.repository());
  }
  return "Restored from repository " + operation.repository();
}

}  // namespace

void CopyChange::Save(VolumeOperation operation) {
  if (operation.has_result()) operation.mutable_result()->clear_changes();
  operation.set_modify_index(change_.index());
  operation.set_modify_unix_ms(change_.now());
  tables_.Put(std::move(operation));
}

std::string CopyChange::ObstacleTo(const VolumeOperation& operation) const {
  const bool reads_sources =
      CopiesFromPeer(operation.kind()) || operation.kind() == COPY_KIND_BACKUP;
  for (const std::string& id : {operation.host_id(), operation.peer_id()}) {
    std::string why = id.empty() ? "" : WhyHostCannotCopy(tables_, id);
    if (!why.empty()) return why;
  }
  if (UsesRepository(operation.kind())) {
    const BackupRepository* row =
        tables_.FindRepository(operation.repository());
    if (row == nullptr) return "the repository was removed";
    std::string why = WhyHostMayNotOpen(tables_, operation.host_id(), *row);
    if (why.empty()) why = WhyListingIsForeign(tables_, operation, *row);
    if (!why.empty()) return why;
  }
  for (const VolumeOperation::Item& item : operation.items()) {
    for (const std::string& id :
         {reads_sources ? item.source_id() : "", item.target_id()}) {
      const Volume* copy = tables_.FindVolume(id);
      if (id.empty() || (copy != nullptr && !copy->missing())) continue;
      return absl::StrCat(
          "a directory of volume ", item.name(),
          " is missing or cannot be created; check the node's disk");
    }
  }
  return "";
}

void CopyChange::AdvanceAll() {
  // One operation's failure can end others.
  std::vector<std::string> ids;
  for (const auto& [id, one] : tables_.copies().active) ids.emplace_back(id);
  for (const std::string& id : ids) {
    const VolumeOperation* one = tables_.FindOperation(id);
    if (one != nullptr && IsActive(*one)) Advance(*one);
  }
}

void CopyChange::Advance(const VolumeOperation& known) {
  if (known.phase() == VolumeOperation::PHASE_SWITCHING) {
    if (AreRivalsOutOfUse(tables_, known) && AreSourcesOutOfUse(tables_, known))
      Switch(known);
  } else if (const std::string why = ObstacleTo(known); !why.empty()) {
    Fail(known, why);
  } else if (known.phase() == VolumeOperation::PHASE_STOPPING &&
             AreSourcesOutOfUse(tables_, known)) {
    VolumeOperation operation = known;
    operation.set_phase(VolumeOperation::PHASE_FINISHING);
    Save(std::move(operation));
  }
}

absl::Status CopyChange::EndOnRequest(const std::string& id,
                                      bool has_imported) {
  const VolumeOperation* known = tables_.FindOperation(id);
  if (known == nullptr || (has_imported && known->kind() != COPY_KIND_IMPORT))
    return MakeError(ErrorCode::kNotFound, "operation not found");
  if (known->phase() < VolumeOperation::PHASE_SWITCHING) {
    has_imported ? OnCopied(*known) : Fail(*known, "cancelled");
    return absl::OkStatus();
  }
  const bool failed = known->phase() == VolumeOperation::PHASE_FAILED;
  if (failed != has_imported) return absl::OkStatus();
  return MakeError(ErrorCode::kConflict,
                   failed ? "the import has failed: " + known->result().error()
                          : "it is too late to cancel the operation");
}

void CopyChange::OnCopied(VolumeOperation operation) {
  if (operation.kind() == COPY_KIND_PRUNE)
    return OnChecked(std::move(operation));
  if (operation.kind() == COPY_KIND_MOVE &&
      operation.phase() == VolumeOperation::PHASE_COPYING) {
    return RetireSources(std::move(operation), VolumeOperation::PHASE_STOPPING);
  }
  if (operation.kind() == COPY_KIND_REFRESH) {
    for (const VolumeOperation::Item& item : operation.items()) {
      Volume copy = *tables_.FindVolume(item.target_id());
      for (const Volume* old : CopiesOf(tables_, copy, VOLUME_STATE_STANDBY))
        Erase(*old);
      copy.set_data_unix_ms(operation.create_unix_ms());
      SetState(std::move(copy), VOLUME_STATE_STANDBY,
               "Copied from node " + HostNameOf(tables_, operation.peer_id()));
    }
  } else if (!operation.items().empty() &&
             !operation.items(0).target_id().empty()) {
    return RetireSources(std::move(operation),
                         VolumeOperation::PHASE_SWITCHING);
  }
  End(std::move(operation), VolumeOperation::PHASE_DONE);
}

// A move retires its sources a second time before it switches. Servers that are
// restored to the middle of the move then cannot put the sources back in use.
void CopyChange::RetireSources(VolumeOperation operation,
                               VolumeOperation::Phase phase) {
  operation.set_phase(phase);
  if (operation.stop_unix_ms() == 0) operation.set_stop_unix_ms(change_.now());
  Save(operation);
  const bool is_final = phase == VolumeOperation::PHASE_SWITCHING;
  for (const VolumeOperation::Item& item : operation.items()) {
    const Volume* row = tables_.FindVolume(item.source_id());
    if (row == nullptr) continue;
    Volume source = *row;
    if (is_final) source.set_data_unix_ms(change_.now());
    SetState(source, VOLUME_STATE_RETIRED,
             absl::StrCat(is_final ? "Replaced by the copy on node "
                                   : "Stopped for a move to node ",
                          HostNameOf(tables_, operation.host_id())));
    StopUsersOf(source);
  }
  for (const Volume* rival : FoundRivalsOf(tables_, operation))
    AskWhenUnused(*rival);
}

// Restored servers have forgotten the tasks that use a found copy. The event
// asks its agent to report the label again once they have exited.
void CopyChange::AskWhenUnused(const Volume& found) {
  SetState(found, VOLUME_STATE_FOUND, "Waiting for its tasks to exit");
}

void CopyChange::Switch(VolumeOperation operation) {
  for (const VolumeOperation::Item& item : operation.items()) {
    if (tables_.FindVolume(item.target_id()) == nullptr ||
        tables_.VolumesNamed(operation.name_space(), item.name())
            .contains(operation.host_id())) {
      return Fail(operation,
                  "another volume has taken the place of " + item.name());
    }
  }
  for (const VolumeOperation::Item& item : operation.items())
    Activate(operation, item);
  change_.WakeSystemJobs(operation.host_id());
  End(std::move(operation), VolumeOperation::PHASE_DONE);
}

void CopyChange::Activate(const VolumeOperation& operation,
                          const VolumeOperation::Item& item) {
  Volume target = *tables_.FindVolume(item.target_id());
  target.clear_data_unix_ms();
  target.clear_expire_unix_ms();
  if (const Volume* row = tables_.FindVolume(item.source_id())) {
    Volume source = *row;
    StopUsersOf(source);
    MoveStandby(source, target);
    // Other data has no backup or standby yet.
    target.clear_statuses();
    if (operation.kind() == COPY_KIND_MOVE)
      *target.mutable_statuses() = source.statuses();
    source.clear_statuses();
    if (operation.kind() == COPY_KIND_MOVE)
      source.set_expire_unix_ms(change_.now() +
                                kDeletedVolumeTime.milliseconds());
    if (source.missing() && !source.has_labelled_event()) {
      tables_.Remove(*row);
    } else {
      RemoveIfOrphaned(change_.Save(std::move(source)));
    }
    for (auto it = tables_.claims().begin(); it != tables_.claims().end();) {
      const VolumeClaim& known = (it++)->second;
      if (known.volume_id() != item.source_id()) continue;
      VolumeClaim claim = known;
      claim.set_volume_id(target.id());
      claim.set_host_id(target.host_id());
      tables_.Put(std::move(claim));
    }
  } else if (operation.kind() != COPY_KIND_ADOPT) {
    // They may be all that is left of a found copy whose node is gone.
    KeepEarlierCopies(target);
  }
  // Restored servers have the policy in the copy that they took for current.
  for (const auto& [id, other] : Copies(tables_.copies().NamedLike(target))) {
    if (target.has_standby() || !other->has_standby() || IsCurrent(*other) ||
        OriginOf(*other) != OriginOf(target))
      continue;
    Volume former = *other;
    MoveStandby(former, target);
    change_.Save(std::move(former));
  }
  MarkRestored(target);
  SetState(std::move(target), VOLUME_STATE_CURRENT,
           DescribeArrival(tables_, operation, item.name()));
}

void CopyChange::Fail(VolumeOperation operation, const std::string& error) {
  const bool has_stopped =
      operation.phase() == VolumeOperation::PHASE_STOPPING ||
      operation.phase() == VolumeOperation::PHASE_FINISHING;
  for (const VolumeOperation::Item& item : operation.items()) {
    const Volume* source = tables_.FindVolume(item.source_id());
    const Volume* target = tables_.FindVolume(item.target_id());
    // Without a source, the target keeps services from starting empty.
    if (source == nullptr) continue;
    const bool was_used =
        target != nullptr && target->state() != VOLUME_STATE_INCOMING;
    if (target != nullptr && !was_used &&
        operation.phase() != VolumeOperation::PHASE_SWITCHING)
      Erase(*target);
    // After a restore, either label may show that the move has completed.
    if (has_stopped && !was_used && source->state() == VOLUME_STATE_RETIRED &&
        source->data_unix_ms() == 0 &&
        ReplacedBy(tables_, *source) == nullptr) {
      change_.WakeSystemJobs(source->host_id());
      SetState(*source, VOLUME_STATE_CURRENT, "The move has failed");
    }
  }
  operation.mutable_result()->set_error(error);
  End(std::move(operation), VolumeOperation::PHASE_FAILED);
}

void CopyChange::End(VolumeOperation operation, VolumeOperation::Phase phase) {
  operation.set_phase(phase);
  NoteOutcome(operation);
  std::vector<const VolumeOperation*> finished;
  for (const auto& [id, other] : tables_.operations()) {
    if (!IsActive(other) && other.scheduled() == operation.scheduled())
      finished.push_back(&other);
  }
  if (finished.size() >= kFinishedOperationsKept) {
    tables_.Remove(
        **absl::c_min_element(finished, [](const auto* a, const auto* b) {
          return a->modify_index() < b->modify_index();
        }));
  }
  const std::string peer_id = operation.peer_id();
  const std::string host_id = operation.host_id();
  Save(std::move(operation));
  change_.EndDrainIfEmpty(peer_id);
  change_.EndDrainIfEmpty(host_id);
}

void CopyChange::NoteOutcome(const VolumeOperation& operation) {
  if (CopiesFromPeer(operation.kind()) ||
      operation.kind() == COPY_KIND_BACKUP) {
    for (const VolumeOperation::Item& item : operation.items()) {
      for (const std::string& id : {item.source_id(), item.target_id()}) {
        const Volume* row = tables_.FindVolume(id);
        if (row == nullptr || !IsCurrent(*row)) continue;
        Volume volume = *row;
        SetCopyStatus(operation, change_.now(), operation.repository(),
                      *volume.mutable_statuses());
        change_.Save(std::move(volume));
      }
    }
  }
  NoteBackups(operation);
  NoteDamage(operation, change_.now(), tables_);
  for (const VolumeOperation& check : ChecksThatMissDamage(tables_, operation))
    Fail(check, kDamageFound);
  const BackupRepository* known =
      tables_.FindRepository(operation.repository());
  if (known == nullptr || operation.kind() < COPY_KIND_OPEN) return;
  BackupRepository repository = *known;
  if (operation.kind() == COPY_KIND_OPEN && known->has_undo() &&
      operation.create_index() > known->modify_index()) {
    repository.clear_undo();
    if (operation.phase() == VolumeOperation::PHASE_FAILED) {
      if (known->undo().empty()) return tables_.Remove(*known);
      repository.ParseFromString(known->undo());
      *repository.mutable_unrestored() = known->unrestored();
      *repository.mutable_backup_ids() = known->backup_ids();
      return tables_.Put(std::move(repository));
    }
    // A schedule says that the recovery is complete.
    auto& names = *repository.mutable_unrestored();
    if (repository.interval_ns() != 0)
      names.erase(std::remove_if(names.begin(), names.end(), IsUnlistedMark),
                  names.end());
  }
  if (operation.kind() == COPY_KIND_OPEN &&
      StatusOf(known->statuses(), COPY_KIND_OPEN).success_unix_ms() == 0) {
    std::set<std::string> names = UnlistedMarksOf(operation.result());
    for (const VolumeSnapshot& one : operation.result().snapshots()) {
      if (one.has_volume() && tables_.copies().NamedLike(one.volume()).empty())
        names.insert(FullNameOf(one.volume()));
    }
    repository.mutable_unrestored()->Assign(names.begin(), names.end());
    *repository.mutable_backup_ids() = operation.result().changes().added();
  }
  if (operation.kind() == COPY_KIND_OPEN)
    NoteClusterBackups(operation.result(), *repository.mutable_statuses());
  SetCopyStatus(operation, change_.now(), "", *repository.mutable_statuses());
  tables_.Put(std::move(repository));
}

}  // namespace jaco::jobs
