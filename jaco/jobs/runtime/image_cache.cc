#include "jaco/jobs/runtime/image_cache.h"

#include <fcntl.h>
#include <openssl/sha.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/jobs/isolation/host_tool.h"
#include "jaco/jobs/isolation/host_view.h"
#include "jaco/jobs/isolation/image_text.h"
#include "jaco/jobs/runtime/task_remains.h"

namespace jaco::env {
namespace {

constexpr char kFetchTimeout[] = "--command-timeout=30m";
// The longest that an unresponsive registry delays a task whose image is
// cached.
constexpr char kRefreshTimeout[] = "--command-timeout=10s";
// This file marks a layout as complete. Its mtime is the time of the last pull.
constexpr char kWholeName[] = "whole";
constexpr int kLockTriesMax = 100;

struct ImageSource {
  // Arguments for `skopeo copy`, with the image name last.
  std::vector<std::string> arguments;
  // The image's cache key. For a local file, it changes with the contents.
  std::string identity;
  bool is_latest = false;
};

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
      absl::StrCat(text, " ", info.st_size, " ", info.st_ctim.tv_sec, " ",
                   info.st_ctim.tv_nsec)};
}

absl::StatusOr<ImageSource> SourceOf(const LaunchSpec& launch_spec) {
  const auto name = ParseImageName(launch_spec.spec.isolation->image);
  if (!name.ok()) return name.status();
  const IsolationOptions& host = launch_spec.host;
  if (!name->path.empty()) return LocalSource(*name, host.image_dir);
  ImageSource source{{host.registry_auth_file.empty()
                          ? "--no-creds"
                          : "--authfile=" + host.registry_auth_file},
                     name->reference,
                     name->is_latest};
  // For registries that are not listed as insecure, the host's registries.conf
  // decides whether TLS is verified.
  if (std::ranges::count(host.insecure_registries, name->registry) > 0) {
    source.arguments.emplace_back("--tls-verify=false");
  }
  source.arguments.push_back("docker://" + name->reference);
  return source;
}

// One image directory in the cache.
class CachedImage {
 public:
  CachedImage(const std::string& cache, ImageSource source)
      : source_(std::move(source)), path_(PathOf(cache, source_.identity)) {}

  // Pulls the image if needed. On success the layout is complete and stays so
  // while this object exists.
  absl::Status Get(bool refresh_latest, const std::string& scratch) {
    const absl::Time since = refresh_latest && source_.is_latest
                                 ? PosixClock().WallNow()
                                 : absl::UnixEpoch();
    if (Lock(LOCK_SH) && FetchTime() > since) return absl::OkStatus();
    if (!Lock(LOCK_EX)) {
      return absl::UnknownError(ErrnoStatus("lock", path_, errno).message());
    }
    absl::Status status =
        FetchTime() > since ? absl::OkStatus() : Fetch(scratch);
    if (!status.ok()) RemoveTree(path_);
    flock(lock_.get(), LOCK_SH);
    return status;
  }

  // Unpacks the image. If that fails, the layout may be corrupt, so it is
  // deleted and will be pulled again.
  absl::StatusOr<std::string> Unpack(const std::string& rootfs) {
    auto result = RunTool({"umoci", "raw", "unpack", "--image", tag(), rootfs});
    if (result.ok()) result = Inspect({"--config", "oci:" + tag()});
    if (absl::IsUnknown(result.status()) && Lock(LOCK_EX)) RemoveTree(path_);
    futimens(lock_.get(), nullptr);
    return result;
  }

 private:
  // Uses SHA-256, because a hash collision would let one job choose the image
  // of another.
  static std::string PathOf(const std::string& cache,
                            const std::string& identity) {
    unsigned char digest[SHA256_DIGEST_LENGTH];
    SHA256(reinterpret_cast<const unsigned char*>(identity.data()),
           identity.size(), digest);
    return absl::StrCat(cache, "/",
                        absl::BytesToHexString(
                            {reinterpret_cast<char*>(digest), sizeof(digest)}));
  }

  static absl::StatusOr<std::string> Inspect(std::vector<std::string> rest) {
    rest.insert(rest.begin(), {"skopeo", kRefreshTimeout, "inspect", "--raw"});
    return RunTool(rest);
  }

  std::string tag() const { return path_ + ":image"; }

  // Locks the directory. Retries if it was deleted while waiting for the lock.
  bool Lock(int kind) {
    lock_ = Descriptor();
    for (int i = 0; i < kLockTriesMax; ++i) {
      mkdir(path_.c_str(), 0700);
      lock_ = OpenDirectoryAt(AT_FDCWD, path_);
      struct stat info = {};
      if (lock_.ok() && flock(lock_.get(), kind) == 0 &&
          fstat(lock_.get(), &info) == 0 && info.st_nlink > 0) {
        return true;
      }
    }
    return false;
  }

