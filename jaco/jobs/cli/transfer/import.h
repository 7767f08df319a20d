// Imports local files into a volume, and exports them again.

#ifndef JACO_JOBS_CLI_TRANSFER_IMPORT_H_
#define JACO_JOBS_CLI_TRANSFER_IMPORT_H_

#include <set>
#include <string>
#include <vector>

#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {

struct VolumeImport {
  std::string volume;
  std::string path;  // A directory, a file, or "-" for a tar archive.
  std::string node = {};
  bool accepts_loss = false;
  // If true, the result is a project volume, to which the rest applies.
  bool of_project = false;
  std::string project = {};
  std::set<std::string> skipped = {};  // As in files::Tree.
  std::string job = "null";  // The JSON of the job that will mount the volume.
};

// Waits until the volume has the files. Returns false after printing an error.
bool ImportVolume(JobClient& client, const VolumeImport& request);

// Returns true if a bind mount of a Compose project could have this volume.
bool IsNamedLikeBind(absl::string_view name);

// Returns what git prints in a directory, or an empty string if it fails.
std::string AskGit(const std::string& directory,
                   const std::vector<std::string>& arguments,
                   const std::string& input = "");

// Adds `jaco volume import` and `jaco volume export`.
void AddTransferCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_TRANSFER_IMPORT_H_
