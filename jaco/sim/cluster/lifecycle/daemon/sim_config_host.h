#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SIM_CONFIG_HOST_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SIM_CONFIG_HOST_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/app/config/config_host.h"
#include "jaco/base/error.h"

namespace jaco::sim {

// The simulated twin of cmd::LocalHost.
struct SimConfigHost final : cmd::ConfigHost {
  std::string Name() const override { return name; }
  absl::StatusOr<std::optional<std::string>> ReadFile(
      const std::string& path, size_t bytes_max) const override {
    if (!files.contains(path)) return std::nullopt;
    return files.at(path).substr(0, bytes_max);
  }
  absl::StatusOr<std::string> CheckPrivate(
      absl::string_view /*what*/, const std::string& path) const override {
    if (path == public_file)
      return MakeError(ErrorCode::kPermissionDenied, path);
    return path == group_file ? path : "";
  }
  absl::StatusOr<std::string> AbsolutePath(
      const std::string& path) const override {
    return "/cwd/" + path;
  }
  uint64_t DiskBytes(const std::string& /*path*/) const override {
    return disk_bytes;
  }
  std::optional<int64_t> MemoryBytes() const override { return std::nullopt; }

  std::string name = "machine";
  std::map<std::string, std::string> files;
  std::string public_file;  // All users may read it.
  std::string group_file;   // Its group may read it.
  uint64_t disk_bytes = uint64_t{100} << 30;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SIM_CONFIG_HOST_H_
