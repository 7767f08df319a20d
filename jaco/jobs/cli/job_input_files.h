// Gives file() and its relatives in a job file access to the user's files.

#ifndef JACO_JOBS_CLI_JOB_INPUT_FILES_H_
#define JACO_JOBS_CLI_JOB_INPUT_FILES_H_

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/hcl/local_files.h"

namespace jaco::jobs::cli {

class JobInputFiles : public hcl::LocalFiles {
 public:
  // `home` is empty if the home directory is unknown.
  explicit JobInputFiles(std::string home) : home_(std::move(home)) {}

  absl::StatusOr<bool> Exists(const std::string& path) const override;
  absl::StatusOr<std::string> Read(const std::string& path,
                                   size_t bytes_max) const override;
  absl::StatusOr<std::vector<Entry>> List(
      const std::string& path) const override;
  absl::StatusOr<std::string> WorkingDirectory() const override;
  absl::StatusOr<std::string> HomeDirectory() const override;
  std::string RandomUuid() const override;

 private:
  std::string home_;
};

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_JOB_INPUT_FILES_H_
