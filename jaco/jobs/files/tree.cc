#include "jaco/jobs/files/tree.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/server/crypto/sha256.h"

namespace jaco::jobs::files {
namespace {

constexpr off_t kHashBlockBytes = 64 << 10;
constexpr int kWalkDepthMax = 512;

std::string FinishHash(server::Sha256& hash) {
  return absl::BytesToHexString(hash.Finish().substr(0, 16));
}

struct Visited {
  uint64_t disk_bytes() const {
    return static_cast<uint64_t>(
        std::min<int64_t>(info.st_size, info.st_blocks * 512));
  }
  std::string stamp() const {
    return absl::StrCat(info.st_size, ".", info.st_mtim.tv_sec, ".",
                        info.st_ctim.tv_sec, ".", info.st_ctim.tv_nsec);
  }

  int at;
  std::string name;
  std::string path;   // As in manifests.
  std::string shown;  // For errors.
  struct stat info = {};
};

struct TreeWalk {
  absl::Status Run() const {
    return Enter({tree.at, tree.name, tree.scope, tree.name}, 0);
  }

  absl::Status Enter(Visited one, int depth) const {
    if (tree.skipped.contains(one.path)) return absl::OkStatus();
    if (depth > kWalkDepthMax)
      return env::ErrnoStatus("read", one.shown, ENAMETOOLONG);
    if (fstatat(one.at, one.name.c_str(), &one.info, AT_SYMLINK_NOFOLLOW) != 0)
      return env::ErrnoStatus("read", one.shown, errno);
    absl::Status status = visit(one);
    if (!status.ok() || !S_ISDIR(one.info.st_mode)) return status;
    const env::Descriptor directory = env::OpenDirectoryAt(one.at, one.name);
    if (!directory.ok() || faccessat(directory.get(), ".", X_OK, 0) != 0)
      return env::ErrnoStatus("read", one.shown, errno);
    for (const std::string& name : env::NamesIn(directory.get())) {
      if (!status.ok() || (name == ".git" && !with_git)) continue;
      status = Enter({directory.get(), name, absl::StrCat(one.path, "/", name),
                      absl::StrCat(one.shown, "/", name)},
                     depth + 1);
    }
    return status;
  }

