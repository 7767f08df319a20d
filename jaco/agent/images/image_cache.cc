#include "jaco/agent/images/image_cache.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/images/image_text.h"
#include "jaco/agent/images/tag_check.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr char kCacheDirectory[] = "/image-cache";
// This file marks a layout as complete. Its mtime is the time of the last pull.
constexpr char kWholeName[] = "whole";
// The configuration before its conversion to OCI, which drops the HEALTHCHECK.
constexpr char kOriginalConfig[] = "/original.json";
constexpr char kOriginalDigest[] = "/digest";

// One image directory in the cache.
class CachedImage {
 public:
  CachedImage(const std::string& root, ImageSource source)
      : source_(std::move(source)),
        path_(absl::StrCat(root, kCacheDirectory, "/", source_.key)) {}

  // Pulls the image if needed. On success the layout is complete and stays so
  // while this object exists.
  absl::Status Get(const std::string& scratch) {
    absl::Status status = Lock(LOCK_SH);
    if (!status.ok() || FetchTime() > source_.stale_until) return status;
    if (status = Lock(LOCK_EX); !status.ok()) return status;
    if (FetchTime() <= source_.stale_until) status = Fetch(scratch);
    if (!status.ok() && FetchTime() == absl::UnixEpoch()) RemoveTree(path_);
    flock(lock_.get(), LOCK_SH);
    return status;
  }

  // Unpacks the image. If that fails, the layout may be corrupt, so it is
  // deleted and will be pulled again.
  absl::StatusOr<std::string> Unpack(const std::string& rootfs) {
    auto result = RunTool({"umoci", "raw", "unpack", "--image", tag(), rootfs});
    if (result.ok()) {
      result = InspectImage("--raw", {"--config", "oci:" + tag()});
    }
    if (absl::IsUnknown(result.status())) Delete();
    futimens(lock_.get(), nullptr);
    if (!result.ok()) return result;
    return WithHealthCheckOf(ReadOrEmpty(path_ + kOriginalConfig), *result);
  }

  absl::Status Take(absl::FunctionRef<absl::Status(const ImageSource&)> take) {
    if (access(path_.c_str(), F_OK) != 0) return absl::OkStatus();
    absl::Status status = Lock(LOCK_SH);
    if (!status.ok() || FetchTime() == absl::UnixEpoch()) return status;
    status = take({.arguments = {"oci:" + tag()},
                   .key = source_.key,
                   .is_accepted = true,
                   .scope = source_.scope,
                   .manifests = std::vector<std::string>(),
                   .watch = source_.watch});
    if (status.ok()) Delete();
    return status;
  }

  std::optional<CachedLayout> Describe() {
    if (access(path_.c_str(), F_OK) != 0 || !Lock(LOCK_SH).ok() ||
        FetchTime() == absl::UnixEpoch())
      return std::nullopt;
    std::string config = ReadOrEmpty(path_ + kOriginalConfig);
    if (config.empty())
      config = InspectImage("--raw", {"--config", "oci:" + tag()}).value_or("");
    if (config.empty()) return std::nullopt;
    return CachedLayout{config, ReadOrEmpty(path_ + kOriginalDigest),
                        FetchTime()};
  }

  absl::Status CopyTo(const CachedImage& other, const std::string& scratch) {
    if (!Describe()) return absl::AbortedError("the image was evicted");
    const auto copied = RunTool({"cp", "-a", "--reflink=auto", path_, scratch});
    if (!copied.ok()) return copied.status();
    RemoveTree(other.path_);
    if (syncfs(lock_.get()) == 0 &&
        rename(scratch.c_str(), other.path_.c_str()) == 0)
      return absl::OkStatus();
    return env::ErrnoStatus("create", other.path_, errno);
  }

 private:
  std::string tag() const { return path_ + ":image"; }

  absl::Status Lock(int kind) {
    lock_ = env::Descriptor();
    auto lock = LockDirectory(path_, kind);
    if (!lock.ok()) return lock.status();
    lock_ = *std::move(lock);
    return absl::OkStatus();
  }

  void Delete() {
    if (!Lock(LOCK_EX).ok()) return;
    unlinkat(lock_.get(), kWholeName, 0);
    RemoveTree(path_);
  }

  absl::Time FetchTime() const {
    struct stat info = {};
    fstatat(lock_.get(), kWholeName, &info, 0);
    return absl::TimeFromTimespec(info.st_mtim);
  }

