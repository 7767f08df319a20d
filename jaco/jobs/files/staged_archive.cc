#include "jaco/jobs/files/staged_archive.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <tar.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <random>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/files/copy_paths.h"

namespace jaco::jobs::files {
namespace {

constexpr absl::string_view kStagePrefix = ".jaco-cp-";
constexpr size_t kStageNameBytes = kStagePrefix.size() + 8;
constexpr char kTarVolumeLabel = 'V';
constexpr int kArchiveSymlinksMax = 40;

// Returns "./a/b" for any spelling of the relative path a/b.
std::string NormalMemberPath(absl::string_view path) {
  std::string result = ".";
  for (const absl::string_view part :
       absl::StrSplit(path, '/', absl::SkipEmpty())) {
    if (part != ".") absl::StrAppend(&result, "/", part);
  }
  return result;
}

absl::Status CannotInstall(const std::string& path, absl::string_view why) {
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat("cannot copy to ", path.substr(2), ": ", why));
}

}  // namespace

StagedArchive::StagedArchive(std::string name, bool keeps_owners)
    : name_(std::move(name)),
      keeps_owners_(keeps_owners),
      stage_(absl::StrCat(
          kStagePrefix, absl::Hex(std::random_device()(), absl::kZeroPad8))) {}

StagedArchive::~StagedArchive() {
  for (const auto& [parent, names] : files_) {
    const std::string path = parent + stage_;
    const env::Descriptor stage = env::OpenDirectoryAt(AT_FDCWD, path);
    if (!stage.ok()) continue;
    for (const std::string& name : env::NamesIn(stage.get()))
      unlinkat(stage.get(), name.c_str(), 0);
    rmdir(path.c_str());
  }
}

// Translate appends the stage to a name, so that the UnpackCommand can still
// replace the first component. The first option then swaps the last two
// components, and the second one makes hard links follow. The third one
// matches the name that a skipped member gets.
std::vector<std::string> StagedArchive::TarOptions() const {
  return {absl::StrCat(R"(--transform=s,\([^/]*\)/\)", stage_, "$,", stage_,
                       R"(/\1,SH)"),
          absl::StrCat("--transform=s,[^/]*$,", stage_, "/&,RS"),
          absl::StrCat("--exclude=", stage_, "-skipped")};
}

absl::StatusOr<std::string> StagedArchive::FollowSymlinks(
    const std::string& member) const {
  const std::string original = NormalMemberPath(member);
  std::string path = original;
  int followed = 0;
  for (size_t end = 0; (end = path.find('/', end + 1)) != std::string::npos;) {
    const auto link = symlinks_.find(path.substr(0, end));
    if (link == symlinks_.end()) continue;
    const std::string& target = link->second;
    if (++followed > kArchiveSymlinksMax)
      return CannotInstall(original, env::ErrnoText(ELOOP));
    // Tar does not follow such symlinks either.
    if (target.starts_with('/') ||
        absl::StrContains("/" + target + "/", "/../")) {
      return CannotInstall(
          original, absl::StrCat("its path has a symlink to ", target,
                                 ", which is absolute or contains \"..\""));
    }
    path = NormalMemberPath(
        absl::StrCat(path.substr(0, path.rfind('/', end - 1) + 1), target,
                     path.substr(end)));
    end = 0;
  }
  return followed == 0 ? member : path.substr(2);
}

