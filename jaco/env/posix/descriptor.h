#ifndef JACO_ENV_POSIX_DESCRIPTOR_H_
#define JACO_ENV_POSIX_DESCRIPTOR_H_

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::env {

// Owns a file descriptor and closes it on destruction.
class Descriptor {
 public:
  Descriptor() = default;
  explicit Descriptor(int fd) : fd_(fd) {}
  Descriptor(Descriptor&& other) noexcept : fd_(other.Release()) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    Descriptor former(std::exchange(fd_, other.Release()));
    return *this;
  }
  ~Descriptor();

  bool ok() const { return fd_ >= 0; }
  int get() const { return fd_; }
  int Release() { return std::exchange(fd_, -1); }

 private:
  int fd_ = -1;
};

// The next four functions set errno on failure. `at` is an open directory or
// AT_FDCWD. If the last component of `name` is a symlink, it is not followed.
Descriptor OpenDirectoryAt(int at, const std::string& name);
// Opens a regular file. Fails for any other type, and never blocks on a FIFO.
Descriptor OpenRegularAt(int at, const std::string& name, int flags,
                         int mode = 0600);
// Returns the first `bytes_max` bytes of a regular file.
std::optional<std::string> ReadAt(int at, const std::string& name,
                                  size_t bytes_max);
bool WriteAll(int fd, absl::string_view bytes);

// Reads up to `bytes_max` bytes from the current position of `fd`.
std::string ReadRest(int fd, size_t bytes_max);
// Returns the names in an open directory, except "." and "..".
std::vector<std::string> NamesIn(int directory);
// Returns the system's message for an errno value.
std::string ErrnoText(int error_number);

// Starts `program` in a new session, in the root directory, with default signal
// handling, and returns its pid. `files` become its descriptors 0, 1 and so on,
// with /dev/null for -1. It inherits no other descriptors.
absl::StatusOr<int> Spawn(const std::string& program,
                          const std::vector<std::string>& arguments,
                          const std::vector<std::string>& variables,
                          const std::vector<int>& files);
// Like `Spawn`, but starts the currently running program, and passes on
// LD_LIBRARY_PATH.
absl::StatusOr<int> SpawnSelf(const std::vector<std::string>& arguments,
                              const std::vector<std::string>& variables,
                              const std::vector<int>& files);

// Returns `variables` plus this process's environment variables for proxies and
// trusted certificates, which are needed to pull images.
std::vector<std::string> WithFetchVariables(std::vector<std::string> variables);

// Closes all descriptors above 2, except those in `kept`.
void KeepOnly(std::vector<int> kept);

// Returns a null-terminated array for exec. It points into `texts`.
std::vector<char*> PointersTo(const std::vector<std::string>& texts);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_DESCRIPTOR_H_
