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

// An open file, which is closed with this object.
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

// The next four leave the reason of a failure in errno. `at` is an open
// directory or AT_FDCWD, and a link at the end of `name` is not followed.
Descriptor OpenDirectoryAt(int at, const std::string& name);
// Fails for anything but a regular file, and never waits for a FIFO.
Descriptor OpenRegularAt(int at, const std::string& name, int flags,
                         int mode = 0600);
// The first `bytes_max` bytes of a regular file.
std::optional<std::string> ReadAt(int at, const std::string& name,
                                  size_t bytes_max);
bool WriteAll(int fd, absl::string_view bytes);

// All bytes from the position of `fd` on, but no more than `bytes_max`.
std::string ReadRest(int fd, size_t bytes_max);
// The names in an open directory, without "." and "..".
std::vector<std::string> NamesIn(int directory);
// The system's words for an errno.
std::string ErrnoText(int error_number);

// Starts `program` in a session of its own, in the root
// directory, with default signals. `files` become its descriptors 0, 1, ...,
// with /dev/null for -1, and it gets no others. The result is its pid.
absl::StatusOr<int> Spawn(const std::string& program,
                          const std::vector<std::string>& arguments,
                          const std::vector<std::string>& variables,
                          const std::vector<int>& files);
// The same for this very program.
absl::StatusOr<int> SpawnSelf(const std::vector<std::string>& arguments,
                              const std::vector<std::string>& variables,
                              const std::vector<int>& files);

// Adds to `variables` those of this process that name proxies and trusted
// certificates, which the fetch of an image needs.
std::vector<std::string> WithFetchVariables(std::vector<std::string> variables);

// Closes all descriptors of this process above 2, except `kept`.
void KeepOnly(std::vector<int> kept);

// The list that exec takes; it points into `texts`.
std::vector<char*> PointersTo(const std::vector<std::string>& texts);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_DESCRIPTOR_H_
