// The event in a volume's history that says which backup its data came from.
// The volume's later backups keep this event in their labels.

#ifndef JACO_JOBS_MODEL_RESTORE_EVENT_H_
#define JACO_JOBS_MODEL_RESTORE_EVENT_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/model/volume.pb.h"

namespace jaco::jobs {

// The message of the event with which an import replaces a volume's data.
inline constexpr char kImportedEvent[] = "Imported";

struct RestoreSource {
  std::string backup_id;  // The first eight digits.
  int64_t unix_ms = 0;    // The time of that backup, in whole seconds.
};

std::string DescribeRestore(const VolumeSnapshot& backup,
                            absl::string_view repository);
// Returns nothing unless DescribeRestore has made the message.
std::optional<RestoreSource> ParseRestoreEvent(absl::string_view message);

// Returns the event of the restore that the copy's data goes back to, or null.
const VolumeEvent* LastRestoreOf(const Volume& copy);
// Returns the backup that this event names.
std::optional<RestoreSource> RestoreSourceOf(const Volume& copy);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_RESTORE_EVENT_H_
