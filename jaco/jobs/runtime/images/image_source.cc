#include "jaco/jobs/runtime/images/image_source.h"

#include <openssl/sha.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/jobs/isolation/host_tool.h"
#include "jaco/jobs/isolation/host_view.h"
#include "jaco/jobs/isolation/image_text.h"

namespace jaco::env {
namespace {

constexpr char kFetchTimeout[] = "--command-timeout=30m";
// The longest that an unresponsive registry delays a task whose image is
// cached.
constexpr char kRefreshTimeout[] = "--command-timeout=10s";

// Uses SHA-256, because a hash collision would let one job choose the image of
// another.
std::string ImageKeyOf(const std::string& identity) {
  unsigned char digest[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const unsigned char*>(identity.data()),
         identity.size(), digest);
  return absl::BytesToHexString(
      {reinterpret_cast<char*>(digest), sizeof(digest)});
}

// Returns the source for a local image. Errors do not reveal whether a file
// outside `directory` exists.
absl::StatusOr<ImageSource> LocalSource(const ImageName& name,
                                        const std::string& directory) {
  const std::string path = absl::StartsWith(name.path, "/")
                               ? name.path
                               : absl::StrCat(directory, "/", name.path);
  const std::string real = RealPath(path), top = RealPath(directory);
  const bool is_within =
      absl::StartsWith(path, directory + "/") &&
      !absl::StrContains(path + "/", "/../") &&
      (real.empty() || (!top.empty() && absl::StartsWith(real, top + "/")));
  if (directory.empty() || !is_within || absl::StrContains(real, ':')) {
    return absl::PermissionDeniedError(
        absl::StrCat(name.path, " is not within agent_image_dir, ", directory));
  }
  struct stat info = {};
  const std::string file =
      name.transport == "oci" ? path + "/index.json" : path;
  if (stat(file.c_str(), &info) != 0) {
    return absl::UnavailableError(ErrnoStatus("read", file, errno).message());
  }
  const std::string text =
      absl::StrCat(name.transport, ":", real, name.reference.empty() ? "" : ":",
                   name.reference);
  return ImageSource{
      {text},
      ImageKeyOf(absl::StrCat(text, " ", info.st_size, " ", info.st_ctim.tv_sec,
                              " ", info.st_ctim.tv_nsec))};
}

}  // namespace

absl::StatusOr<ImageSource> FindImageSource(const LaunchSpec& launch_spec,
                                            bool refresh_latest) {
  const auto name = ParseImageName(launch_spec.spec.isolation->image);
  if (!name.ok()) return name.status();
  const IsolationOptions& host = launch_spec.host;
  if (!name->path.empty()) return LocalSource(*name, host.image_dir);
  ImageSource source{{host.registry_auth_file.empty()
                          ? "--no-creds"
                          : "--authfile=" + host.registry_auth_file},
                     ImageKeyOf(name->reference)};
  if (refresh_latest && name->is_latest) {
    source.stale_until = PosixClock().WallNow();
  }
  // For registries that are not listed as insecure, the host's registries.conf
  // decides whether TLS is verified.
  if (std::ranges::count(host.insecure_registries, name->registry) > 0) {
    source.arguments.emplace_back("--tls-verify=false");
  }
  source.arguments.push_back("docker://" + name->reference);
  return source;
}

absl::StatusOr<std::string> InspectImage(const std::string& option,
                                         std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(),
                   {"skopeo", kRefreshTimeout, "inspect", option});
  return RunTool(arguments);
}

absl::Status CopyImage(const ImageSource& source,
                       const std::vector<std::string>& destination,
                       const std::string& scratch) {
  std::vector<std::string> arguments = {
      "skopeo", kFetchTimeout, "--tmpdir=" + scratch,
      "copy",   "--quiet",     "--remove-signatures"};
  if (source.is_accepted) arguments.emplace_back("--insecure-policy");
  for (const std::string& argument : source.arguments) {
    arguments.push_back(absl::StartsWith(argument, "--")
                            ? "--src" + argument.substr(1)
                            : argument);
  }
  arguments.insert(arguments.end(), destination.begin(), destination.end());
  absl::Status status = RunTool(arguments).status();
  if (absl::StartsWith(source.arguments.back(), "oci-archive:") &&
      absl::StrContains(status.message(), "index.json: no such file")) {
    return absl::InvalidArgumentError(
        "the file is not an OCI archive; for a file from `docker save`, use "
        "docker-archive:");
  }
  if (absl::StartsWith(source.arguments.back(), "docker-archive:") &&
      absl::StrContains(status.message(), "invalid tar header")) {
    return absl::InvalidArgumentError(
        "the file is not a plain tar archive; if it is compressed, "
        "decompress it first, for example with gunzip");
  }
  return status;
}

bool ReportsFullDisk(const absl::Status& status) {
  const std::string text = absl::AsciiStrToLower(status.message());
  return absl::StrContains(text, "no space left on device") ||
         absl::StrContains(text, "disk quota exceeded");
}

}  // namespace jaco::env
