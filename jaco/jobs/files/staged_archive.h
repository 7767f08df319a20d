// Has tar unpack an archive into the working directory without touching the
// files that are there before the archive is complete.
//
// Tar creates and merges directories as usual. Every other member goes into a
// hidden directory beside its destination, and is renamed at the end. A single
// such directory would not do, because the destination may contain mounts.

#ifndef JACO_JOBS_FILES_STAGED_ARCHIVE_H_
#define JACO_JOBS_FILES_STAGED_ARCHIVE_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/jobs/files/tar_scanner.h"

namespace jaco::jobs::files {

class StagedArchive {
 public:
  // `name` is as for UnpackCommand.
  explicit StagedArchive(std::string name);
  // Deletes the files that were not installed. Tar must have exited.
  ~StagedArchive();
  StagedArchive(const StagedArchive&) = delete;
  StagedArchive& operator=(const StagedArchive&) = delete;

  // Returns the options to append to the UnpackCommand.
  std::vector<std::string> TarOptions() const;
  // Passes the archive from the descriptor `input` to `tar`, until a member
  // would destroy what is there.
  absl::Status Feed(int input, int tar);
  // Moves the files into place after tar has succeeded. Goes on after an error,
  // and returns the first.
  absl::Status Install();

 private:
  // Appends what tar must get for one block of the archive.
  absl::Status Translate(absl::string_view block, std::string& output);

  const std::string name_;
  const std::string stage_;        // The name of the hidden directories.
  std::set<std::string> parents_;  // Their parents, each with a final slash.
  TarScanner scanner_;
};

}  // namespace jaco::jobs::files

#endif  // JACO_JOBS_FILES_STAGED_ARCHIVE_H_
