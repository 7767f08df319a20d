// Decides what is wrong with the data of a group, and what to do about it.

#ifndef JACO_JOBS_HEALTH_VOLUME_HEALTH_H_
#define JACO_JOBS_HEALTH_VOLUME_HEALTH_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Returns a text such as "`jaco volume adopt db`".
std::string VolumeCommandText(absl::string_view verb,
                              absl::string_view name_space,
                              absl::string_view name);
// Returns the path of the volume's page in the web UI.
std::string VolumeLink(const Volume& volume);
// Returns a text such as "2h5m".
std::string CopyAgeText(int64_t unix_ms, int64_t now_ms);

// Returns true if the node has had the volume's directory, and has it no more.
inline bool HasLostDirectory(const Volume& volume) {
  return volume.missing() && volume.has_labelled_event() && !volume.deleting();
}
// Returns true for found data, unless a node only sees another node's directory
// on a shared disk.
bool IsStrayCopy(const JobTables& tables, const Volume& copy);
// Returns stray data that may be meant instead of a current volume, or null.
const Volume* RivalOf(const JobTables& tables, const Volume& volume);
// Returns the volume's newest standby copy on another node, or null.
const Volume* NewestStandbyOf(const JobTables& tables, const Volume& volume);
// A retired copy is dated by its replacement. Only a move shows that it had the
// latest data then. Another copy may be an old backup that was tried briefly.
bool WasRetiredByMove(const Volume& copy);
// Returns the volume's newest copy that a move has retired after `unix_ms`, and
// that can be adopted now, or null.
const Volume* RetiredAfter(const JobTables& tables, const Volume& volume,
                           int64_t unix_ms);
// Returns when a found copy was last put into use. Returns 0 for other copies,
// and for those whose data has a known time.
int64_t UseTimeOf(const Volume& copy);

// Returns how to get a current volume back from a copy, as a clause that begins
// with ", or", or an empty string if no copy is known.
std::string RecoveryAdvice(const JobTables& tables, const Volume& volume,
                           int64_t now_ms);

// Returns what to do if the repository's node was purged, or has registered
// again with another ID. Otherwise returns an empty string.
std::string WhyRepositoryIsOrphaned(const JobTables& tables,
                                    const BackupRepository& repository);

// Returns why the volumes of a slot let it run on no node, and what to do, or
// an empty string.
std::string WhyVolumesBlock(const JobTables& tables, const Job& job,
                            const Group& group, uint32_t slot, int64_t now_ms);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_HEALTH_VOLUME_HEALTH_H_
