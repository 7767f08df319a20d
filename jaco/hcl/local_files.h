// The file system as file() and its relatives see it, and the randomness of
// uuidv4().

#ifndef JACO_HCL_LOCAL_FILES_H_
#define JACO_HCL_LOCAL_FILES_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace jaco::hcl {

// Only the CLI implements this interface. Relative paths start at the working
// directory.
class LocalFiles {
 public:
  struct Entry {
    std::string name;
    bool directory = false;
  };

  virtual ~LocalFiles() = default;

  // Returns true for a regular file and false if nothing has this path. Fails
  // for anything else.
  virtual absl::StatusOr<bool> Exists(const std::string& path) const = 0;
  // Returns the contents of a file. Fails if it is larger than `bytes_max`.
  virtual absl::StatusOr<std::string> Read(const std::string& path,
                                           size_t bytes_max) const = 0;
  // Returns the regular files and directories in a directory, in any order. A
  // missing directory is empty.
  virtual absl::StatusOr<std::vector<Entry>> List(
      const std::string& path) const = 0;
  virtual absl::StatusOr<std::string> WorkingDirectory() const = 0;
  virtual absl::StatusOr<std::string> HomeDirectory() const = 0;
  virtual std::string RandomUuid() const = 0;
};

}  // namespace jaco::hcl

#endif  // JACO_HCL_LOCAL_FILES_H_
