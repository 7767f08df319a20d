#include "jaco/agent/volumes/artifact/install.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstdio>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

// The length of the paths of local/, alloc/data and their siblings, which must
// stay where they are.
constexpr size_t kFixedPathLength = 2;

// Returns true if the link climbs at most `levels` directories. A ".." after a
// name is refused, because that name may be another link.
bool LinkStaysWithin(const TreeEntry& entry, size_t levels) {
  char target[PATH_MAX + 1] = {};
  if (readlinkat(entry.parent, entry.name.c_str(), target, PATH_MAX) <= 0 ||
      target[0] == '/') {
    return false;
  }
  for (const absl::string_view name :
       absl::StrSplit(absl::string_view(target), '/', absl::SkipEmpty())) {
    if (name == ".") continue;
    if (name == ".." && levels == 0) return false;
    levels = name == ".." ? levels - 1 : 0;
  }
  return true;
}

// HTTP and many zip files carry no modes, but a job may run such a file.
bool LooksLikeProgram(int file) {
  const std::string head = env::ReadRest(file, 4);
  return head == "\177ELF" || absl::StartsWith(head, "#!");
}

absl::Status AdoptFile(const TreeEntry& entry, bool is_only_file) {
  const bool is_directory = S_ISDIR(entry.info.st_mode);
  const env::Descriptor file =
      is_directory ? env::OpenDirectoryAt(entry.parent, entry.name)
                   : env::OpenRegularAt(entry.parent, entry.name, O_RDONLY);
  if (!file.ok()) return env::ErrnoStatus("open", entry.name, errno);
  mode_t mode = entry.info.st_mode & 0755;
  if (is_directory) {
    mode |= 0700;
  } else if (is_only_file && LooksLikeProgram(file.get())) {
    mode = 0755;
  }
  if (fchown(file.get(), geteuid(), getegid()) != 0 ||
      fchmod(file.get(), mode) != 0) {
    return env::ErrnoStatus("change the owner of", entry.name, errno);
  }
  return absl::OkStatus();
}

absl::Status AdoptLink(const TreeEntry& entry, size_t levels) {
  if (!LinkStaysWithin(entry, levels)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the symlink ", entry.name, " leads out of the task's directory"));
  }
  if (fchownat(entry.parent, entry.name.c_str(), geteuid(), getegid(),
               AT_SYMLINK_NOFOLLOW) != 0) {
    return env::ErrnoStatus("change the owner of", entry.name, errno);
  }
  return absl::OkStatus();
}

absl::Status SpecialFileError(const TreeEntry& entry) {
  return absl::InvalidArgumentError(
      absl::StrCat(entry.name, " is not a file, directory or symlink"));
}

// `levels` is the depth of the destination in the task's directory.
absl::Status AdoptTree(int top, size_t levels) {
  const bool has_one_entry = env::NamesIn(top).size() == 1;
  return WalkTree(top, [&](const TreeEntry& entry) {
    const mode_t mode = entry.info.st_mode;
    if (S_ISLNK(mode)) return AdoptLink(entry, levels + entry.depth);
    if (S_ISREG(mode) || S_ISDIR(mode)) {
      return AdoptFile(entry, has_one_entry && entry.depth == 0);
    }
    return SpecialFileError(entry);
  });
}

