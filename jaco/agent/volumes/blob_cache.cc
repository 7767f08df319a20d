#include "jaco/agent/volumes/blob_cache.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/host/upload_paths.h"
#include "jaco/agent/volumes/artifact/install.h"
#include "jaco/agent/volumes/chunk_file.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/model/blob_digest.h"
#include "jaco/server/crypto/sha256.h"

namespace jaco::agent {
namespace {

absl::Status LinkBlob(const std::string& from, const std::string& to) {
  if (link(from.c_str(), to.c_str()) == 0 || errno == EEXIST) {
    return absl::OkStatus();
  }
  return env::ErrnoStatus("create", to, errno);
}

// Verifies a download, and makes it durable and readable for the unprivileged
// tool that unpacks it. Only root can enter the directories that hold it.
absl::Status SealBlob(const std::string& path, const std::string& digest) {
  const env::Descriptor file = env::OpenRegularAt(AT_FDCWD, path, O_RDONLY);
  if (!file.ok() || fchmod(file.get(), 0644) != 0 || fsync(file.get()) != 0) {
    return env::ErrnoStatus("write", path, errno);
  }
  server::Sha256 hash;
  std::string part;
  do {
    part = env::ReadRest(file.get(), jobs::kBlobChunkBytes);
    hash.Add(part);
  } while (!part.empty());
  const std::string actual = jobs::FormatBlobDigest(hash.Finish());
  if (actual == digest) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("checksum mismatch: expected ", digest, ", got ", actual));
}

}  // namespace

std::string BlobCache::CachedPath(const std::string& digest) const {
  return absl::StrCat(root_, "/blobs/", digest);
}

std::string BlobCache::PinnedPath(const std::string& allocation,
                                  const std::string& digest) const {
  return absl::StrCat(UploadsPath(root_, allocation), "/", digest);
}

absl::Status BlobCache::Prepare(const std::string& allocation,
                                const std::string& digest) const {
  if (!IsPlainName(allocation) || !jobs::IsBlobDigest(digest)) {
    return absl::InvalidArgumentError("invalid allocation ID or digest");
  }
  absl::Status status;
  for (const std::string& path :
       {CachedPath(""), absl::StrCat(root_, "/tasks/", allocation),
        UploadsPath(root_, allocation)}) {
    status.Update(MakePrivateDirectory(path));
  }
  return status;
}

absl::StatusOr<bool> BlobCache::Pin(const std::string& allocation,
                                    const std::string& digest) const {
  absl::Status status = Prepare(allocation, digest);
  if (!status.ok()) return status;
  status = LinkBlob(CachedPath(digest), PinnedPath(allocation, digest));
  if (status.ok() || absl::IsNotFound(status)) return status.ok();
  return status;
}

absl::Status BlobCache::Write(const std::string& allocation,
                              const std::string& digest,
                              const DiskChunk& chunk) const {
  absl::Status status = Prepare(allocation, digest);
  if (!status.ok()) return status;
  const std::string pinned = PinnedPath(allocation, digest);
  const std::string partial = pinned + ".partial";
  status = WriteChunk(partial, chunk);
  if (status.ok() && !chunk.last) return status;
  if (status.ok()) status = SealBlob(partial, digest);
  if (status.ok() && rename(partial.c_str(), pinned.c_str()) != 0) {
    status = env::ErrnoStatus("create", pinned, errno);
  }
  unlink(partial.c_str());
  Trim();
  return status.ok() ? LinkBlob(pinned, CachedPath(digest)) : status;
}

absl::Status BlobCache::Install(const std::string& allocation,
                                const std::string& task,
                                const UploadSpec& upload,
                                Staging& staging) const {
  if (!IsPlainName(allocation) || !IsPlainName(task) ||
      upload.digests.empty() ||
      !std::ranges::all_of(upload.digests, jobs::IsBlobDigest)) {
    return absl::InvalidArgumentError("invalid task name or digest");
  }
  const absl::Status status =
      upload.is_image ? InstallImage(allocation, task, upload)
                      : InstallFiles(allocation, task, upload, staging);
  if (!status.ok()) return status;
  const env::Descriptor top = env::OpenDirectoryAt(AT_FDCWD, root_);
  return syncfs(top.get()) == 0 ? status
                                : env::ErrnoStatus("sync", root_, errno);
}

absl::Status BlobCache::InstallFiles(const std::string& allocation,
                                     const std::string& task,
                                     const UploadSpec& upload,
                                     Staging& staging) const {
  const auto path = ResolveTaskPath(task, upload.destination);
  absl::Status status = path.ok() ? staging.Create() : path.status();
  if (!status.ok()) return status;
  status = LinkBlob(PinnedPath(allocation, upload.digests[0]),
                    staging.path() + "/archive");
  if (!status.ok()) return status;
  // The files get the current time, because web servers derive ETags from it.
  const auto unpacked = staging.Run(
      {.arguments = {"bsdtar", "-xpmf", "archive", "-C", kStagedTree,
                     "--no-same-owner", "--no-acls", "--no-fflags",
                     "--no-xattrs", "--passphrase", "none"}});
  if (!unpacked.ok()) return unpacked.status();
  return InstallUploadedTree(
      absl::StrCat(staging.path(), "/", kStagedTree),
      {absl::StrCat(root_, "/alloc/", allocation), *path});
}

// The directory has only the blobs that the job names, so a manifest cannot
// refer to those of another namespace.
absl::Status BlobCache::InstallImage(const std::string& allocation,
                                     const std::string& task,
                                     const UploadSpec& upload) const {
  const std::string image = UploadedImagePath(root_, allocation, task);
  absl::Status status = MakePrivateDirectory(image);
  status.Update(LinkBlob(PinnedPath(allocation, upload.digests[0]),
                         image + "/manifest.json"));
  for (const std::string& digest : upload.digests) {
    status.Update(LinkBlob(
        PinnedPath(allocation, digest),
        absl::StrCat(image, "/", absl::StripPrefix(digest, "sha256:"))));
  }
  if (!status.ok()) return status;
  return ReplaceContents(image + kUploadOriginFile,
                         absl::StrCat(upload.name_space, "\n",
                                      absl::StrJoin(upload.digests, "\n")));
}

void BlobCache::Trim(uint64_t bytes_max) const {
  std::vector<std::tuple<absl::Time, uint64_t, std::string>> unpinned;
  for (const std::string& digest : NamesInPath(CachedPath(""))) {
    struct stat info = {};
    if (stat(CachedPath(digest).c_str(), &info) == 0 && info.st_nlink == 1) {
      unpinned.emplace_back(absl::TimeFromTimespec(info.st_ctim), info.st_size,
                            digest);
    }
  }
  std::sort(unpinned.rbegin(), unpinned.rend());
  uint64_t kept = 0;
  for (const auto& [time, bytes, digest] : unpinned) {
    kept += bytes;
    if (kept > bytes_max) unlink(CachedPath(digest).c_str());
  }
}

}  // namespace jaco::agent
