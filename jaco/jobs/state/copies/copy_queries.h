// Questions about the copies of volumes.

#ifndef JACO_JOBS_STATE_COPIES_COPY_QUERIES_H_
#define JACO_JOBS_STATE_COPIES_COPY_QUERIES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// In a repository's `unrestored`, stands for the volumes that did not fit in
// its first listing.
inline constexpr char kUnlistedVolumes[] = "*/*";

// Returns the node's name, or its ID if it is purged.
std::string HostNameOf(const JobTables& tables, const std::string& host_id);
bool IsHostReady(const JobTables& tables, const std::string& host_id);
// Returns why the node cannot work on volumes now, or an empty string.
std::string WhyHostCannotCopy(const JobTables& tables,
                              const std::string& host_id);
// Returns why the node must not get the repository's passphrase, or an empty
// string.
std::string WhyHostMayNotOpen(const JobTables& tables,
                              const std::string& host_id,
                              const BackupRepository& repository);

// Returns true if a group has a volume of this name on every node.
bool IsPerNode(const JobTables& tables, const Volume& volume);
// Returns the copies of the same volume that are in `state`.
std::vector<const Volume*> CopiesOf(const JobTables& tables, const Volume& copy,
                                    VolumeState state);
// Returns the current volume that `copy` would replace, or null.
const Volume* ReplacedBy(const JobTables& tables, const Volume& copy);
// Returns true if the copy's time is up, and it is not the last of its volume.
bool HasExpired(const JobTables& tables, const Volume& copy, int64_t now_ms);

// The next two return the end of a sentence about a volume, or an empty string.
// Says that the volume is out of use until an operation ends.
std::string WhyVolumeIsPaused(const JobTables& tables,
                              absl::string_view name_space,
                              absl::string_view name);
// Says why `volume`, which need not be a row, must not be created empty.
std::string WhyNotEmpty(const JobTables& tables, const Volume& volume);

// Returns true if an unfinished operation will make the copy current.
bool IsArriving(const JobTables& tables, const Volume& copy);
// Returns the volumes that a drain with `moves_volumes` has yet to move,
// including those that are arriving.
std::vector<const Volume*> VolumesToDrain(const JobTables& tables,
                                          const Host& host);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_COPIES_COPY_QUERIES_H_
