// Finds the Debian package to install on a host.

#ifndef JACO_CLUSTER_CLI_SSH_HOST_PACKAGE_H_
#define JACO_CLUSTER_CLI_SSH_HOST_PACKAGE_H_

#include <filesystem>
#include <map>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::cmd {

struct HostPackage {
  std::string path;
  std::string bytes;
  std::string sha256;  // In lowercase hex.
};

// Parses the output of sha256sum into digests by path. Skips other lines.
std::map<std::string, std::string> ParseChecksums(absl::string_view bytes);

// Returns the directory above that of the running program, where an unpacked
// archive has packages/ and SHA256SUMS.
std::filesystem::path ArchiveDirectory();

class PackageSource {
 public:
  // Uses `file` for every host or, if it is empty, the packages of `archive`.
  PackageSource(std::string file, std::filesystem::path archive)
      : file_(std::move(file)), archive_(std::move(archive)) {}

  // Returns the package for a Debian architecture, which lives as long as this
  // object. A package of the archive must match its SHA256SUMS. So must `file`,
  // if a SHA256SUMS in its directory or the one above lists it.
  absl::StatusOr<const HostPackage*> Find(const std::string& architecture);

 private:
  absl::StatusOr<std::string> FindInArchive(
      const std::string& architecture) const;

  const std::string file_;
  const std::filesystem::path archive_;
  std::map<std::string, HostPackage> by_path_;
};

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_SSH_HOST_PACKAGE_H_
