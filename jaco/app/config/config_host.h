// The facts about a machine on which its settings depend.

#ifndef JACO_APP_CONFIG_CONFIG_HOST_H_
#define JACO_APP_CONFIG_CONFIG_HOST_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::cmd {

// One address of a network interface that is up.
struct HostInterface {
  std::string name;
  std::string address;
  int prefix_bits = 0;
  bool has_default_route = false;
};

class ConfigHost {
 public:
  virtual ~ConfigHost() = default;

  virtual std::string Name() const = 0;
  // Returns the first `bytes_max` bytes of a file or pipe, or nullopt if it
  // does not exist. Fails with permission_denied or parse_failed.
  virtual absl::StatusOr<std::optional<std::string>> ReadFile(
      const std::string& path, size_t bytes_max) const = 0;
  // Checks the mode of a file that holds the secret `what`. Returns a warning,
  // which is usually empty, or permission_denied.
  virtual absl::StatusOr<std::string> CheckPrivate(
      absl::string_view what, const std::string& path) const = 0;
  // Resolves a relative path against the current directory.
  virtual absl::StatusOr<std::string> AbsolutePath(
      const std::string& path) const = 0;
  // Returns the size of the file system that holds `path`, or the largest
  // possible value if it is unknown.
  virtual uint64_t DiskBytes(const std::string& path) const = 0;
  // Returns the size of the machine's memory, or nullopt if it is unknown.
  virtual std::optional<int64_t> MemoryBytes() const = 0;

  // Only Nomad's agent files need the next two functions.

  // Returns the names in a directory, except for subdirectories, or nullopt if
  // `path` is not a directory. Fails with permission_denied.
  virtual absl::StatusOr<std::optional<std::vector<std::string>>> ListDirectory(
      const std::string& /*path*/) const {
    return std::nullopt;
  }
  virtual std::vector<HostInterface> Interfaces() const { return {}; }
};

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_CONFIG_HOST_H_
