// RocksDB treats a manifest as corrupt if a power failure tore its last append.
// To prevent that, an empty marker file named "<path>.ends-<size>" exists while
// an append is in progress, and readers ignore everything beyond that size.

#ifndef JACO_STORAGE_APPEND_MARK_H_
#define JACO_STORAGE_APPEND_MARK_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/env/file_system.h"

namespace jaco::storage {

class AppendMark {
 public:
  // `path` must include a directory. `fs` must outlive this object. Methods
  // return errors from `fs`.
  AppendMark(env::FileSystem& fs, std::string path)
      : fs_(fs), path_(std::move(path)) {}

  // Create and remove the marker for `size`, durably. A file may have at most
  // one marker.
  absl::Status Set(uint64_t size) const;
  absl::Status Remove(uint64_t size) const;
  // Returns the size in the marker, or nullopt if there is no marker and the
  // whole file is valid.
  absl::StatusOr<std::optional<uint64_t>> Find() const;
  // Removes any marker that an earlier process left behind.
  absl::Status Clear() const;

 private:
  std::string directory() const { return path_.substr(0, path_.rfind('/')); }

  env::FileSystem& fs_;
  const std::string path_;
};

}  // namespace jaco::storage

#endif  // JACO_STORAGE_APPEND_MARK_H_
