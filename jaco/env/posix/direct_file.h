#ifndef JACO_ENV_POSIX_DIRECT_FILE_H_
#define JACO_ENV_POSIX_DIRECT_FILE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "jaco/env/file_system.h"

namespace jaco::env {

// A file of PosixFileSystem, which RingDisk can write without the page cache.
class DirectFile : public File {
 public:
  // The first write to a preallocated block also has to sync metadata. To share
  // that cost, a small write also fills this many of the following bytes.
  static constexpr size_t kZerosAheadBytes = size_t{256} << 10;

  struct Target {
    int descriptor;  // Has O_DIRECT until the file's next read or write.
    uint64_t end;    // The write must be padded with zeros up to here.
  };

  // Prepares an append that ends at `end`, without blocking. Returns nullopt if
  // the file system is unsuitable or the last block would extend the file.
  virtual std::optional<Target> BeginDirect(uint64_t end,
                                            uint64_t file_size) = 0;
  virtual const std::string& path() const = 0;
};

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_DIRECT_FILE_H_
