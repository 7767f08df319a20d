// Has tar unpack an archive into the working directory without touching the
// files that are there before the archive is complete.
//
// Tar creates and merges directories as usual. Every other member goes into a
// hidden directory beside its destination, and is renamed at the end. A single
// such directory would not do, because the destination may contain mounts.

#ifndef JACO_JOBS_FILES_STAGED_ARCHIVE_H_
#define JACO_JOBS_FILES_STAGED_ARCHIVE_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/jobs/files/tar_scanner.h"

namespace jaco::jobs::files {

class StagedArchive {
 public:
  // The arguments are as for UnpackCommand. Files that do not keep their owners
  // lose their setuid and setgid bits.
  StagedArchive(std::string name, bool keeps_owners);
  // Deletes the files that were not installed. Tar must have exited.
  ~StagedArchive();
  StagedArchive(const StagedArchive&) = delete;
  StagedArchive& operator=(const StagedArchive&) = delete;

  // Returns the options to append to the UnpackCommand.
  std::vector<std::string> TarOptions() const;
  // Passes the archive from the descriptor `input` to `tar`, until a member
  // would destroy what is there.
  absl::Status Feed(int input, int tar);
  // Moves the files into place after tar has succeeded. Moves none if one is
  // missing. Otherwise goes on after an error, and returns the first.
  absl::Status Install();

  bool has_skipped_devices() const { return !devices_.empty(); }

 private:
  // Appends what tar must get for one block of the archive.
  absl::Status Translate(absl::string_view block, std::string& output);
  // Notes the scanner's last member, and appends the blocks that rename it.
  absl::Status AddMember(const std::string& member, bool is_directory,
                         std::string& output);
  // Replaces the archive's own symlinks among the parents of `member`, because
  // tar cannot follow them while they are staged.
  absl::StatusOr<std::string> FollowSymlinks(const std::string& member) const;

  const std::string name_;
  const bool keeps_owners_;
  const std::string stage_;  // The name of the hidden directories.
  // The names of the staged files by their parent, which has a final slash.
  std::map<std::string, std::set<std::string>> files_;
  // The archive's directories, in the same form as those parents.
  std::set<std::string> directories_;
  std::map<std::string, std::string> symlinks_;  // The targets by path.
  std::set<std::string> devices_;
  TarScanner scanner_;
};

// Removes the hidden directories from the paths in a message of tar.
std::string WithoutStageNames(std::string message);

}  // namespace jaco::jobs::files

#endif  // JACO_JOBS_FILES_STAGED_ARCHIVE_H_
