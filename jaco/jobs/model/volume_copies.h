// Limits and helper functions for the copies of volumes, shared by all layers.

#ifndef JACO_JOBS_MODEL_VOLUME_COPIES_H_
#define JACO_JOBS_MODEL_VOLUME_COPIES_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/volume.pb.h"

namespace jaco::jobs {

inline constexpr uint32_t kDataSafetyLevel = 10;

// How long a deleted volume, or the source of a move, is kept.
inline constexpr Duration kDeletedVolumeTime = Seconds(7 * 24 * 3600);
inline constexpr int kOperationItemsMax = 32;
inline constexpr size_t kActiveOperationsMax = 64;
inline constexpr size_t kRepositoriesMax = 16;
inline constexpr int kSnapshotsMax = 500;
inline constexpr int kBackupIdsMax = 16384;
inline constexpr int kReportDirectoriesMax = 32;
inline constexpr size_t kVolumeReportBytesMax = 512 << 10;
// The scheduled checks of a large repository read its data in this many parts.
inline constexpr uint32_t kCheckParts = 7;
inline constexpr size_t kLabelBytesMax = 8 << 10;

// The node attributes with the address and the public key by which agents copy
// volumes between each other.
inline constexpr absl::string_view kTransferAddress = "unique.transfer.address";
inline constexpr absl::string_view kTransferKey = "unique.transfer.key";

// The actions of a task that run before and after a backup of its volumes.
inline constexpr absl::string_view kPreBackupAction = "pre-backup";
inline constexpr absl::string_view kPostBackupAction = "post-backup";

// Returns true if the node's agent has feature level 10.
bool HasLevel10Agent(const Host& host);

inline bool IsCurrent(const Volume& copy) {
  return copy.state() == VOLUME_STATE_CURRENT;
}
inline const std::string& DirectoryOf(const Volume& copy) {
  return copy.directory().empty() ? copy.id() : copy.directory();
}
inline const std::string& OriginOf(const Volume& copy) {
  return copy.origin_id().empty() ? copy.id() : copy.origin_id();
}
inline std::string FullNameOf(const Volume& copy) {
  return copy.name_space() + "/" + copy.name();
}
inline uint64_t LastEventOf(const Volume& copy) {
  return copy.history().empty() ? 0 : copy.history().rbegin()->id();
}
// Returns true if the agent has stored the row's state in the label.
inline bool IsLabelled(const Volume& row) {
  return row.has_labelled_event() && row.labelled_event() == LastEventOf(row);
}
// Returns a word such as "standby".
std::string StateName(VolumeState state);

// Returns the part of a row that an agent stores, with `directory` filled in.
Volume LabelOf(const Volume& row);
// Returns true if the row's history continues the label's. Otherwise the
// servers or the node's disk have been restored, and the label takes priority.
bool LabelFits(const Volume& row, const Volume& label);
// Returns hashes of the name and of the directory, in the high and low halves.
uint64_t LabelKey(const Volume& copy);

inline bool IsActive(const VolumeOperation& operation) {
  return operation.phase() < VolumeOperation::PHASE_DONE;
}
inline bool UsesRepository(CopyKind kind) { return kind >= COPY_KIND_BACKUP; }
inline bool AddsBackup(CopyKind kind) {
  return kind == COPY_KIND_BACKUP || kind == COPY_KIND_CLUSTER_BACKUP;
}
inline bool CopiesFromPeer(CopyKind kind) {
  return kind == COPY_KIND_MOVE || kind == COPY_KIND_REFRESH;
}
// Returns a word such as "move".
std::string KindName(CopyKind kind);

using CopyStatuses = google::protobuf::RepeatedPtrField<CopyStatus>;
// Returns an empty status if no such operation has finished.
const CopyStatus& StatusOf(const CopyStatuses& statuses, CopyKind kind,
                           absl::string_view repository = "");
// Adds the status if there is none.
CopyStatus& MutableStatusOf(CopyStatuses& statuses, CopyKind kind,
                            const std::string& repository = "");

inline bool IsDamaged(const BackupRepository& repository) {
  return StatusOf(repository.statuses(), COPY_KIND_PRUNE).is_damaged();
}

// Returns the value of the first eight hexadecimal digits, which restic shows.
uint32_t ShortBackupId(absl::string_view id);
// Compares the backups that a step has `found`, newest first, with those that
// the repository must have.
BackupChanges CompareBackups(const BackupRepository& repository,
                             const std::vector<std::string>& found,
                             const std::set<std::string>& expired);

// Returns true if the repository has scheduled backups of the volume.
bool IsScheduledIn(const BackupRepository& repository, const Volume& volume);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_VOLUME_COPIES_H_
