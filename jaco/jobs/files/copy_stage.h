// Receives files from an untrusted archive. Tar unpacks the archive into an
// empty private directory, which it does not leave. The files then move to
// their destination, in which no symlink is followed.

#ifndef JACO_JOBS_FILES_COPY_STAGE_H_
#define JACO_JOBS_FILES_COPY_STAGE_H_

#include <cstddef>
#include <string>
#include <utility>

#include "absl/status/statusor.h"

namespace jaco::jobs::files {

class CopyStage {
 public:
  // Without `keeps_owners`, files lose their setuid and setgid bits.
  CopyStage(std::string destination, bool keeps_owners)
      : destination_(std::move(destination)), keeps_owners_(keeps_owners) {}
  // Deletes all that was not installed.
  ~CopyStage();
  CopyStage(const CopyStage&) = delete;
  CopyStage& operator=(const CopyStage&) = delete;

  // Returns the directory for tar, on the destination's file system.
  absl::StatusOr<std::string> Create();
  // Moves the unpacked file or directory `name`, which may be ".", to where
  // FindCopyTarget says. Returns the number of device files that it left out.
  absl::StatusOr<size_t> Install(const std::string& name) const;

 private:
  const std::string destination_;
  const bool keeps_owners_;
  std::string path_;
};

}  // namespace jaco::jobs::files

#endif  // JACO_JOBS_FILES_COPY_STAGE_H_
