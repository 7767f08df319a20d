#ifndef JACO_STORAGE_ROCKSDB_TABLE_CHECK_H_
#define JACO_STORAGE_ROCKSDB_TABLE_CHECK_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"

namespace jaco::storage {

inline constexpr size_t kBlockTrailerBytes = 5;
// A larger properties block or metaindex block counts as corrupt. Release 0.3.0
// has the same limit, and must be able to read the files of later releases.
inline constexpr size_t kTableMetadataBytesMax = 1 << 20;

// Checks the parts of a table file that RocksDB 7.8 uses before it verifies a
// checksum, because it may crash if they are corrupt. Returns the properties
// block, or an empty string if those parts are corrupt. Returns an error only
// if the file cannot be read.
absl::StatusOr<std::string> ReadPropertiesBlock(env::File& file, uint64_t size);

// Returns the value of property `name` in `block`, or an empty string. `name`
// must sort before "rocksdb.", so that the search ends before the block does.
absl::string_view FindTableProperty(absl::string_view block,
                                    absl::string_view name);

}  // namespace jaco::storage

#endif  // JACO_STORAGE_ROCKSDB_TABLE_CHECK_H_
