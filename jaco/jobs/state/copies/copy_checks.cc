// Notices backups that something else has deleted. restic finds no fault in
// such a repository, and a pruning would destroy what is left of them.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/state/copies/copy_change.h"

namespace jaco::jobs {
namespace {

struct OutdatedBackup {
  const Volume* volume;
  std::optional<int64_t> listed_ms;  // The time of its newest backup, if any.
};

// Returns the volumes whose last recorded backup is newer than any in the
// listing of `check`.
std::vector<OutdatedBackup> OutdatedBackups(const JobTables& tables,
                                            const VolumeOperation& check) {
  std::map<std::string, int64_t> newest;
  for (const VolumeSnapshot& one : check.result().snapshots()) {
    if (one.has_volume()) {
      int64_t& unix_ms = newest[FullNameOf(one.volume())];
      unix_ms = std::max(unix_ms, one.unix_ms());
    }
    if (one.id().empty()) return {};  // The listing is incomplete.
  }
  // These backups may have been stored after the listing.
  for (const auto& [id, other] : tables.operations()) {
    if (other.kind() != COPY_KIND_BACKUP ||
        other.modify_index() < check.create_index())
      continue;
    for (const auto& item : other.items())
      newest[other.name_space() + "/" + item.name()] = INT64_MAX;
  }
  std::vector<OutdatedBackup> outdated;
  for (const auto& [id, volume] : tables.volumes()) {
    const CopyStatus& status =
        StatusOf(volume.statuses(), COPY_KIND_BACKUP, check.repository());
    if (!IsCurrent(volume) || status.success_unix_ms() == 0) continue;
    const auto listed = newest.find(FullNameOf(volume));
    if (listed == newest.end()) {
      outdated.push_back({&volume, std::nullopt});
    } else if (listed->second < status.success_unix_ms()) {
      outdated.push_back({&volume, listed->second});
    }
  }
  return outdated;
}

// Another check may have pruned some since this one began.
std::vector<uint32_t> LostBackupIds(const JobTables& tables,
                                    const VolumeOperation& check) {
  const auto& reported = check.result().changes().lost();
  const std::set<uint32_t> absent(reported.begin(), reported.end());
  std::vector<uint32_t> lost;
  for (const uint32_t id :
       tables.FindRepository(check.repository())->backup_ids()) {
    if (absent.contains(id)) lost.push_back(id);
  }
  return lost;
}

std::string DescribeLostBackups(const std::string& repository,
                                const std::vector<uint32_t>& ids,
                                const std::vector<const Volume*>& volumes) {
  std::string text;
  if (!ids.empty())
    text = absl::StrCat(ids.size(), " of its backups (",
                        ids.size() > 1 ? "the newest was " : "",
                        absl::Hex(ids.back(), absl::kZeroPad8), ")");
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

// The read counts even if the pruning after it fails.
void NoteDataRead(const VolumeOperation& check, JobTables& tables) {
  const BackupRepository* known = tables.FindRepository(check.repository());
  if (known == nullptr) return;
  BackupRepository repository = *known;
  CopyStatus& status =
      MutableStatusOf(*repository.mutable_statuses(), COPY_KIND_PRUNE);
  const bool has_read_part = check.result().has_read_part();
  if (status.parts_read() == 0 || !has_read_part)
    status.set_parts_unix_ms(check.create_unix_ms());
  status.set_parts_read(has_read_part ? (status.parts_read() + 1) % kCheckParts
                                      : 0);
  if (status.parts_read() == 0) status.set_read_unix_ms(status.parts_unix_ms());
  tables.Put(std::move(repository));
}

}  // namespace

void CopyChange::ChangeBackupIds(const std::string& name,
                                 const BackupChanges& changes) {
  const BackupRepository* row = tables_.FindRepository(name);
  if (row == nullptr) return;
  std::set<uint32_t> skipped(changes.lost().begin(), changes.lost().end());
  skipped.insert(changes.expired().begin(), changes.expired().end());
  BackupRepository repository = *row;
  auto& ids = *repository.mutable_backup_ids();
  ids.Clear();
  for (const auto* part : {&row->backup_ids(), &changes.added()}) {
    for (const uint32_t id : *part) {
      if (skipped.insert(id).second) ids.Add(id);
    }
  }
  if (ids.size() > kBackupIdsMax)
    ids.erase(ids.begin(), ids.end() - kBackupIdsMax);
  tables_.Put(std::move(repository));
}

// A backup is stored even if its second hook then fails.
void CopyChange::NoteBackups(const VolumeOperation& operation) {
  if (!AddsBackup(operation.kind())) return;
  BackupChanges changes;
  for (const VolumeSnapshot& one : operation.result().snapshots())
    changes.add_added(ShortBackupId(one.id()));
  ChangeBackupIds(operation.repository(), changes);
}

std::string CopyChange::NoteLostBackups(const VolumeOperation& check) {
  const std::vector<uint32_t> ids = LostBackupIds(tables_, check);
  const auto outdated = OutdatedBackups(tables_, check);
  // A node's clock can make a backup look older, so a time proves no loss.
  std::vector<const Volume*> lost;
  for (const OutdatedBackup& one : outdated) {
    if (!one.listed_ms.has_value()) lost.push_back(one.volume);
  }
  if (lost.empty() && ids.empty()) return "";
  std::string error = DescribeLostBackups(check.repository(), ids, lost);
  for (const OutdatedBackup& one : outdated) {
    Volume volume = *one.volume;
    for (CopyStatus& status : *volume.mutable_statuses()) {
      if (status.repository() == check.repository())
        status.set_success_unix_ms(one.listed_ms.value_or(0));
    }
    change_.Save(std::move(volume));
  }
  return error;
}

// The final step may fail halfway, so the expired IDs are dropped before it.
void CopyChange::OnChecked(VolumeOperation operation) {
  if (operation.phase() == VolumeOperation::PHASE_FINISHING)
    return End(std::move(operation), VolumeOperation::PHASE_DONE);
  NoteDataRead(operation, tables_);
  const std::string error = NoteLostBackups(operation);
  operation.mutable_result()->clear_snapshots();
  if (!error.empty() && !operation.accepts_loss())
    return Fail(std::move(operation), error);
  ChangeBackupIds(operation.repository(), operation.result().changes());
  operation.set_phase(VolumeOperation::PHASE_FINISHING);
  Save(std::move(operation));
}

}  // namespace jaco::jobs
