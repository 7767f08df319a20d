// Recognizes backups and snapshots that another program has compressed or
// archived, so that an intact file is not reported as corrupt.

#ifndef JACO_OPS_CLI_PACKED_FILE_H_
#define JACO_OPS_CLI_PACKED_FILE_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace jaco::cmd {

// Returns validation_failed, with the command that unpacks the file, if `begin`
// is the start of such a file.
absl::Status CheckNotPacked(absl::string_view begin);

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_PACKED_FILE_H_