  absl::Time FetchTime() const {
    struct stat info = {};
    fstatat(lock_.get(), kWholeName, &info, 0);
    return absl::TimeFromTimespec(info.st_mtim);
  }

  // Pulls the image. Falls back to the cached copy if the registry fails.
  absl::Status Fetch(const std::string& scratch) {
    const bool is_there = FetchTime() > absl::UnixEpoch();
    absl::Status status;
    if (is_there) status = Inspect(source_.arguments).status();
    if (status.ok()) status = Copy(scratch);
    if (!status.ok() && !is_there) return status;
    if (is_there) std::ignore = RunTool({"umoci", "gc", "--layout", path_});
    futimens(OpenRegularAt(lock_.get(), kWholeName, O_WRONLY | O_CREAT).get(),
             nullptr);
    return absl::OkStatus();
  }

  absl::Status Copy(const std::string& scratch) const {
    for (const std::string& name : NamesIn(lock_.get())) {
      if (absl::StartsWith(name, "oci-put-blob")) {
        unlinkat(lock_.get(), name.c_str(), 0);
      }
    }
    std::vector<std::string> arguments = {
        "skopeo", kFetchTimeout, "--tmpdir=" + scratch,
        "copy",   "--quiet",     "--remove-signatures"};
    for (const std::string& argument : source_.arguments) {
      arguments.push_back(absl::StartsWith(argument, "--")
                              ? "--src" + argument.substr(1)
                              : argument);
    }
    arguments.push_back("oci:" + tag());
    absl::Status status = RunTool(arguments).status();
    if (absl::StartsWith(source_.identity, "oci-archive:") &&
        absl::StrContains(status.message(), "index.json: no such file")) {
      return absl::InvalidArgumentError(
          "the file is not an OCI archive; for a file from `docker save`, use "
          "docker-archive:");
    }
    if (absl::StartsWith(source_.identity, "docker-archive:") &&
        absl::StrContains(status.message(), "invalid tar header")) {
      return absl::InvalidArgumentError(
          "the file is not a plain tar archive; if it is compressed, "
          "decompress it first, for example with gunzip");
    }
    return status;
  }

  const ImageSource source_;
  const std::string path_;
  Descriptor lock_;
};

uint64_t BytesOfLayout(const std::string& path) {
  uint64_t bytes = 0;
  for (const std::string& place : {path, path + "/blobs/sha256"}) {
    const Descriptor directory = OpenDirectoryAt(AT_FDCWD, place);
    for (const std::string& name : NamesIn(directory.get())) {
      struct stat info = {};
      fstatat(directory.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW);
      bytes += static_cast<uint64_t>(info.st_size);
    }
  }
  return bytes;
}

// Evicts the least recently used images until the cache fits in `bytes_max`.
// Images in use are kept.
void TrimCache(const std::string& cache, uint64_t bytes_max) {
  std::vector<std::pair<absl::Time, std::string>> layouts;
  const Descriptor all = OpenDirectoryAt(AT_FDCWD, cache);
  for (const std::string& name : NamesIn(all.get())) {
    struct stat info = {};
    fstatat(all.get(), name.c_str(), &info, 0);
    layouts.emplace_back(absl::TimeFromTimespec(info.st_mtim),
                         absl::StrCat(cache, "/", name));
  }
  std::sort(layouts.rbegin(), layouts.rend());
  uint64_t kept = 0;
  for (const auto& [time, path] : layouts) {
    const uint64_t bytes = BytesOfLayout(path);
    const Descriptor lock = OpenDirectoryAt(AT_FDCWD, path);
    if (kept + bytes > bytes_max && flock(lock.get(), LOCK_EX | LOCK_NB) == 0) {
      RemoveTree(path);
    } else {
      kept += bytes;
    }
  }
}

}  // namespace

absl::StatusOr<std::string> UnpackImage(const LaunchSpec& launch_spec,
                                        bool refresh_latest,
                                        const std::string& rootfs,
                                        const std::string& scratch) {
  auto source = SourceOf(launch_spec);
  if (!source.ok()) return source.status();
  const std::string cache = launch_spec.root + "/image-cache";
  mkdir(cache.c_str(), 0700);
  absl::StatusOr<std::string> result;
  {
    CachedImage image(cache, *std::move(source));
    const absl::Status got = image.Get(refresh_latest, scratch);
    result = got.ok() ? image.Unpack(rootfs) : got;
  }
  TrimCache(cache, launch_spec.host.image_cache_bytes);
  if (!absl::IsUnknown(result.status())) return result;
  return absl::UnavailableError(result.status().message());
}

}  // namespace jaco::env
