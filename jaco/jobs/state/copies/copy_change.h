// The part of the state machine for the copies of volumes.

#ifndef JACO_JOBS_STATE_COPIES_COPY_CHANGE_H_
#define JACO_JOBS_STATE_COPIES_COPY_CHANGE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/state/change.h"
#include "jaco/jobs/state/copies/copy_queries.h"

namespace jaco::jobs {

inline constexpr char kDeletedEvent[] = "Deleted";

// Returns the time of the copy's last event, or 0. A deletion does not count,
// because it says nothing about the age of the data.
int64_t ChangeTimeOf(const Volume& copy);

absl::Status NoSuchVolume();
absl::Status VolumeConflict(const Volume& volume, absl::string_view text);
absl::Status CheckVolumeSettings(const Volume& volume);

// A complete copy is never overwritten. Every operation fills a new one, and
// then changes which copy is current.
class CopyChange {
 public:
  // `change` must outlive this object.
  explicit CopyChange(Change& change)
      : change_(change), tables_(change.tables_) {}

  absl::Status Run(const VolumeCommand& command);
  // Takes each unfinished operation as far as the state allows.
  void AdvanceAll();
  // Marks an unused copy as deleted. A current one takes its copies along.
  absl::Status Delete(const Volume& row, const VolumeDelete& request);
  // Removes the copies that are not current from a node that is purged.
  void ForgetCopiesOn(const std::string& host_id);
  // Notes that the operator has provided a volume of this name.
  void MarkRestored(const Volume& volume);

 private:
  // Defined in copy_change.cc.
  // Changes the state of a copy, and saves it. Returns its ID.
  std::string SetState(Volume copy, VolumeState state,
                       const std::string& message);
  void Erase(const Volume& row);
  // Keeps the volume's standbys and retired copies until they are deleted.
  void KeepEarlierCopies(const Volume& volume);
  void StopUsersOf(const Volume& copy);
  void RemoveIfOrphaned(const std::string& id);
  absl::Status SetStandby(const VolumeCommand::SetStandby& request);
  absl::Status PutRepository(BackupRepository repository);
  absl::Status DeleteRepository(const std::string& name);
  void Audit(absl::string_view action, absl::string_view name) const;

  // Defined in copy_start.cc.
  absl::Status Start(const VolumeStart& request);

  // Defined in copy_operations.cc. `Save` stores a changed operation.
  void Save(VolumeOperation operation);
  // Returns why the operation cannot go on, or an empty string.
  std::string ObstacleTo(const VolumeOperation& operation) const;
  void Advance(const VolumeOperation& known);
  absl::Status EndOnRequest(const std::string& id, bool has_imported);
  void OnCopied(VolumeOperation operation);
  void RetireSources(VolumeOperation operation, VolumeOperation::Phase phase);
  void AskWhenUnused(const Volume& found);
  void Switch(VolumeOperation operation);
  void Activate(const VolumeOperation& operation,
                const VolumeOperation::Item& item);
  void Fail(VolumeOperation operation, const std::string& error);
  void End(VolumeOperation operation, VolumeOperation::Phase phase);
  void NoteOutcome(const VolumeOperation& operation);

  // Defined in copy_checks.cc.
  void ChangeBackupIds(const std::string& name, const BackupChanges& changes);
  // Remembers the backups that a finished operation has made.
  void NoteBackups(const VolumeOperation& operation);
  // Returns the error of a check whose listing lacks backups, or an empty
  // string. Each volume then gets the time of the newest backup that is left.
  std::string NoteLostBackups(const VolumeOperation& check);
  void OnChecked(VolumeOperation operation);

  // Defined in copy_reports.cc.
  void Take(const std::string& host_id, const VolumeReport::Directory& found);
  void Take(const std::string& host_id, const VolumeResult& result);
  void AddFound(const std::string& host_id,
                const VolumeReport::Directory& found);
  void YieldToLabel(Volume row, const Volume& label);
  // Returns the current copy if the labelled one has replaced it, or null.
  const Volume* OlderThan(const Volume& label) const;
  void SuspendOlderThan(const Volume& label);
  void FailOperationOn(const Volume& copy);

  Change& change_;
  JobTables& tables_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_COPIES_COPY_CHANGE_H_
