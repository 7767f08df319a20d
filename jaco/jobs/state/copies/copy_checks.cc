// Notices backups that something else has deleted. restic finds no fault in
// such a repository, and a pruning would destroy what is left of them.

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/state/copies/copy_change.h"

namespace jaco::jobs {
namespace {

// Returns the volumes whose recorded backups are not in the listing of `check`.
std::vector<const Volume*> VolumesWithLostBackups(
    const JobTables& tables, const VolumeOperation& check) {
  std::set<std::string> names;
  for (const VolumeSnapshot& one : check.result().snapshots()) {
    if (one.has_volume()) names.insert(FullNameOf(one.volume()));
    if (one.id().empty()) return {};  // The listing is incomplete.
  }
  // These backups may have been stored after the listing.
  for (const auto& [id, other] : tables.operations()) {
    if (other.kind() != COPY_KIND_BACKUP ||
        other.modify_index() < check.create_index())
      continue;
    for (const auto& item : other.items())
      names.insert(other.name_space() + "/" + item.name());
  }
  std::vector<const Volume*> lost;
  for (const auto& [id, volume] : tables.volumes()) {
    const CopyStatus& status =
        StatusOf(volume.statuses(), COPY_KIND_BACKUP, check.repository());
    if (IsCurrent(volume) && status.success_unix_ms() != 0 &&
        !names.contains(FullNameOf(volume)))
      lost.push_back(&volume);
  }
  return lost;
}

// A backup is stored even if its second hook then fails.
bool HasStoredBackup(const VolumeOperation& operation) {
  return AddsBackup(operation.kind()) && !IsActive(operation) &&
         (operation.phase() == VolumeOperation::PHASE_DONE ||
          !operation.result().snapshots().empty());
}

// Returns how many backups were counted too late for the listing of `check`.
uint64_t BackupsAfter(const JobTables& tables, const VolumeOperation& check) {
  std::set<std::string> listed;
  for (const VolumeSnapshot& one : check.result().snapshots())
    listed.insert(one.id());
  return absl::c_count_if(tables.operations(), [&](const auto& entry) {
    const VolumeOperation& other = entry.second;
    const auto& made = other.result().snapshots();
    return HasStoredBackup(other) && other.repository() == check.repository() &&
           other.modify_index() > check.create_index() &&
           (made.empty() || !listed.contains(made[0].id()));
  });
}

// These may be in a listing already, and will be counted when they end.
uint64_t UnfinishedBackups(const JobTables& tables,
                           const std::string& repository) {
  return absl::c_count_if(tables.copies().active, [&](const auto& entry) {
    return AddsBackup(entry.second->kind()) &&
           entry.second->repository() == repository;
  });
}

std::string DescribeLostBackups(const std::string& repository, uint64_t count,
                                const std::vector<const Volume*>& volumes) {
  std::string text = absl::StrCat(count, " of its backups");
  if (!volumes.empty())
    text = "all backups of volume " + FullNameOf(*volumes[0]);
  if (volumes.size() > 1)
    absl::StrAppend(&text, " and of ", volumes.size() - 1, " more");
  return absl::StrCat(
      "the repository has lost ", text,
      ", so nothing was pruned; find out what has deleted them, and try "
      "`restic recover`. To go on without them, or after a restore of the "
      "servers, run `jaco volume repository check ",
      repository, " --accept-loss`");
}

}  // namespace

void CopyChange::SetBackupCount(const std::string& name, uint64_t count) {
  BackupRepository repository = *tables_.FindRepository(name);
  repository.set_backup_count(count);
  tables_.Put(std::move(repository));
}

void CopyChange::CountBackup(const VolumeOperation& operation) {
  const BackupRepository* row = tables_.FindRepository(operation.repository());
  if (row != nullptr && HasStoredBackup(operation))
    SetBackupCount(operation.repository(), row->backup_count() + 1);
}

std::string CopyChange::NoteLostBackups(const VolumeOperation& check) {
  const uint64_t expected =
      tables_.FindRepository(check.repository())->backup_count();
  const uint64_t found =
      check.result().found_count() + BackupsAfter(tables_, check);
  const auto lost = VolumesWithLostBackups(tables_, check);
  if (lost.empty() && found >= expected) return "";
  const std::string error =
      DescribeLostBackups(check.repository(), expected - found, lost);
  for (const Volume* row : lost) {
    Volume volume = *row;
    for (CopyStatus& status : *volume.mutable_statuses()) {
      if (status.repository() == check.repository())
        status.clear_success_unix_ms();
    }
    change_.Save(std::move(volume));
  }
  // The count is 0 once the operator has accepted the loss.
  return expected == 0 ? "" : error;
}

// The count falls before anything is deleted, because the final step may fail.
void CopyChange::OnChecked(VolumeOperation operation) {
  const bool has_pruned = operation.phase() == VolumeOperation::PHASE_FINISHING;
  const std::string error = has_pruned ? "" : NoteLostBackups(operation);
  operation.mutable_result()->clear_snapshots();
  if (!error.empty()) return Fail(std::move(operation), error);
  const uint64_t kept = operation.result().kept_count();
  SetBackupCount(operation.repository(),
                 kept - std::min(kept, UnfinishedBackups(
                                           tables_, operation.repository())));
  if (has_pruned) return End(std::move(operation), VolumeOperation::PHASE_DONE);
  operation.set_phase(VolumeOperation::PHASE_FINISHING);
  Save(std::move(operation));
}

}  // namespace jaco::jobs