absl::Status AdoptUploadedEntry(const TreeEntry& entry) {
  const mode_t mode = entry.info.st_mode;
  if (!S_ISREG(mode) && !S_ISDIR(mode) && !S_ISLNK(mode)) {
    return SpecialFileError(entry);
  }
  const char* const name = entry.name.c_str();
  if ((!S_ISLNK(mode) &&
       fchmodat(entry.parent, name, mode & 0777, AT_SYMLINK_NOFOLLOW) != 0) ||
      fchownat(entry.parent, name, geteuid(), getegid(), AT_SYMLINK_NOFOLLOW) !=
          0) {
    return env::ErrnoStatus("change the owner of", entry.name, errno);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> OnlyMatch(int directory,
                                      const std::string& pattern) {
  std::vector<std::string> names = env::NamesIn(directory);
  std::erase_if(names, [&](const std::string& name) {
    return fnmatch(pattern.c_str(), name.c_str(), 0) != 0;
  });
  if (names.size() == 1) return names[0];
  return absl::InvalidArgumentError(
      absl::StrCat("expected one entry that matches \"", pattern, "\", found ",
                   names.size()));
}

absl::StatusOr<env::Descriptor> OpenMatching(
    const std::string& top, const std::vector<std::string>& patterns) {
  env::Descriptor at = env::OpenDirectoryAt(AT_FDCWD, top);
  if (!at.ok()) return env::ErrnoStatus("open", top, errno);
  for (const std::string& pattern : patterns) {
    const auto name = OnlyMatch(at.get(), pattern);
    if (!name.ok()) return name.status();
    at = env::OpenDirectoryAt(at.get(), *name);
    if (!at.ok()) return env::ErrnoStatus("open", *name, errno);
  }
  return at;
}

// Renames an entry that is in an artifact's way. On a sticky disk it would fail
// every later allocation, but it may hold the task's data.
bool SetAside(int parent, const std::string& name) {
  for (int number = 1;; ++number) {
    const std::string aside = absl::StrCat(name, ".replaced-", number);
    if (renameat2(parent, name.c_str(), parent, aside.c_str(),
                  RENAME_NOREPLACE) == 0) {
      return true;
    }
    if (errno != EEXIST) return false;
  }
}

// Here and in MergeTree, `length` is that of the AllocPath of `to`.
absl::Status StoreEntry(int from, const std::string& name, int to,
                        const std::string& new_name, size_t length) {
  const auto store = [&] {
    return renameat(from, name.c_str(), to, new_name.c_str()) == 0;
  };
  if (store()) return absl::OkStatus();
  if (errno == EISDIR && length >= kFixedPathLength && SetAside(to, new_name) &&
      store()) {
    return absl::OkStatus();
  }
  return env::ErrnoStatus("store", new_name, errno);
}

// Moves the entries of `from` into `to`. Directories are merged, and other
// files of the same name are replaced.
absl::Status MergeTree(int from, int to, size_t length) {
  for (const std::string& name : env::NamesIn(from)) {
    const env::Descriptor source = env::OpenDirectoryAt(from, name);
    const env::Descriptor target = env::OpenDirectoryAt(to, name);
    if (source.ok() && !target.ok()) unlinkat(to, name.c_str(), 0);
    const absl::Status status =
        source.ok() && target.ok()
            ? MergeTree(source.get(), target.get(), length + 1)
            : StoreEntry(from, name, to, name, length);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

// Creates the directory `target.path`, even if a regular file has that name.
absl::StatusOr<env::Descriptor> MakeDestination(const ArtifactTarget& target) {
  const AllocPath& path = target.path;
  const auto parent = OpenAllocPath(target.allocation_dir,
                                    AllocPath(path.begin(), path.end() - 1));
  struct stat info = {};
  if (parent.ok() &&
      fstatat(parent->get(), path.back().c_str(), &info, AT_SYMLINK_NOFOLLOW) ==
          0 &&
      S_ISREG(info.st_mode) && !SetAside(parent->get(), path.back())) {
    return env::ErrnoStatus("rename", path.back(), errno);
  }
  return MakeAllocPath(target.allocation_dir, path);
}

absl::Status InstallFile(int from, const std::string& pattern,
                         ArtifactTarget target) {
  const auto name = OnlyMatch(from, pattern);
  if (!name.ok()) return name.status();
  TreeEntry entry = {from, *name};
  if (fstatat(from, name->c_str(), &entry.info, AT_SYMLINK_NOFOLLOW) != 0 ||
      !S_ISREG(entry.info.st_mode)) {
    return absl::InvalidArgumentError(
        absl::StrCat("mode is \"file\", but ", *name, " is not a file"));
  }
  const absl::Status adopted = AdoptFile(entry, /*is_only_file=*/true);
  if (!adopted.ok()) return adopted;
  const std::string new_name = target.path.back();
  target.path.pop_back();
  const auto to = MakeDestination(target);
  if (!to.ok()) return to.status();
  return StoreEntry(from, *name, to->get(), new_name, target.path.size());
}

}  // namespace

absl::Status InstallArtifact(const std::string& tree,
                             std::vector<std::string> subdirectory,
                             const ArtifactTarget& target) {
  std::string file_pattern = "*";
  if (target.is_file && !subdirectory.empty()) {
    file_pattern = subdirectory.back();
    subdirectory.pop_back();
  }
  const auto from = OpenMatching(tree, subdirectory);
  if (!from.ok()) return from.status();
  if (target.is_file) return InstallFile(from->get(), file_pattern, target);
  const absl::Status adopted = AdoptTree(from->get(), target.path.size() - 1);
  if (!adopted.ok()) return adopted;
  const auto to = MakeDestination(target);
  if (!to.ok()) return to.status();
  return MergeTree(from->get(), to->get(), target.path.size());
}

absl::Status InstallUploadedTree(const std::string& tree,
                                 const ArtifactTarget& target) {
  const auto from = OpenMatching(tree, {});
  if (!from.ok()) return from.status();
  const absl::Status adopted = WalkTree(from->get(), AdoptUploadedEntry);
  if (!adopted.ok()) return adopted;
  const auto to = MakeDestination(target);
  if (!to.ok()) return to.status();
  return MergeTree(from->get(), to->get(), target.path.size());
}

}  // namespace jaco::agent
