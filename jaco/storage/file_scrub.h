// Reads files that are in use and verifies their checksums. All functions block
// and modify nothing. They return a corruption error (see storage/damage.h) for
// a corrupt file, and otherwise file system errors. A file that was removed in
// the meantime is not an error.

#ifndef JACO_STORAGE_FILE_SCRUB_H_
#define JACO_STORAGE_FILE_SCRUB_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"
#include "jaco/storage/table_checksum.h"

namespace jaco::storage {

// Returns the sorted paths of the files in `directory` whose names end with
// `suffix`. A missing directory has none.
absl::StatusOr<std::vector<std::string>> ListPaths(env::FileSystem& fs,
                                                   const std::string& directory,
                                                   absl::string_view suffix);

// Verifies every block of a completely written RocksDB table file, without
// using the block cache of its database.
absl::Status ScrubTableFile(env::FileSystem& fs, const std::string& path);
// Verifies the checksum of the whole file instead, if it has one.
absl::Status ScrubTableFile(env::FileSystem& fs, const TableFile& table);

// Verifies a segment of the Raft log while the log is being written. `is_last`
// is true if it was the newest segment when the directory was listed. Returns
// false if the segment looks corrupt, or is the last and refers to a missing
// one. Only ScrubLog can confirm that, because a full disk can leave an
// unfinished segment too, and compaction removes segments.
absl::StatusOr<bool> SegmentLooksIntact(env::FileSystem& fs,
                                        const std::string& path, bool is_last);

// Returns the first corruption that a restart would find in the Raft log. The
// log must not be written during the call.
absl::Status ScrubLog(env::FileSystem& fs, const std::string& directory);

}  // namespace jaco::storage

#endif  // JACO_STORAGE_FILE_SCRUB_H_