  const Tree& tree;
  bool with_git;
  absl::FunctionRef<absl::Status(const Visited&)> visit;
};

absl::StatusOr<Entry> EntryOfVisited(const Visited& one) {
  const mode_t mode = one.info.st_mode;
  if (S_ISDIR(mode)) return Entry{Entry::kDirectory, PortableMode(mode)};
  if (S_ISLNK(mode)) {
    char target[PATH_MAX + 1] = {};
    if (readlinkat(one.at, one.name.c_str(), target, PATH_MAX) < 0)
      return env::ErrnoStatus("read", one.shown, errno);
    return Entry{Entry::kLink, 0, target};
  }
  if (!S_ISREG(mode)) return Entry{Entry::kSpecial};
  const env::Descriptor file = env::OpenRegularAt(one.at, one.name, O_RDONLY);
  if (!file.ok()) return env::ErrnoStatus("read", one.shown, errno);
  auto hash = HashFile(file.get(), one.shown);
  if (!hash.ok()) return hash.status();
  return Entry{Entry::kFile, PortableMode(mode), *std::move(hash)};
}

absl::StatusOr<Entry> ScanVisited(const Visited& one,
                                  const ScanOptions& options) {
  if (!S_ISREG(one.info.st_mode)) return EntryOfVisited(one);
  if (options.known != nullptr) {
    Entry known = EntryAt(*options.known, one.path);
    if (known.stamp == one.stamp()) return known;
  }
  if (options.on_read) {
    if (absl::Status may = options.on_read(one.disk_bytes()); !may.ok())
      return may;
  }
  auto entry = EntryOfVisited(one);
  if (entry.ok()) entry->stamp = one.stamp();
  return entry;
}

}  // namespace

std::string HashText(absl::string_view text) {
  server::Sha256 hash;
  hash.Add(text);
  return FinishHash(hash);
}

// Blocks of zeros do not count, so that holes need not be read.
absl::StatusOr<std::string> HashFile(int file, const std::string& name,
                                     int copy) {
  const off_t size = lseek(file, 0, SEEK_END);
  if (size < 0) return env::ErrnoStatus("read", name, errno);
  server::Sha256 hash;
  hash.Add(absl::StrCat(size, ":"));
  std::string block;
  for (off_t offset = 0; offset < size; offset += kHashBlockBytes) {
    const off_t data = lseek(file, offset, SEEK_DATA);
    if ((data < 0 && errno == ENXIO) || data >= size) break;
    if (data > offset) offset = data - data % kHashBlockBytes;
    block.resize(static_cast<size_t>(std::min(kHashBlockBytes, size - offset)));
    const ssize_t got = pread(file, block.data(), block.size(), offset);
    if (got < 0) return env::ErrnoStatus("read", name, errno);
    if (got < std::ssize(block))
      return absl::AbortedError(name + " shrank while it was read");
    if (block[0] == 0 &&
        memcmp(block.data(), block.data() + 1, block.size() - 1) == 0)
      continue;
    hash.Add(absl::StrCat(offset, ":"));
    hash.Add(block);
    if (copy >= 0 &&
        (lseek(copy, offset, SEEK_SET) < 0 || !env::WriteAll(copy, block)))
      return env::ErrnoStatus("write", name, errno);
  }
  if (copy >= 0 && ftruncate(copy, size) != 0)
    return env::ErrnoStatus("write", name, errno);
  return FinishHash(hash);
}

absl::StatusOr<Entry> ReadEntry(int at, const std::string& name) {
  Visited one{at, name, "", name};
  if (fstatat(at, name.c_str(), &one.info, AT_SYMLINK_NOFOLLOW) == 0)
    return EntryOfVisited(one);
  if (errno == ENOENT) return Entry();
  return env::ErrnoStatus("read", name, errno);
}

std::string StampOfDirectory(int at, const std::string& name) {
  struct statx info = {};
  if (statx(at, name.c_str(), AT_SYMLINK_NOFOLLOW, STATX_INO | STATX_BTIME,
            &info) != 0)
    return "";
  return absl::StrCat(info.stx_ino, "@", info.stx_btime.tv_sec, ".",
                      info.stx_btime.tv_nsec);
}

Location Locate(const Tree& tree, absl::string_view path) {
  Location found{env::OpenDirectoryAt(tree.at, "."), tree.name};
  for (const absl::string_view name :
       absl::StrSplit(path.substr(tree.scope.size()), '/', absl::SkipEmpty())) {
    if (found.parent.ok())
      found.parent = env::OpenDirectoryAt(found.parent.get(), found.name);
    found.name = std::string(name);
  }
  return found;
}

absl::StatusOr<TreeSummary> Summarize(const Tree& tree) {
  TreeSummary summary;
  server::Sha256 hash;
  const auto add = [&](const Visited& one) {
    const bool is_file = S_ISREG(one.info.st_mode);
    if (is_file && faccessat(one.at, one.name.c_str(), R_OK, 0) != 0)
      return env::ErrnoStatus("read", one.shown, errno);
    if (is_file) summary.disk_bytes += one.disk_bytes();
    if (absl::StrContains(one.path, "/.git/")) return absl::OkStatus();
    ++summary.entries;
    hash.Add(one.path + (is_file ? one.stamp() : ""));
    return absl::OkStatus();
  };
  const absl::Status status = TreeWalk{tree, /*with_git=*/true, add}.Run();
  if (!status.ok()) return status;
  summary.stamp = FinishHash(hash);
  return summary;
}

absl::StatusOr<Manifest> Scan(const Tree& tree, const ScanOptions& options) {
  Manifest manifest;
  const auto add = [&](const Visited& one) -> absl::Status {
    if (!options.everything && manifest.size() == kTrackedFilesMax) {
      return MakeError(ErrorCode::kTooLarge,
                       absl::StrCat(tree.name, " has more than ",
                                    kTrackedFilesMax, " files"));
    }
    const auto entry = ScanVisited(one, options);
    if (entry.ok() && entry->kind != Entry::kSpecial)
      manifest[one.path] = *entry;
    return entry.status();
  };
  const absl::Status status = TreeWalk{tree, options.everything, add}.Run();
  if (!status.ok()) return status;
  return manifest;
}

}  // namespace jaco::jobs::files
