// Exchanges bytes with the node of a volume. None of this prints errors.

#ifndef JACO_JOBS_CLI_TRANSFER_STREAM_H_
#define JACO_JOBS_CLI_TRANSFER_STREAM_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/jobs/cli/transfer/progress_bar.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {

// Returns the URL that finds and imports the volumes with a name.
std::string VolumeFilesUrl(absl::string_view name);

// Runs one of jobs/exec/volume_actions.h in the copy `id`, and returns its
// output.
absl::StatusOr<std::string> AskVolume(JobClient& client, const std::string& id,
                                      absl::string_view action,
                                      absl::string_view input = "");

// Connects the tar on the node to a local one with these further arguments. If
// there are none, connects it to standard input or output.
absl::Status StreamArchive(JobClient& client, const std::string& id,
                           bool imports,
                           const std::vector<std::string>& arguments,
                           TransferBar& bar);

// Returns the absolute path without symlinks.
absl::StatusOr<std::string> ResolveLocalPath(const std::string& path);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_TRANSFER_STREAM_H_