absl::Status StagedArchive::AddMember(const std::string& member,
                                      bool is_directory, std::string& output) {
  const char type = scanner_.type();
  const auto name = FollowSymlinks(member);
  if (!name.ok()) return name.status();
  absl::StatusOr<std::string> link = scanner_.link();
  if (type == LNKTYPE) link = FollowSymlinks(scanner_.link());
  if (!link.ok()) return link.status();
  const std::string written = PathOfMember(name_, *name);
  const std::string path = NormalMemberPath(written);
  if (type == CHRTYPE || type == BLKTYPE ||
      (type == LNKTYPE &&
       devices_.contains(NormalMemberPath(PathOfMember(name_, *link))))) {
    devices_.insert(path);
    output += scanner_.BlocksToRename(stage_ + "-skipped", *link);
    return absl::OkStatus();
  }
  absl::Status fits = CheckMemberFits(written, is_directory);
  if (!fits.ok()) return fits;
  if (is_directory) {
    directories_.insert(path + "/");
    if (*name != member) output += scanner_.BlocksToRename(*name, *link);
    return absl::OkStatus();
  }
  symlinks_.erase(path);
  // An archive that is renamed comes from a PackCommand, which has no members
  // below a symlink.
  if (type == SYMTYPE && name_ == ".") symlinks_[path] = *link;
  const size_t start = path.rfind('/') + 1;
  if (start == 0) return CannotInstall("./.", "a member has no name");
  if (type != kTarVolumeLabel && !scanner_.has_ended())
    files_[path.substr(0, start)].insert(path.substr(start));
  output += scanner_.BlocksToRename(absl::StrCat(*name, "/", stage_), *link);
  return absl::OkStatus();
}

absl::Status StagedArchive::Translate(absl::string_view block,
                                      std::string& output) {
  bool drops_set_id = false;
  absl::Status status =
      scanner_.Scan(block, [&](const std::string& member, bool is_directory) {
        drops_set_id = !keeps_owners_ && !is_directory;
        return AddMember(member, is_directory, output);
      });
  if (!status.ok()) return status;
  if (drops_set_id) {
    output += TarScanner::WithoutSetId(block);
  } else {
    absl::StrAppend(&output, block);
  }
  return status;
}

absl::Status StagedArchive::Feed(int input, int tar) {
  constexpr size_t kChunkBytes = 128 * TarScanner::kBlockBytes;
  while (true) {
    const std::string chunk = env::ReadRest(input, kChunkBytes);
    // Tar would complain unless it gets the members before a refused one whole.
    std::string output;
    absl::Status status;
    for (size_t at = 0; status.ok() && at < chunk.size();
         at += TarScanner::kBlockBytes) {
      status = Translate(
          absl::string_view(chunk).substr(at, TarScanner::kBlockBytes), output);
    }
    if (!env::WriteAll(tar, output) || !status.ok() ||
        chunk.size() < kChunkBytes)
      return status;
  }
}

absl::Status StagedArchive::Install() {
  // An archive can have two names for one directory. The first gets all files.
  std::map<std::pair<dev_t, ino_t>, std::set<std::string>*> by_inode;
  for (auto& [parent, names] : files_) {
    struct stat info = {};
    for (const std::string& name : names) {
      if (lstat(absl::StrCat(parent, stage_, "/", name).c_str(), &info) != 0) {
        return CannotInstall(
            parent + name,
            errno == ENOENT ? "its temporary file was deleted during the copy"
                            : env::ErrnoText(errno));
      }
    }
    if (stat((parent + stage_).c_str(), &info) != 0) continue;
    const auto [first, is_new] =
        by_inode.try_emplace({info.st_dev, info.st_ino}, &names);
    if (!is_new) first->second->merge(std::exchange(names, {}));
  }
  absl::Status status;
  for (const auto& [parent, names] : files_) {
    const std::string path = parent + stage_;
    struct stat info = {};
    const bool keeps_time =
        directories_.contains(parent) && stat(parent.c_str(), &info) == 0;
    for (const std::string& name : names) {
      const std::string target = parent + name;
      if (rename(absl::StrCat(path, "/", name).c_str(), target.c_str()) != 0)
        status.Update(CannotInstall(target, env::ErrnoText(errno)));
    }
    rmdir(path.c_str());
    // Tar has given the directory the time that it has in the archive.
    const timespec times[] = {info.st_atim, info.st_mtim};
    if (keeps_time) utimensat(AT_FDCWD, parent.c_str(), times, 0);
  }
  return status;
}

std::string WithoutStageNames(std::string message) {
  for (size_t at = 0; (at = message.find(std::string(kStagePrefix), at)) !=
                      std::string::npos;) {
    // Either slash next to the name goes with it.
    if (at > 0 && message[at - 1] == '/') --at;
    message.erase(at, kStageNameBytes + 1);
  }
  return message;
}

}  // namespace jaco::jobs::files