  // Pulls the image. Falls back to the cached copy if the registry fails.
  absl::Status Fetch(const std::string& scratch) {
    const bool is_there = FetchTime() > absl::UnixEpoch();
    absl::StatusOr<std::string> digest = "";
    if (is_there || source_.must_refresh) digest = CurrentDigestOf(source_);
    absl::Status status = digest.status();
    if (status.ok() &&
        (!is_there || *digest != ReadOrEmpty(path_ + kOriginalDigest))) {
      status = Copy(scratch);
      if (status.ok())
        status = ReplaceContents(path_ + kOriginalDigest, *digest);
    }
    if (!status.ok() && (!is_there || source_.must_refresh)) return status;
    if (is_there) std::ignore = RunTool({"umoci", "gc", "--layout", path_});
    futimens(
        env::OpenRegularAt(lock_.get(), kWholeName, O_WRONLY | O_CREAT).get(),
        nullptr);
    return absl::OkStatus();
  }

  absl::Status Copy(const std::string& scratch) const {
    for (const std::string& name : env::NamesIn(lock_.get())) {
      if (absl::StartsWith(name, "oci-put-blob")) {
        unlinkat(lock_.get(), name.c_str(), 0);
      }
    }
    // umoci cannot unpack zstd.
    absl::Status copied = CopyImage(
        source_, {"--dest-compress-format=gzip", "oci:" + tag()}, scratch);
    if (!copied.ok()) return copied;
    // The image is usable without it.
    return ReplaceContents(
        path_ + kOriginalConfig,
        InspectSource(source_, /*config=*/true).value_or(""));
  }

  const ImageSource source_;
  const std::string path_;
  env::Descriptor lock_;
};

uint64_t BytesOfLayout(const std::string& path) {
  uint64_t bytes = 0;
  for (const std::string& place : {path, path + "/blobs/sha256"}) {
    const env::Descriptor directory = env::OpenDirectoryAt(AT_FDCWD, place);
    for (const std::string& name : env::NamesIn(directory.get())) {
      struct stat info = {};
      fstatat(directory.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW);
      bytes += static_cast<uint64_t>(info.st_size);
    }
  }
  return bytes;
}

}  // namespace

absl::StatusOr<std::string> UnpackImage(const std::string& root,
                                        const ImageSource& source,
                                        const std::string& rootfs,
                                        const std::string& scratch) {
  CachedImage image(root, source);
  absl::Status status = MakePrivateDirectory(root + kCacheDirectory);
  if (status.ok()) status = image.Get(scratch);
  return status.ok() ? image.Unpack(rootfs) : status;
}

absl::Status CacheLayout(const std::string& root, const ImageSource& source,
                         const std::string& scratch) {
  const absl::Status made = MakePrivateDirectory(root + kCacheDirectory);
  return made.ok() ? CachedImage(root, source).Get(scratch) : made;
}

std::optional<CachedLayout> FindCachedLayout(const std::string& root,
                                             const std::string& key) {
  return CachedImage(root, {.key = key}).Describe();
}

absl::Status CopyCachedLayout(const std::string& root, const std::string& from,
                              const std::string& to,
                              const std::string& scratch) {
  return CachedImage(root, {.key = from})
      .CopyTo(CachedImage(root, {.key = to}), scratch);
}

absl::Status TakeCachedLayout(
    const std::string& root, const ImageSource& source,
    absl::FunctionRef<absl::Status(const ImageSource& layout)> take) {
  return CachedImage(root, source).Take(take);
}

uint64_t TrimCachedLayouts(const std::string& root, uint64_t bytes_max,
                           const std::map<std::string, std::string>& held) {
  const std::string cache = root + kCacheDirectory;
  std::vector<std::pair<absl::Time, std::string>> layouts;
  const env::Descriptor all = env::OpenDirectoryAt(AT_FDCWD, cache);
  for (const std::string& name : env::NamesIn(all.get())) {
    struct stat info = {};
    fstatat(all.get(), name.c_str(), &info, 0);
    layouts.emplace_back(absl::TimeFromTimespec(info.st_mtim),
                         absl::StrCat(cache, "/", name));
  }
  std::sort(layouts.rbegin(), layouts.rend());
  uint64_t kept = 0;
  for (const auto& [time, path] : layouts) {
    const uint64_t bytes = BytesOfLayout(path);
    const env::Descriptor lock = env::OpenDirectoryAt(AT_FDCWD, path);
    const bool is_idle = LockExisting(lock, LOCK_EX | LOCK_NB);
    const bool is_held = held.contains(path.substr(cache.size() + 1));
    if (is_idle && ((kept + bytes > bytes_max && !is_held) ||
                    faccessat(lock.get(), kWholeName, F_OK, 0) != 0)) {
      RemoveTree(path);
    } else {
      kept += bytes;
    }
  }
  return kept;
}

}  // namespace jaco::agent
