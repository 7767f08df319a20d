#include "jaco/agent/volumes/mount_notes.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <string>
#include <system_error>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/host/store_files.h"

namespace jaco::agent {
namespace {

// A bind mount from the same disk does not count. systemd makes those for the
// sandbox of a service.
bool HasOwnDisk(const std::filesystem::path& path) {
  struct stat own = {}, parent = {};
  return stat(path.c_str(), &own) == 0 &&
         stat(path.parent_path().c_str(), &parent) == 0 &&
         own.st_dev != parent.st_dev;
}

std::filesystem::path ResolvedPath(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::weakly_canonical(path, ignored);
}

// The mounts that also hold the note need no check.
absl::Status CheckNotedMount(const std::string& path, const std::string& note) {
  const std::string noted = ReadOrEmpty(note);
  const std::string place_of_note = ResolvedPath(note);
  std::string innermost;
  for (auto above = ResolvedPath(path);
       above.has_relative_path() &&
       !place_of_note.starts_with(above.native() + "/");
       above = above.parent_path()) {
    if (HasOwnDisk(above)) {
      if (innermost.empty()) innermost = above;
    } else if (above == noted && innermost.empty()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the disk of ", noted, " is not mounted; mount it, or remove ", note,
          " to use the directory as it is"));
    }
  }
  if (innermost == noted) return absl::OkStatus();
  // If the note's disk is full, the next call tries again.
  if (innermost.empty()) {
    unlink(note.c_str());
  } else {
    ReplaceContents(note, innermost).IgnoreError();
  }
  return absl::OkStatus();
}

}  // namespace

std::string MountNoteOf(const StorageOptions& options, const std::string& id) {
  return absl::StrCat(options.volume_dir, "/.mount-", id);
}

absl::Status CheckDiskOfVolumes(const StorageOptions& options) {
  return CheckNotedMount(options.volume_dir, options.root + "/volumes-mount");
}

absl::Status CheckDiskOfVolume(const StorageOptions& options,
                               const std::string& id) {
  return CheckNotedMount(absl::StrCat(options.volume_dir, "/", id),
                         MountNoteOf(options, id));
}

}  // namespace jaco::agent
