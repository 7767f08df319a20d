// Packs, builds and uploads what a compose job needs from the workstation.

#ifndef JACO_COMPOSE_CLI_UPLOADS_PROJECT_UPLOADS_H_
#define JACO_COMPOSE_CLI_UPLOADS_PROJECT_UPLOADS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "jaco/cli/cli_session.h"
#include "jaco/compose/cli/uploads/local_blob.h"
#include "jaco/compose/compose.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

// Writes the digests of `made` to `slots`, and moves new blobs to `all`.
void AssignBlobs(std::vector<LocalBlob> made,
                 const std::vector<ComposeSlot>& slots, jobs::Job& job,
                 std::vector<LocalBlob>& all);

// Makes the blobs of the job's packs and builds, and writes their digests into
// the job. Does not contact the cluster. Progress goes to standard error.
absl::StatusOr<std::vector<LocalBlob>> PrepareUploads(cmd::CliSession& session,
                                                      ComposedJob& composed);

// Sends the chunks that the client's namespace lacks. Call it for an unchanged
// job too, because it repairs lost chunks. Returns false after printing an
// error.
bool SendUploads(jobs::cli::JobClient& client,
                 const std::vector<LocalBlob>& blobs);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_UPLOADS_PROJECT_UPLOADS_H_
